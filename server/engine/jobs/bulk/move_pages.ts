// Moves one page of files, each by an atomic rename. A repeated page finds only those that are
// left.

import { hasCode } from "../../../../shared/base/errors.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import { isChangedAfter } from "../../../../shared/files/later_changes.ts";
import type { FileInfo, KnownFile } from "../../files/read_results.ts";
import { nameTaken, removeOldName, targetOptions } from "./file_transfer.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import {
  changeEach,
  currentOf,
  guarded,
  isCounted,
  newNameOf,
  type Pair,
  type Work,
} from "./work.ts";
import { latestTwin } from "../../../../shared/formats/v0_7/unfinished_moves.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { hasFile } from "../../../../shared/files/timeline.ts";
import { conflictName } from "../../../../shared/sync/conflict_name.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isoTime } from "../../../../shared/base/times.ts";
import { entryOf } from "../../files/file_records.ts";

/** A file with its new name. */
export interface Transferred {
  /** The old name. */
  readonly name: string;
  readonly file: FileInfo;
  readonly to: string;
}

/** A move that has begun. */
export interface Move {
  /** When the move was first requested, in ms since the epoch. */
  readonly startedAt: number;
  /** The job's cutoff. The move never overwrites a file that was written after it. */
  readonly begunAt: number;
  /** Whether files that had a new name before the move become earlier versions. */
  readonly replaces: boolean;
  /** The folder that is being moved; undefined for individually selected files. */
  readonly folder?: string;
}

/** A file to move, with the file that has its new name now. */
interface Placed extends Transferred {
  readonly there: KnownFile | undefined;
  readonly move: Move;
}

/** How many files are moved at once. It is high because each batch costs several round trips. */
const filesAtOnce = 256;
/**
 * The memory limit for a batch of file moves. Moving a file may buffer one of its blocks, if a lost
 * replica of that block has to be recreated.
 */
const bufferedBytesMax = 128 * blockBytesMax;

/** The files of a page with their names in another folder. */
export function withTargets(files: readonly FileInfo[], pair: Pair): Transferred[] {
  return files.map((file) => ({ name: file.name, file, to: newNameOf(file.name, pair) }));
}

/** Renames files, and calls `onMoved` for each, except for folder markers. */
export async function movePage(
  work: Work,
  { items, move, onMoved = () => work.tally.files++ }: {
    readonly items: readonly Transferred[];
    readonly move: Move;
    readonly onMoved?: () => void;
  },
): Promise<void> {
  const { pool } = work;
  const { items: targets } = await pool.find(items.map(({ to }) => to));
  const found = new Map(targets.map((target) => [target.name, target]));
  const bytes = items.reduce((sum, { file }) => sum + Math.min(file.size, blockBytesMax), 0);
  const concurrency = bytes > bufferedBytesMax ? bufferedBytesMax / blockBytesMax : filesAtOnce;
  await changeEach({ ...work, concurrency }, items, async (item) => {
    try {
      await moveFile(work, { ...item, move, there: found.get(item.to) });
    } catch (error) {
      // Somebody has removed the old name since it was listed.
      if (hasCode(error, "not_found") && error.data["name"] === item.name) return;
      if (!hasCode(error, "precondition_failed", "exists")) throw error;
      // One of the names has just changed, or the catalog lacks the last writes before a crash.
      const file = await currentOf(pool, item.name);
      if (file === undefined) return;
      await moveFile(work, { ...item, file, move, there: await currentOf(pool, item.to) });
    }
    if (isCounted(item.file)) onMoved();
  });
}

/** @throws {SkyringError} exists if the new name has a file that must not be replaced */
async function moveFile(work: Work, given: Placed): Promise<void> {
  const { pool, signal, unlocks } = work;
  const item = asConflictCopy(work, given) ?? given;
  const { name, file, to, there, move } = item;
  const change = { signal, unlocks, movedFolder: move.folder };
  // The folder's own marker stays until the end, because it shows that the move is unfinished.
  const keepsCopy = name === move.folder;
  if (isRedundant(work, item)) {
    if (!keepsCopy) await removeOldName(pool, { ...change, file, movedTo: to, otherName: to });
    return;
  }
  const allows = (current?: KnownFile) => current?.cid === there?.cid || isImplied(current);
  const target = targetOptions({ ...change, to, condition: { kind: "judged", allows } });
  await pool.rename({ name, condition: guarded(work) }, { ...target, keepsCopy });
}

/**
 * Finds another new name for a file that was saved under a name that has already moved. Left in the
 * old folder, it would be out of its author's reach.
 */
function asConflictCopy({ names }: Work, item: Placed): Placed | undefined {
  const { name, file, there, move } = item;
  if (there === undefined || there.cid === file.cid || move.folder === undefined) return undefined;
  if (!hasMoved(entryOf(names, name), { to: item.to, since: move.startedAt })) return undefined;
  const day = isoTime(file.modifiedAt).slice(0, 10);
  const path = name.slice(move.folder.length).normalize("NFC");
  for (let number = 1;; number++) {
    const to = item.to.slice(0, -path.length) + conflictName(path, { machine: "", day, number });
    if (entryOf(names, to).current === undefined) return { ...item, to, there: undefined };
  }
}

/**
 * Whether the new name needs nothing from the old one. If it does, its file may be replaced.
 * @throws {SkyringError} exists if the new name has another file, which must stay
 */
function isRedundant({ names }: Work, { name: from, file, to, there, move }: Placed): boolean {
  if (isImplied(file)) return true;
  if (there === undefined || isImplied(there)) return false;
  if (isFolder(to)) return true;
  const target = entryOf(names, to);
  const twin = latestTwin(entryOf(names, from), target, { ...move, from });
  if (twin !== undefined) return twin === "target";
  const isLater = isChangedAfter(target, { at: move.begunAt, now: names.now() });
  if (isLater ? there.cid !== file.cid : !move.replaces) throw nameTaken(to);
  return isLater;
}

/** Whether a file has left this entry's name for `to`, at or after the time `since`. */
export function hasMoved(
  entry: FileEntry,
  { to, since }: { readonly to: string; readonly since: number },
): boolean {
  return timelineOf(entry).some((state) =>
    !hasFile(state) && state.other === to && state.from >= since
  );
}
