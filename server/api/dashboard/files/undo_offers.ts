// The "Undo" button after a deletion or a move. An offer is the form that describes the reverse
// operation, encoded as a query. So no node stores it, and it runs with the visitor's permissions.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Caller } from "../../../../shared/people/rights.ts";
import { hasFolder, type Pair } from "../../../engine/bulk/work.ts";
import type { Operation } from "../../../engine/folders/operations.ts";
import { authorOf } from "../../../engine/people/guarded_pool.ts";
import { queryInteger } from "../../http/requests.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";

/** Restores what the visitor has deleted from `since` on. Other files stay in the trash. */
export function undoOfDeletion({ folder, names, since, files }: {
  readonly folder: string;
  readonly names: readonly string[];
  readonly since: number;
  /** How many files were deleted. */
  readonly files: number;
}): string {
  const picks = names.map((name) => ["pick", name]);
  const fields = Object.entries({ folder, since: String(since), files: String(files) });
  return String(new URLSearchParams([...fields, ...picks]));
}

/** How many files the offer of a deletion should restore. @throws {SkyringError} bad_setting */
export function offeredFiles(fields: URLSearchParams): number {
  const limits = { name: "files", min: 0, max: Number.MAX_SAFE_INTEGER };
  return queryInteger(fields.get("files") ?? "0", limits);
}

/** Call it before the move. A merge of two folders cannot be reversed, and has no offer. */
export async function undoOfMove(
  { services: { pool } }: Ui,
  { folder, pairs }: { readonly folder: string; readonly pairs: readonly Pair[] },
): Promise<string | undefined> {
  const fields = new URLSearchParams({ folder });
  for (const { from, to } of pairs) {
    const target = from.endsWith("/") ? to.replace(/\/?$/, "/") : to;
    if (from.endsWith("/") && await unlessRefused(hasFolder(pool, target)) !== false) return;
    fields.append("pick", target);
    fields.append("to", from);
  }
  return String(fields);
}

/** The operation that an offer describes. @throws {SkyringError} bad_request, bad_setting */
export function revertingOperation(fields: URLSearchParams, caller: Caller): Operation {
  const [picks, targets] = [fields.getAll("pick"), fields.getAll("to")];
  const time = fields.get("since");
  if (time !== null) {
    const since = queryInteger(time, { name: "since", min: 0, max: Number.MAX_SAFE_INTEGER });
    const [folder, [first = ""]] = [fields.get("folder") ?? "", picks];
    const common = picks.every((pick) => pick.startsWith(folder)) ? folder : "";
    const prefix = picks.length === 1 ? first : common;
    const isConfirmed = fields.has("confirm");
    return { kind: "restore", prefix, picks, since, by: authorOf(caller) ?? "", isConfirmed };
  }
  if (targets.length !== picks.length) {
    throw new SkyringError("bad_request", "Cannot undo: the form is incomplete");
  }
  const pairs = picks.map((from, index) => ({ from, to: targets[index] ?? "" }));
  // A new folder may have the old name by now, and may be shared with other people.
  const onTaken = picks.some((pick) => pick.endsWith("/")) ? "refuse" : "keep";
  return { kind: "move", pairs, onTaken, isUndo: true };
}
