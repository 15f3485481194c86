// The "Undo" button after a deletion or a move. Its form describes the reverse operation, which
// runs with the visitor's permissions.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { Operation } from "../../../engine/jobs/folders/operations.ts";
import type { UndoOffer } from "../../../engine/jobs/folders/undo_offer.ts";
import { authorOf } from "../../../engine/access/people/guarded_pool.ts";
import { queryInteger, queryTime } from "../../http/requests.ts";

/** Encodes the fields of the "Undo" form as a query string. `files` counts the changed files. */
export function undoForm(
  { operation, since, deleted = [], moved, merged = [] }: UndoOffer,
  { folder, files = 0 }: { readonly folder: string; readonly files?: number },
): string {
  // The name of this field tells the undo of a deletion from that of a move.
  const time = { [moved === undefined ? "since" : "begun"]: String(since) };
  return String(
    new URLSearchParams([
      ...Object.entries({ folder, operation, files: String(files), ...time }),
      ...deleted.map((name) => ["pick", name]),
      ...(moved ?? []).flatMap(({ from, to }) => [["pick", to], ["to", from]]),
      ...merged.map((name) => ["merged", name]),
    ]),
  );
}

/** How many files an undo should bring back. @throws {SkyringError} bad_setting */
export function offeredFiles(fields: URLSearchParams): number {
  const limits = { name: "files", min: 0, max: Number.MAX_SAFE_INTEGER };
  return queryInteger(fields.get("files") ?? "0", limits);
}

/** The operation that an offer describes. @throws {SkyringError} bad_request, bad_setting */
export function revertingOperation(fields: URLSearchParams, caller: Caller): Operation {
  const [picks, targets] = [fields.getAll("pick"), fields.getAll("to")];
  const operation = fields.get("operation") || undefined;
  const time = fields.get("since") ?? fields.get("begun") ?? "0";
  const since = queryTime(time, "since");
  const isConfirmed = fields.has("confirm");
  if (fields.has("since")) {
    const [folder, [first = ""]] = [fields.get("folder") ?? "", picks];
    const common = picks.every((pick) => pick.startsWith(folder)) ? folder : "";
    const prefix = picks.length === 1 ? first : common;
    // Without an operation ID, the deletion's time and author select the files.
    const by = authorOf(caller) ?? "";
    return { kind: "restore", prefix, picks, operation, since, by, isConfirmed };
  }
  if (targets.length !== picks.length || operation === undefined) {
    throw new SkyringError("bad_request", "Cannot undo: the form is incomplete");
  }
  const moved = picks.map((to, index) => ({ from: targets[index] ?? "", to }));
  return { kind: "revert", moved, merged: fields.getAll("merged"), operation, since, isConfirmed };
}
