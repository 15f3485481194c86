// Moves one page of files. A file gets its new name before it loses the old one, so it is never
// without a name. Both steps work out from the records what is left to do, so they can be repeated
// by any node, whatever people have done to either name in between.

import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import {
  changedAtOf,
  hasArrived,
  isChangedAfter,
  type MoveTimes,
  wasMovedEarlier,
  wasRemovedAfterMove,
  wasRemovedByOthers,
} from "../../../../shared/files/later_changes.ts";
import type { FileInfo, KnownFile, Pool } from "../../files/pool.ts";
import { readRange } from "../../names/catalog_scan.ts";
import { link, nameTaken, removeOldName } from "./file_transfer.ts";
import {
  changeEach,
  currentOf,
  entryOf,
  guarded,
  isCounted,
  isFolder,
  type Pair,
  type Work,
} from "./work.ts";

/** A file with its new name. */
export interface Transferred {
  /** The old name. */
  readonly name: string;
  readonly file: FileInfo;
  readonly to: string;
}

/** A move that has begun. */
export interface Move extends MoveTimes {
  /** Whether files that had a new name before the move become earlier versions. */
  readonly replaces: boolean;
  /** Whether a whole folder is being moved, rather than individually selected files. */
  readonly isOfFolder: boolean;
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

/** Gives files their new names. @returns those that no longer need their old ones */
export async function linkPage(
  work: Work,
  { items, move, onLinked }: {
    readonly items: readonly Transferred[];
    readonly move: Move;
    readonly onLinked?: (file: FileInfo) => void;
  },
): Promise<Transferred[]> {
  const { items: targets } = await work.pool.find(items.map(({ to }) => to));
  const found = new Map(targets.map((target) => [target.name, target]));
  const linked: Transferred[] = [];
  const bytes = items.reduce((sum, { file }) => sum + Math.min(file.size, blockBytesMax), 0);
  const concurrency = bytes > bufferedBytesMax ? bufferedBytesMax / blockBytesMax : filesAtOnce;
  await changeEach({ ...work, concurrency }, items, async (item) => {
    try {
      await linkFile(work, { ...item, move, there: found.get(item.to) });
    } catch (error) {
      // Somebody has removed the old name since it was listed.
      if (hasCode(error, "not_found") && error.data["name"] === item.name) return;
      if (!hasCode(error, "precondition_failed")) throw error;
      // One of the names has just changed, or the catalog lacks the last writes before a crash.
      const file = await currentOf(work.pool, item.name);
      if (file === undefined) return;
      item = { ...item, file };
      await linkFile(work, { ...item, move, there: await currentOf(work.pool, item.to) });
    }
    linked.push(item);
    onLinked?.(item.file);
  });
  return linked;
}

/** Deletes the old names of files, after it has made sure that each has its new one. */
export async function finishPage(
  work: Work,
  page: { readonly items: readonly Transferred[]; readonly move: Move },
): Promise<void> {
  const { pool, signal, unlocks, tally } = work;
  const linked = await linkPage(work, page);
  await changeEach({ ...work, concurrency: filesAtOnce }, linked, async ({ file, to }) => {
    // followRemovals() tells these deletions from those of people by their other name.
    await removeOldName(pool, {
      file,
      movedTo: to,
      otherName: to,
      signal,
      unlocks,
      movesWithFolder: page.move.isOfFolder,
    });
    if (isCounted(file)) tally.files++;
  });
}

/**
 * Puts the new names of files into the trash if somebody deleted or moved them under their old
 * names during the move. @returns the next `after`
 */
export async function followRemovals(
  work: Work,
  { after, move, ...pair }: Pair & { readonly after: string | undefined; readonly move: MoveTimes },
): Promise<string | null> {
  const { pool, names, signal } = work;
  if (after === undefined) await pool.find([]); // This brings the catalog up to date.
  const range = { prefix: pair.from, after: after === undefined ? undefined : fileKey(after) };
  const { entries, next } = readRange(names.catalog, { ...range, kind: "file" });
  const removed = entries.flatMap(({ key: { name: from }, value }) => {
    const name = newNameOf(from, pair);
    const isRemoved = !isFolder(from) &&
      wasRemovedByOthers(decodeEntry(value), { ...move, to: name }) &&
      hasArrived(entryOf(names, name), from, move);
    return isRemoved ? [{ name, from }] : [];
  });
  await changeEach(work, removed, async ({ name, from }) => {
    const allows = (_: unknown, entry?: FileEntry): boolean =>
      entry !== undefined && hasArrived(entry, from, move);
    const condition = guarded(work, { kind: "judged", allows });
    const removal = undefinedIf("not_found", pool.remove(name, { signal, condition }));
    await undefinedIf("precondition_failed", removal);
  });
  return next?.name ?? null;
}

/** @throws {SkyringError} exists if the new name has a file that must not be replaced */
async function linkFile(
  work: Work,
  { file, to, there, move }: Transferred & {
    readonly there: KnownFile | undefined;
    readonly move: Move;
  },
): Promise<void> {
  const { pool, signal, unlocks } = work;
  if (isImplied(file) || there !== undefined && isFolder(to) && !isImplied(there)) return;
  if (there !== undefined && !isFolder(to) && await isLinked(work, { file, there, move })) return;
  const namedAt = changedAtOf(entryOf(work.names, file.name), work.names.now());
  let wasRemoved = false;
  const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean => {
    wasRemoved = entry !== undefined && wasRemovedAfterMove(entry, { ...file, ...move, namedAt });
    return !wasRemoved && (current?.cid === there?.cid || isImplied(current));
  };
  const condition = { kind: "judged", allows } as const;
  try {
    await link(pool, {
      kind: "move",
      file,
      to,
      condition,
      signal,
      unlocks,
      movesWithFolder: move.isOfFolder,
    });
  } catch (error) {
    // The file has had its new name, so only the old one is left to delete.
    if (!wasRemoved || !hasCode(error, "precondition_failed")) throw error;
  }
}

/**
 * Whether the file at the new name is this file, or a later version of it. If not, it may be
 * replaced. @throws {SkyringError} exists if it is another file, which must stay
 */
async function isLinked(
  { pool, names }: Work,
  { file, there, move }: {
    readonly file: FileInfo;
    readonly there: KnownFile;
    readonly move: Move;
  },
): Promise<boolean> {
  const target = entryOf(names, there.name);
  const isLater = isChangedAfter(target, { at: move.begunAt, now: names.now() });
  const mayBeLinked = isLater ||
    hasArrived(target, file.name, move) &&
      !wasMovedEarlier(entryOf(names, file.name), target, { ...move, to: there.name });
  if (mayBeLinked && there.cid === file.cid) return true;
  // An earlier pass may have linked this file, and one of its two names has changed since.
  const hasOldChanged = mayBeLinked && await hasHeld(pool, file.name, there);
  // Each name has held the other's content if an earlier version was restored. Clocks decide which
  // name is newer only if both have changed since the file was linked.
  const isOldNewer = hasOldChanged &&
    (hasArrived(target, file.name, move) || file.modifiedAt > there.modifiedAt);
  if (mayBeLinked && !isOldNewer && await hasHeld(pool, there.name, file)) return true;
  if (hasOldChanged || move.replaces && !mayBeLinked) return false;
  throw nameTaken(there.name);
}

/** Whether a name had this content before. */
async function hasHeld(pool: Pool, name: string, { cid }: KnownFile): Promise<boolean> {
  return (await pool.versions(name)).items.some((version) => version.cid === cid);
}

/** The name that a file gets when its folder moves. */
export function newNameOf(name: string, { from, to }: Pair): string {
  return (to + name.slice(from.length)).normalize("NFC");
}
