// What moves and copies have in common: their checks, the deletion of a target that they replace,
// and the pass over single files.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { deletePasses, reportLateFiles } from "../bulk/delete_passes.ts";
import { checkedTarget, nameTaken } from "../bulk/file_transfer.ts";
import type { Transferred } from "../bulk/move_pages.ts";
import { listPass, type Pass, step } from "../bulk/runner.ts";
import { checkTransfer, type OnTaken } from "../bulk/transfer_check.ts";
import { isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { changeEach, countFilesAt, hasFolder, type Pair, type Work } from "../bulk/work.ts";
import type { Pool } from "../../files/pool.ts";
import { type CheckPorts, type Plan, shownNames } from "./operation_kind.ts";
import { hasOtherNames, overlapError, selfOverlapOf } from "./upward_moves.ts";
import { assertNoFrozenChange } from "./frozen_checks.ts";

/** A move or a copy of files and folders. */
export interface TransferRequest {
  readonly pairs: readonly Pair[];
  readonly onTaken: OnTaken;
  /** With `onTaken: "remove"`: the file or folder that goes to the trash first. */
  readonly clears?: string | undefined;
}

/** A copy of one folder as it was at one moment, which engine/jobs/frozen/ makes. */
export interface MomentRequest extends Pair {
  readonly kind: "freeze" | "past-copy";
  /** In ms since the epoch. By default, and at the latest, the start of the job. */
  readonly at?: number | undefined;
  /** Of a copy: whether to merge it into an existing folder, and replace files there. */
  readonly replaces?: boolean | undefined;
}

/** A checked move or copy. Its names are in their stored forms. */
export interface TransferPlan<Folder extends Pair = Pair>
  extends Plan, Omit<TransferRequest, "pairs"> {
  readonly files: readonly Pair[];
  readonly folders: readonly Folder[];
}

/** Checks names, permissions and quotas. @throws {SkyringError} bad_name, forbidden, full */
export async function planTransfer(
  check: CheckPorts,
  { kind, pairs: given, onTaken, clears }: TransferRequest & { readonly kind: "move" | "copy" },
): Promise<TransferPlan> {
  const { ports: { pool, caller }, names } = check;
  const stored = await Promise.all(given.map((pair) => inStoredForm(pair, pool)));
  const pairs = stored.map((pair) => checkedPair(pair, kind === "move" && onTaken !== "remove"))
    .filter(({ from, to }) => from !== to);
  await checkTransfer(pool, { pairs, isMove: kind === "move", onTaken });
  await pool.find([]); // This brings the catalog up to date.
  await assertNoFrozenChange(check, {
    removed: kind === "move" ? pairs.map(({ from }) => from) : [],
    added: pairs.map(({ to }) => to),
    replaced: clears,
  });
  const sources = pairs.map(({ from }) => from);
  const begunAt = names.catalog.clock.cutoff();
  const total = await countFilesAt(names, sources, (name) => may(caller, "list", name));
  const target = pairs.length === 1
    ? pairs[0]?.to
    : parentOf(pairs[0]?.to ?? "") || "the top level";
  return {
    what: `${kind} ${shownNames(sources)} to ${shownNames([target ?? ""])}`,
    total,
    begunAt,
    files: pairs.filter(({ from }) => !isFolder(from)),
    folders: pairs.filter(({ from }) => isFolder(from)),
    onTaken,
    clears,
  };
}

/** Checks that a folder can get a name. @throws {SkyringError} not_found, exists */
export async function checkFolderPair(
  pool: Pool,
  { from, to, onTaken }: Pair & Pick<TransferRequest, "onTaken">,
): Promise<void> {
  if (!await hasFolder(pool, from)) {
    const text = `Cannot find folder ${from}: it has no files`;
    throw new SkyringError("not_found", text, { data: { name: from } });
  }
  const isUpward = from.startsWith(to);
  if (isUpward && await hasFolder(pool, selfOverlapOf({ from, to }))) {
    throw overlapError({ from, to });
  }
  if (onTaken !== "refuse") return;
  if (await (isUpward ? hasOtherNames(pool, { from, to }) : hasFolder(pool, to))) {
    throw nameTaken(to);
  }
}

/** Whether existing files become earlier versions. */
export function replacesFiles({ onTaken }: Pick<TransferRequest, "onTaken">): boolean {
  return onTaken === "replace" || onTaken === "remove";
}

/** The passes that delete the target. Nothing else happens if a part of it stays. */
export function clearPasses(work: Work, { clears }: TransferPlan): Pass[] {
  if (clears === undefined) return [];
  const { tally, names } = work;
  const finish = async (): Promise<void> => {
    if (tally.failed === 0) await reportLateFiles(work, { name: clears, verb: "replace" });
    tally.isStopped = tally.failed > 0;
    tally.files = 0;
    // The job's own deletions must not count as later changes.
    tally.begunAt = names.catalog.clock.cutoff();
  };
  return [
    ...deletePasses(work, { names: [clears], keepsFrozen: true }),
    step(finish, { commits: true }),
  ];
}

/** The pass over the files that were selected one by one. */
export function filePasses(
  work: Work,
  { files, handle }: {
    readonly files: readonly Pair[];
    readonly handle: (items: readonly Transferred[]) => Promise<void>;
  },
): Pass[] {
  const openAll = async (page: readonly Pair[]): Promise<void> => {
    const items: Transferred[] = [];
    await changeEach(work, page.map(({ from, to }) => ({ name: from, to })), async (pair) => {
      try {
        const { info: file } = await work.pool.open(pair.name);
        if (file.name !== pair.to) items.push({ ...pair, name: file.name, file });
      } catch (error) {
        // After a crash, a file may be gone because this job has moved it.
        if (!work.isResumed || !isRefusal(error) || error.code !== "not_found") throw error;
      }
    });
    await handle(items);
  };
  return listPass(files, { pageSize: work.pageSize, handle: openAll });
}

/** macOS writes names in NFD. Only S3 clients store them so, and all others in NFC. */
export async function inStoredForm({ from, to }: Pair, pool: Pool): Promise<Pair> {
  const composed = from.normalize("NFC");
  const isAsGiven = composed === from || !isFolder(from) || await hasFolder(pool, from);
  return { from: isAsGiven ? from : composed, to };
}

function checkedPair({ from, to: text }: Pair, mayMoveUp: boolean): Pair {
  const to = checkedTarget(text, isFolder(from));
  if (isFolder(from) && from !== to && (to.startsWith(from) || from.startsWith(to) && !mayMoveUp)) {
    throw new SkyringError(
      "bad_request",
      `Cannot move or copy ${from} to ${to}: one folder contains the other`,
    );
  }
  return { from, to };
}
