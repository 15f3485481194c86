// Protects the pool from a power failure on the computer that syncs. If the sync state listed a
// file that the disk then lost, the next pass would upload that loss as an edit or a deletion.
//
// Invariant: the saved state describes only durable files and deletions, or marks them unflushed.

import { sha256 } from "../../shared/base/hash.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { lostWriteOf } from "../../shared/sync/lost_writes.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { bare, outermostIn } from "../../shared/base/paths.ts";
import {
  type CommonFile,
  type FileIdentity,
  isSameIdentity,
  isSameStamp,
} from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import { flushContents, flushesAtOnce, flushNames } from "../platform/disk/flush.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { someOf } from "../command/question.ts";
import { pathFinder } from "../transfer/local/local_disk.ts";
import { entryAt, type LocalEntry } from "../transfer/local/local_entry.ts";
import { pathOfRow } from "./local_scanner.ts";
import type { Pass } from "./sync_pass.ts";
import type { Listing } from "./sync_survey.ts";

/** How long a save may take to truncate a file: a fixed time, and more for a large file. */
const truncation = { msMin: 500, msMax: 10_000, bytesPerMs: 500_000 };

/** The outcome of flushing each file, by name. A file that was moved meanwhile has none. */
export type Flushes = Map<string, Pick<CommonFile, "isFlushed" | "flushError">>;
/** What recoverLostWrites() has found. */
interface LostWrites {
  /** The files that have changed meanwhile. They are held, and must be scanned again. */
  readonly changed: readonly string[];
  /**
   * Call it after the round's steps. A file that changed before its repair was in a slow save after
   * all. It gets its synced version back, or the save would become a conflict copy.
   */
  acquitSaves(): void;
}
type Entry<File = FileIdentity> = readonly [name: string, file: File];

/**
 * Flushes newly synced local files to disk, and then records them in the database and in the map
 * `durable`. If a flush fails, it marks the affected files as unflushed and throws `disk_failed`.
 * @returns the files that were moved before they could be flushed; pass them to flushMovedFiles()
 */
export async function storeSyncedVersions(
  { root, state: { common: live, database } }: Pass,
  durable: Map<string, CommonFile>,
): Promise<Entry[]> {
  // Steps may finish during the flushes. The next call stores their results.
  const common = new Map(live);
  const correct = (name: string, file: CommonFile) => {
    if (live.get(name) === common.get(name)) live.set(name, file);
    common.set(name, file);
  };
  const changed = [...common].filter(([name, file]) => !isSameOnDisk(file, durable.get(name)));
  const removed = [...durable].filter(([name]) => !common.has(name));
  // Do not flush the content of files that were only moved, since it is already durable.
  const byInode = new Map(removed.map(([, file]) => [file.inode, file]));
  const written = changed.filter(([, file]) =>
    !file.inode || !isSameOnDisk(file, byInode.get(file.inode))
  );
  const pathOf = pathFinder(root);
  const errors: unknown[] = [];
  const markUnflushed = (entries: readonly Entry<CommonFile>[]) => (error: unknown) => {
    errors.push(error);
    for (const [name, file] of entries) {
      correct(name, { ...file, ctime: undefined, isUnflushed: true });
    }
  };
  for (const [name, { flushError, ...file }] of changed) {
    if (flushError !== undefined) markUnflushed([[name, file]])(flushError);
  }
  await forEachConcurrent(
    written.filter(([name, file]) => !file.isFlushed && !isRechecked(file, durable.get(name))),
    flushesAtOnce,
    (entry) => flushContents(pathsOf([entry], pathOf)).catch(markUnflushed([entry])),
  );
  const moved = written.filter((entry) => hasLeftPath(entry, pathOf));
  await flushNames(pathsOf([...changed, ...removed], pathOf)).catch((error) => {
    markUnflushed(changed)(error);
    // The local deletions could not be flushed, so keep those files in the sync state. Otherwise, a
    // file that reappears after a power failure would be uploaded as new.
    for (const [name, file] of removed) correct(name, file);
  });
  for (const [name] of removed) {
    database.synced.delete(name);
    durable.delete(name);
  }
  for (const [name, file] of common) {
    if (durable.get(name) !== file) database.synced.set(name, file);
    durable.set(name, file);
  }
  if (errors.length > 0) throw errors[0];
  return moved;
}

/**
 * Flushes files and their names before they are uploaded. If such a file is missing after a crash,
 * the user has therefore removed it, and not a power failure.
 */
export async function flushBeforeUpload(
  files: readonly LocalEntry[],
  signal: AbortSignal,
): Promise<Flushes> {
  const flushes: Flushes = new Map();
  await forEachConcurrent(files, flushesAtOnce, async ({ inner, path }) => {
    signal.throwIfAborted();
    await flushContents([path]).catch((flushError) => flushes.set(inner, { flushError }));
  });
  await flushNames(files.map(({ path }) => path)).catch((flushError) => {
    for (const { inner } of files) flushes.set(inner, { flushError });
  });
  for (const file of files) {
    if (flushes.has(file.inner) || hasLeftPath([file.inner, file], () => file.path)) continue;
    flushes.set(file.inner, { isFlushed: true });
  }
  return flushes;
}

/** Whether a file that was flushed before its rename needs only a flush of its folder. */
export function isDurableDownload({ root, seen, scanner }: Pass, placed: LocalEntry): boolean {
  // Windows cannot flush folders, and FAT stores a file's size in its new directory entry.
  if (Deno.build.os === "windows" || placed.device !== seen.device) return false;
  // A read-only file gets its permissions after the flush.
  return ((placed.mode ?? 0) & 0o600) === 0o600 && !scanner.habitsAt(root, seen.device).fakesModes;
}

/** Flushes a local file and its name, even if the user has moved it. */
export async function flushFile(pass: Pass, entry: Entry): Promise<void> {
  const pathOf = pathFinder(pass.root);
  await flushContents(pathsOf([entry], pathOf));
  await flushNames(pathsOf([entry], pathOf));
  if (hasLeftPath(entry, pathOf)) await flushMovedFiles(pass, [entry]);
}

/** Finds synced files that the user moved before they were flushed, and flushes them. */
export async function flushMovedFiles(
  { root, scanner, state }: Pass,
  moved: readonly Entry[],
): Promise<void> {
  if (moved.length === 0) return;
  scanner.report(moved.map(([name]) => name));
  scanner.update(state);
  const inodes = JSON.stringify(moved.map(([, { inode }]) => inode));
  const rows = state.database.local
    .where("name IN dirty AND inode IN (SELECT value FROM json_each(?))", inodes);
  const paths = rows.map((row) => pathOfRow(root, row));
  await flushContents(paths);
  await flushNames(paths);
}

/**
 * Finds local files that a power failure emptied or truncated, and makes sync download them again
 * instead of uploading the damage. Such files can exist if the drive ignores flushes, or if an
 * earlier release recorded them as synced without flushing them.
 *
 * A file also looks like that while a save truncates it, because Linux sets its times last. Each
 * file is therefore checked again after a wait.
 */
export async function recoverLostWrites(
  { context: { emit, signal }, state }: Pass,
  sides: Listing,
): Promise<LostWrites> {
  // An upload-only sync repairs nothing, and stores the damage under another name.
  const suspects = state.direction === "upload-only" ? [] : findLostWrites(sides);
  if (suspects.length === 0) return { changed: [], acquitSaves: () => undefined };
  const bases = new Map(suspects.map(({ name }) => [name, sides.common.get(name)]));
  const bytes = suspects.reduce((most, { formerBytes }) => Math.max(most, formerBytes), 0);
  const { msMin, msMax, bytesPerMs } = truncation;
  await waitFor(Math.min(msMax, msMin + bytes / bytesPerMs), signal);
  signal.throwIfAborted();
  const [damaged, changed] = [new Array<string>(), new Array<string>()];
  for (const { name, local, damage } of suspects) {
    const isDamaged = stampNow(local) === "same";
    (isDamaged ? damaged : changed).push(name);
    if (!isDamaged) sides.held.set(name, {});
    // Forget that a truncated file was synced, so sync keeps it as a conflict copy. Record an
    // emptied file as having no local edit, so sync overwrites it with the pool's version.
    else if (damage === "truncated") sides.common.delete(name);
    else {
      const cid = cidOfDigest(sha256(new Uint8Array(0)), "raw");
      sides.common.set(name, commonOf(local, { cid, size: 0 }));
    }
  }
  const standIns = new Map(damaged.map((name) => [name, sides.common.get(name)?.cid]));
  const acquitSaves = () => {
    for (const { name, local } of suspects) {
      const base = bases.get(name);
      const isUnrepaired = standIns.has(name) && sides.common.get(name)?.cid === standIns.get(name);
      if (base && isUnrepaired && stampNow(local) === "changed") sides.common.set(name, base);
    }
  };
  if (damaged.length === 0) return { changed, acquitSaves };
  emit({
    kind: "warning",
    text:
      `${someOf(damaged.sort())} lost content without being edited, probably in a power failure; ` +
      "downloading again from the pool",
  });
  return { changed, acquitSaves };
}

function findLostWrites({ here, there, held, common }: Listing) {
  const empty = Map.groupBy(common.values().filter(({ size }) => size === 0), ({ inode }) => inode);
  return [...here].flatMap(([name, local]) => {
    const [remote, base] = [there.get(name), common.get(name)];
    const damage = remote && lostWriteOf({ local, remote, base });
    if (!remote || damage === undefined || outermostIn(name, held) !== undefined) return [];
    // The user has renamed an empty file over one with the same mtime, as from the same archive.
    const wasEmpty = (one: CommonFile) => isSameIdentity(one, local) && one.mtime === local.mtime;
    if (empty.get(local.inode)?.some(wasEmpty)) return [];
    return [{ name, local, damage, formerBytes: (base ?? remote).size }];
  });
}

function stampNow(local: LocalEntry): "same" | "changed" | "missing" {
  try {
    const now = entryAt(local.path);
    return now === undefined ? "missing" : isSameStamp(now, local) ? "same" : "changed";
  } catch {
    return "missing"; // The next scan reports why the path is unreadable.
  }
}

function hasLeftPath([name, file]: Entry, pathOf: (name: string) => string): boolean {
  try {
    return Boolean(file.inode && file.born) && !isSameIdentity(file, entryAt(pathOf(name)));
  } catch {
    return false; // The next scan reports why the path is unreadable.
  }
}

/** Whether a durable file was only hashed again, because its stamp was too recent to trust. */
function isRechecked(file: CommonFile, old: CommonFile | undefined): boolean {
  return !old?.isUnflushed && file.born === old?.born &&
    isSameOnDisk({ ...file, ctime: undefined }, old);
}

function isSameOnDisk(file: CommonFile, other: CommonFile | undefined): boolean {
  return file.cid === other?.cid && file.inode === other.inode && file.mtime === other.mtime &&
    file.ctime === other.ctime && file.mode === other.mode;
}

function pathsOf(entries: readonly Entry[], pathOf: (name: string) => string): string[] {
  return entries.flatMap(([name]) => {
    try {
      return [pathOf(bare(name))];
    } catch {
      return []; // A name that is invalid on this system has no local file to flush.
    }
  });
}
