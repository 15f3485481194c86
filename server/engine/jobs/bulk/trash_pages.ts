// Restores or purges one page of the trash. `/api/trash` runs one page for each request, and a job
// runs all of them.

import { assert } from "../../../../shared/base/assert.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { pickOf, trashFilter, type TrashSelection } from "../../../../shared/files/trash_level.ts";
import { mayPurge } from "../../../../shared/files/purge_rights.ts";
import { allowedBelow, type Caller } from "../../../../shared/access/people/rights.ts";
import { assertNoFailure, newTally } from "../../../../shared/files/tally.ts";
import type { CopySource } from "../../files/write_options.ts";
import type { DeletedFile, TrashCursor, TrashPage } from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import { nameTaken } from "./file_transfer.ts";
import { assertMay, forAdmins } from "../../access/people/guarded_pool.ts";
import { purgeFiles, type Purger } from "./purges.ts";
import { isFolder, movedName } from "../../../../shared/base/paths.ts";
import { changeEach, isCounted, type Work } from "./work.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { labelOf, markerLabelOf, shownSizeOf } from "../../../../shared/files/frozen.ts";
import { findMixedFolders, findUnmarkedFiles, folderTaken } from "./data_set_names.ts";

/** What to do with which page. */
export interface TrashPageChange extends TrashSelection {
  readonly kind: "restore" | "purge";
  readonly prefix: string;
  /** Makes a restore copy the files of the folder `prefix` to this one, and keep the trash. */
  readonly to?: string | undefined;
  /** Needed for a purge. */
  readonly purger?: Purger;
  /** Whether a purge also takes the files that a hold protects. Only admins may ask for that. */
  readonly includesHeld?: boolean | undefined;
  readonly after?: TrashCursor | undefined;
  /** Whether a file was deleted after the job began. It then stays in the trash. */
  readonly isLater?: (file: DeletedFile) => boolean;
  /** Whether a file must stay in the trash, because restoring it needs a confirmation. */
  readonly isWithheld?: ((file: DeletedFile) => Promise<boolean>) | undefined;
  /** Runs the restore of a page, and resumes the paused links and permissions of its folders. */
  readonly withResumedAccess?: (restore: () => Promise<void>) => Promise<void>;
  /** Gets the names that other files have now. Without it, they count as failures. */
  readonly onTaken?: (name: string) => void;
}

/** What became of the files of one page. */
interface TrashPageResult {
  readonly files: number;
  readonly bytes: number;
  /** Names that were not restored, because other files have them now. */
  readonly taken: readonly string[];
  /** Files that were not purged, because a hold keeps them. */
  readonly held?: number;
  /** Files that were not purged, because the caller does not own their folder. */
  readonly foreign?: number;
  readonly next: TrashCursor | null;
}

/**
 * Restores or purges the files of a page, except those that were deleted after the work began.
 * @returns the next `after`
 */
export async function changeTrashPage(
  work: Pick<Work, "pool" | "tally" | "signal" | "pageSize" | "retry">,
  change: TrashPageChange,
): Promise<TrashCursor | null> {
  const { kind, prefix, purger, includesHeld, after, onTaken, isLater, isWithheld } = change;
  const { pool, tally, signal, pageSize: limit } = work;
  const { items, next, stale = false } = await pool.deleted({ prefix, limit, after, fresh: true });
  const isUndo = (change.by ?? change.operation) !== undefined;
  const returning = (file: DeletedFile) => ({
    ...file,
    name: movedName(file.name, { from: prefix, to: change.to ?? prefix }),
    wholeFolder: isUnmarked(file) ? undefined : wholeFolderOf(change, file.name),
  });
  const restore = async (file: DeletedFile, allowsClash = false): Promise<boolean> => {
    const { cid, name, wholeFolder } = returning(file);
    const options = { name, condition: { kind: "absent" }, signal, wholeFolder } as const;
    try {
      if (name === file.name) await pool.restore(name, { cid, allowsClash }, options);
      else await pool.copy(asSource(file), options);
      return true;
    } catch (error) {
      if (!hasCode(error, "exists", "precondition_failed")) throw error;
      const other = isUndo ? error.data["clash"] : undefined;
      if (typeof other === "string" && await existedBeside(pool, { file, other, due })) {
        return await restore(file, true);
      }
      // A repeated attempt may find the file that the first one has restored.
      const there = await pool.peek(name);
      if (there?.cid === cid || markerLabelOf(there) && labelOf(there)?.id === labelOf(file)?.id) {
        return true;
      }
      if (onTaken === undefined) throw nameTaken(name);
      onTaken(name);
      return false;
    }
  };
  const due = items.filter(changeFilter(change)).filter((file) => !isLater?.(file));
  if (kind === "purge") {
    assert(purger !== undefined, "a purge has a caller");
    const { caller } = purger;
    assertMayPurgeHeld(caller, change);
    // A caller who can delete nothing here gets a refusal instead of a count.
    const canDelete = allowedBelow(caller, { action: "delete", prefix }).length > 0;
    if (!canDelete && due[0] !== undefined) assertMay(caller, "delete", due[0].name);
    const files = due.filter((file) => mayPurge(caller, file.name))
      .map(({ name, size, cid, deletedAt }) => ({ name, size, file: cid, until: deletedAt }));
    await purgeFiles(work, { purger, prefix, files, overridesHold: includesHeld });
    // Report an incomplete listing only after the purge, so that the listed files are freed.
    requireWhole({ stale });
    tally.foreign = (tally.foreign ?? 0) + due.length - files.length;
    return next;
  }
  requireWhole({ stale });
  const isUnmarked = await findUnmarkedFiles(pool, due);
  const mixedFolderOf = await findMixedFolders(pool, due.map(returning));
  const mixed = new Map(due.map((file) => [file, mixedFolderOf(returning(file))]));
  // Only a request for that very folder has nothing else to restore.
  const isBlocked = due.length > 0 && due.every((file) => mixed.get(file) === prefix);
  if (isBlocked && after === undefined) throw folderTaken(prefix);
  const restoreAndCount = async (file: DeletedFile): Promise<void> => {
    const folder = mixed.get(file);
    if (folder !== undefined) {
      if (onTaken === undefined) throw folderTaken(folder);
      return onTaken(file.name);
    }
    if (await isWithheld?.(file) || !await restore(file)) return;
    if (isCounted(file)) tally.files++;
    tally.bytes += shownSizeOf(file);
  };
  const restorePage = (): Promise<void> => changeEach(work, due, restoreAndCount);
  await (change.withResumedAccess?.(restorePage) ?? restorePage());
  return next;
}

/** The folder that a restore brings back as a whole, under its new name, if `name` is in one. */
function wholeFolderOf(
  { prefix, picks, to = prefix }: Pick<TrashPageChange, "prefix" | "picks" | "to">,
  name: string,
): string | undefined {
  const whole = picks ? picks.find((pick) => isFolder(pick) && name.startsWith(pick)) : prefix;
  return whole && movedName(whole, { from: prefix, to });
}

function asSource({ replicas: wanted, ...file }: DeletedFile): CopySource {
  return { ...file, modifiedAt: file.writtenAt, replicas: { wanted } };
}

/** Whether a clashing name existed when `file` was deleted. An undo recreates such a pair. */
async function existedBeside(
  pool: Pool,
  { file, other, due }: { file: DeletedFile; other: string; due: readonly DeletedFile[] },
): Promise<boolean> {
  const isPart = (name: string) => isFolder(other) ? name.startsWith(other) : name === other;
  if (due.some(({ name }) => isPart(name))) return true;
  const { items } = await pool.entries({ prefix: other, limit: 100 });
  return items.some((item) =>
    item.kind === "file" && isPart(item.info.name) && item.info.modifiedAt <= file.deletedAt
  );
}

/** Refuses a member's request to purge held files. @throws {SkyringError} forbidden */
export function assertMayPurgeHeld(
  caller: Caller,
  { includesHeld }: Pick<TrashPageChange, "includesHeld">,
): void {
  if (includesHeld && caller.role !== "admin") throw forAdmins("purge held files");
}

/**
 * Returns the test whether a restore or purge applies to a file. Of several files with one name, a
 * restore takes the last deleted one, unless the request is for another.
 */
export function changeFilter(
  change: TrashSelection & Pick<TrashPageChange, "kind" | "to">,
): (file: DeletedFile) => boolean {
  const isSelected = trashFilter(change);
  // A copy of a former folder takes its files, even if the new folder has deleted their namesakes.
  const isExact = change.kind === "purge" || change.operation !== undefined ||
    change.to !== undefined && change.until !== undefined;
  return (file) =>
    isSelected(file) && (isExact || !file.isSuperseded || !!change.picks?.includes(pickOf(file)));
}

/**
 * Changes one page without a job. The client continues after `next`, and repeats a failed page.
 * @throws {SkyringError} as Pool.restore() and Pool.giveUp()
 */
export async function changeOnePage(
  pool: Pool,
  { limit: pageSize, signal, ...page }: TrashPageChange & {
    readonly limit: number;
    readonly signal: AbortSignal;
  },
): Promise<TrashPageResult> {
  const [tally, taken] = [newTally(Infinity), new Array<string>()];
  const retry = <Result>(work: () => Promise<Result>): Promise<Result> => work();
  const onTaken = (name: string): void => void taken.push(name);
  const next = await changeTrashPage(
    { pool, tally, pageSize, retry, signal },
    { ...page, onTaken },
  );
  assertNoFailure(tally.failures);
  const { files, bytes, held, foreign = 0 } = tally;
  return { files, bytes, taken, ...held > 0 && { held }, ...foreign > 0 && { foreign }, next };
}

/** The last deleted files below a prefix, about `limit` at most. @throws as Pool.deleted() */
export async function readTrash(
  pool: Pool,
  { prefix, limit }: { readonly prefix: string; readonly limit: number },
): Promise<{ readonly files: DeletedFile[]; readonly isWhole: boolean }> {
  const files: DeletedFile[] = [];
  for await (const { items, next } of trashPages(pool, prefix)) {
    if (files.push(...items) >= limit) return { files, isWhole: next === null };
  }
  return { files, isWhole: true };
}

/** All deleted files below a prefix, the last deleted first. @throws as Pool.deleted() */
export async function* trashPages(pool: Pool, prefix: string): AsyncGenerator<TrashPage> {
  const read = (after: TrashCursor | undefined) =>
    pool.deleted({ prefix, limit: 1_000, after, fresh: true });
  for await (const page of allPages(read)) {
    yield page;
    await waitFor(0);
  }
}

/** A cursor as text. */
export function trashCursorText(cursor: TrashCursor | null): string | null {
  return cursor?.join(" ") ?? null;
}

/** Reads a cursor. @throws {SkyringError} bad_request */
export function parseTrashCursor(text: string | undefined): TrashCursor | undefined {
  if (text === undefined) return undefined;
  const [, ms, name] = /^(\d{1,15}) (.*)$/s.exec(text) ?? [];
  if (ms !== undefined && name !== undefined) return [Number(ms), name];
  throw new SkyringError(
    "bad_request",
    "Cannot read cursor: it is not valid for this listing; start again without it",
  );
}
