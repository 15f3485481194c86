// Applies the pool's folder renames to the local disk, in order, before any file is compared. Local
// edits that are not yet uploaded thus move with their folder, instead of being uploaded to a new
// folder that has taken the old name.
//
// Each rename is flushed to disk before the sync state is updated. After a crash between these
// steps, sync finds the renamed folder by its inode, and only updates the state.

import { dirname, join } from "node:path";
import {
  bare,
  foldersAbove,
  movedName,
  outermostIn,
  overlaps,
  parentOf,
} from "../../shared/base/paths.ts";
import { type FolderRename, temporaryName } from "../../shared/sync/folder_renames.ts";
import { flushNames } from "../platform/disk/flush.ts";
import { ignoreRulesOf } from "../transfer/local/ignore_rules.ts";
import { pathFinder } from "../transfer/local/local_disk.ts";
import { ChangedMeanwhile, changedMeanwhile, infoAt } from "../transfer/local/local_entry.ts";
import { listIgnored } from "../transfer/local/pattern_changes.ts";
import {
  freeConflictName,
  isReplaced,
  isTakenByOther,
  locateFolder,
  removeEmptyFolders,
  takenInPool,
} from "./local_folders.ts";
import { isSampleGone } from "./folder_samples.ts";
import { queueMissedRenames } from "./missed_renames.ts";
import {
  checkRefilledFolders,
  doubtFolders,
  doubtRefilledFolders,
  queueReplacedFolders,
} from "./replaced_folders.ts";
import { conditions, rangeOf, type StateDatabase, within } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { isStalled, type PoolRename, type SyncState } from "./sync_state.ts";
import { loadSides } from "./sync_survey.ts";
import { flagMissingFiles, renameDeselected } from "./deselected_folders.ts";

/** The retry limit for renames that fail because the user moves a folder at the same time. */
const racesMax = 8;
const { isUntouched } = conditions;

/**
 * Applies the pool's finished folder renames locally.
 * @param access the share's readers before the feed was read, if their record was due for renewal
 * @returns whether it applied any
 */
export async function followPoolRenames(
  pass: Pass,
  access: string[] | undefined,
): Promise<boolean> {
  const { state } = pass;
  if (state.direction === "upload-only") {
    // Local folders keep their names, so uploads only wait for the renames that are running.
    state.renames = state.renames.filter((one) => !one.isCommitted && !isStalled(one));
    [state.hasFeedGap, state.filesBeforeGap] = [false, []];
    return false;
  }
  const hasApplied = await applyQueuedRenames(pass);
  if (state.direction === "download-only") {
    // A replaced folder can expose only files that are uploaded.
    state.doubtedFolders = [];
    return hasApplied;
  }
  await doubtRefilledFolders(pass, access);
  await checkRefilledFolders(pass);
  const isWaiting = state.hasFeedGap || state.renames.some(({ isCommitted }) => isCommitted);
  if (isWaiting || !queueReplacedFolders(pass)) return hasApplied;
  // Otherwise, after a crash, the conflict name would look like a rename by the user.
  pass.commit();
  return await applyQueuedRenames(pass) || hasApplied;
}

async function applyQueuedRenames(pass: Pass): Promise<boolean> {
  const { state, scanner } = pass;
  for (let races = 0, hasApplied = false;;) {
    const next = state.renames.find(({ isCommitted }) => isCommitted);
    if (next === undefined) {
      if (state.hasFeedGap && await queueMissedRenames(pass)) continue;
      state.renames = state.renames.filter((one) => !isStalled(one));
      return hasApplied;
    }
    const { from, to } = next;
    if (!isStalled(next) && hasBothNames(state.database, next)) return hasApplied;
    const at = state.renames.indexOf(next);
    if (from !== null && to !== null && from.startsWith(to)) {
      const between = temporaryName(to, takenInPool(state.database));
      state.renames.splice(at, 1, { ...next, to: between }, { ...next, from: between });
      continue;
    }
    scanner.report([from, to].flatMap((name) => name ? [name, locateFolder(state, name)] : []));
    scanner.update(state);
    flagMissingFiles(state);
    try {
      const result = to !== null && await applyRename(pass, { ...next, to });
      next.isBlocked = result === "blocked";
      if (!next.isBlocked) state.renames.splice(at, 1);
      if (!result && from !== null) doubtFolders(state, [from]);
      if (!next.isBlocked && from && to) {
        renameDeselected(state, { from, to }, { hasMoved: result === "moved" });
      }
    } catch (error) {
      if (!(error instanceof ChangedMeanwhile)) throw error;
      next.isBlocked ||= ++races > racesMax;
    }
    scanner.update(state);
    if (next.isBlocked) return hasApplied;
    pass.commit();
    hasApplied = true;
  }
}

/**
 * Whether the pool has the same file in both folder `from` and folder `to`, which means that the
 * rename of the folder is still in progress.
 */
function hasBothNames(database: StateDatabase, { from, to }: PoolRename): boolean {
  return from !== null && to !== null && database.number(
    `SELECT 1 FROM remote AS old CROSS JOIN remote AS new
        ON new.name = ?3 || substr(old.name, length(?1) + 1) AND new.id = old.id
        WHERE old.name >= ?1 AND old.name < ?2 LIMIT 1`,
    ...rangeOf(from),
    to,
  ) > 0;
}

async function applyRename(
  pass: Pass,
  rename: PoolRename & { to: string },
): Promise<"moved" | "blocked" | undefined> {
  const { state, state: { database: { local } } } = pass;
  const { from, to, isOwn } = rename;
  // Map a pool path to a local path, allowing for a parent folder that the user has renamed
  // locally. For example, `a/x/` maps to `b/x/` after a local rename of `a/` to `b/`.
  const placeOf = (name: string) =>
    locateFolder(state, parentOf(name)) + name.slice(parentOf(name).length);
  if (from !== null && !isOwn && parentOf(from) !== parentOf(to)) {
    detachMovedFolders(pass, { from, places: [placeOf(from), placeOf(to)] });
  }
  const source = from === null ? "" : locateFolder(state, from);
  const target = placeOf(to);
  const isDone = from !== null && (isOwn || source !== placeOf(from) || source === target ||
    !local.has(source) && local.has(target) && hasSameFiles(state.database, { from, to: target }));
  if (!isDone) {
    if (local.has(target) && isStillInPool(state.database, to)) return;
    if (!source.startsWith(target) && !await makeWay(pass, { ...rename, target })) return "blocked";
    if (from === null || !isSamePoolFolder(state, { from, to })) return;
    if (!local.has(source) || isTakenByOther(state, { name: from, place: source })) return;
    const isCycle = overlaps(target, source);
    if (!isCycle && !renameOnDisk(pass, { from: source, to: target })) return;
  }
  if (from === null) return;
  await flushNames([source, target].map((name) => join(pass.root, name)));
  renameInState(pass, { from, to });
  if (!isOwn) pass.tally.addChange();
  return "moved";
}

/**
 * Handles a folder that was moved to one path locally and to another in the pool. It removes the
 * folder from the sync state, so the local folder is uploaded as a separate copy. Merging the two
 * could expose new files, since different people may have access to the two destinations.
 * @param places the expected local paths of `from`, before and after the pool's move
 */
function detachMovedFolders(
  { context, state, state: { database } }: Pass,
  { from, places }: { readonly from: string; readonly places: readonly string[] },
): void {
  for (const name of database.folders.names(...within(from)).sort()) {
    if (!database.folders.has(name)) continue;
    const place = locateFolder(state, name);
    if (places.some((one) => name === from ? place === one : place.startsWith(one))) continue;
    for (const tree of [database.folders, database.synced]) tree.deleteWhere(...within(name));
    context.emit({
      kind: "warning",
      text: `${name} was moved both here and in the pool; keeping ${place} as a separate copy`,
    });
  }
}

/**
 * Whether the pool still has any of a folder's synced files under the same name. That happens after
 * a merge of folders, or when the folder was renamed back.
 */
function isStillInPool({ synced }: StateDatabase, folder: string): boolean {
  const hasSameId = "EXISTS (SELECT 1 FROM remote WHERE name = synced.name AND id = synced.id)";
  const condition = `name > ? AND name < ? AND (${isUntouched} OR ${hasSameId}) LIMIT 1`;
  return synced.names(condition, ...rangeOf(folder)).length > 0;
}

/**
 * Whether the local folder `to` has a file with the same relative name and size as a synced file of
 * `from`. This detects a completed rename on file systems without stable inodes.
 */
function hasSameFiles(database: StateDatabase, { from, to }: FolderRename): boolean {
  return !database.folders.get(from)?.born && database.number(
    `SELECT 1 FROM synced CROSS JOIN local ON local.size = synced.size
        AND local.name = ?3 || substr(synced.name, length(?1) + 1)
        WHERE synced.name >= ?1 AND synced.name < ?2 LIMIT 1`,
    ...rangeOf(from),
    to,
  ) > 0;
}

/**
 * Whether a rename in the pool concerns the folder that this computer has synced. It
 * may instead concern an unrelated folder that had the same path at another time.
 */
function isSamePoolFolder(state: SyncState, { from, to }: FolderRename): boolean {
  const { database } = state;
  if (!database.synced.hasWithin(from)) {
    // Another parent may have other readers, so such a move needs evidence.
    if (parentOf(from) !== parentOf(to) && isSampleGone(state, from)) return false;
    return database.folders.get(from)?.isInPool === true;
  }
  return database.synced.names(
    `name >= ? AND name < ? AND NOT ${isUntouched} AND (
      EXISTS (SELECT 1 FROM remote WHERE remote.id = synced.id) OR
      EXISTS (SELECT 1 FROM remote WHERE remote.cid = synced.cid AND (size > 0 OR id IS NULL))
    ) LIMIT 1`,
    ...rangeOf(from),
  ).length > 0;
}

/**
 * Moves a local folder to a conflict name, because another folder was renamed to its name in the
 * pool. Merging the two would expose unsent files to the other folder's readers.
 * @returns whether the name is now free
 */
async function makeWay(
  pass: Pass,
  { to, target, isReplacement }: PoolRename & { to: string; target: string },
): Promise<boolean> {
  const { state, root, state: { database } } = pass;
  const aside = `${freeConflictName(target, { database, pathOf: pathFinder(root) })}/`;
  let place = locateFolder(state, to);
  if (database.local.has(target)) {
    const isEmpty = database.local.names(
      `NOT ${conditions.isFolder} AND name > ? AND name < ? LIMIT 1`,
      ...rangeOf(target),
    ).length === 0;
    if (isEmpty) removeEmptyFolders(pass, database.local.names(...within(target)));
    const isOccupied = infoAt(pathFinder(root)(bare(target))) !== undefined;
    if (isOccupied && !renameOnDisk(pass, { from: target, to: aside })) return false;
    await flushNames([join(root, aside)]);
  }
  if (place === target || database.remote.hasWithin(place) || database.synced.hasWithin(place)) {
    place = aside;
  }
  renameInState(pass, { from: to, to: place });
  if (isReplacement) {
    const moved = state.deselected.map((name) => movedName(name, { from: to, to: place }));
    state.deselected = [...new Set([...state.deselected, ...moved])];
  }
  // The folder got its conflict name only on this computer. Clear `formerAt` for it and its
  // subfolders, which stops sync from looking up renames of their old paths in the pool.
  database.run(
    "UPDATE folders SET formerAt = NULL WHERE name >= ? AND name < ?",
    ...rangeOf(place),
  );
  return true;
}

/** Renames a local folder. @returns false if its files must be moved one by one instead */
function renameOnDisk(pass: Pass, rename: FolderRename): boolean {
  const { context, root, scanner, state: { database } } = pass;
  const { from, to } = rename;
  const { here, held, mounts, away } = loadSides(pass, [from, to]);
  const source = here.get(from);
  const isBlocked = [from, to].some((name) => outermostIn(name, held) !== undefined) ||
    mounts.has(from) || scanner.rules.ignores(to) ||
    [...foldersAbove(to), to].some((name) => here.has(bare(name)));
  const skipped = database.local.where(
    "name > ? AND name < ? AND skipped != 'own'",
    ...rangeOf(from),
  )
    .map(([name, { isDirectory }]) => isDirectory ? `${name}/` : name);
  const excluded = ignoreRulesOf(scanner.excludes, { hasLitter: false });
  const losesExclusion = skipped
    .some((name) => excluded.ignores(name) && !excluded.ignores(movedName(name, rename)));
  if (source === undefined || isBlocked || losesExclusion) return false;
  scanner.report([from, to]);
  try {
    // Patterns that name the old folder no longer match its ignored files. This search takes time,
    // so it must precede the check that the folders are still in place.
    if (skipped.length + away.length > 0) {
      listIgnored(scanner.excludes, {
        root,
        folders: [from],
        away,
        synced: scanner.spared,
      });
    }
  } catch (error) {
    if (error instanceof ChangedMeanwhile) throw error;
    return false;
  }
  for (const name of [from, ...foldersAbove(to)]) {
    const folder = here.get(name);
    if (folder !== undefined && isReplaced(folder)) throw changedMeanwhile(folder.path);
  }
  try {
    const path = pathFinder(root)(bare(to));
    if (infoAt(path) !== undefined) throw changedMeanwhile(path);
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.renameSync(source.path, path);
  } catch {
    // The folder rename failed, so its files must be moved one by one. Retry instead if the user
    // has just created a folder at the destination, since moving the files would merge the two
    // folders.
    scanner.update(pass.state);
    const isTaken = !here.has(to) && database.local.has(to);
    if (isTaken) throw changedMeanwhile(source.path);
    return false; // The steps for single files report what is wrong.
  }
  removeEmptyFolders(pass, foldersAbove(from).filter((name) => !database.remote.hasWithin(name)));
  context.emit({ kind: "changed", text: `renamed ${from} to ${to} locally` });
  return true;
}

/**
 * Applies a folder rename, say `a/` to `b/`, to the sync state. If `a/x` was uploaded after the
 * pool's rename, its entry stays `a/x` although the local file is now `b/x`. Sync then sees a local
 * move, and moves the file in the pool too.
 */
function renameInState({ state }: Pass, rename: FolderRename): void {
  const { database } = state;
  const values = [...rangeOf(rename.from), rename.to];
  const newName = "?3 || substr(name, length(?1) + 1)";
  const isInside = "name >= ?1 AND name < ?2";
  const hasMoved = `${isInside} AND (NOT ${isUntouched} OR ${conditions.hasNewName})`;
  database.run(
    `UPDATE folders SET formerName = name, formerAt = (
      SELECT max(modifiedAt) FROM synced WHERE wasMoved IS NULL AND NOT ${isUntouched}
      AND name >= folders.name AND name < substr(folders.name, 1, length(folders.name) - 1) || '0'
    ) WHERE ${isInside} AND formerAt IS NULL`,
    ...rangeOf(rename.from),
  );
  for (const table of ["synced", "folders"]) {
    database.run(
      `INSERT OR IGNORE INTO dirty SELECT name FROM ${table} WHERE ${isInside}
      UNION ALL SELECT ${newName} FROM ${table} WHERE ${isInside}`,
      ...values,
    );
  }
  database.run(
    `UPDATE OR REPLACE synced SET name = ${newName}, wasMoved = 1 WHERE ${hasMoved}`,
    ...values,
  );
  database.run(`UPDATE OR REPLACE folders SET name = ${newName} WHERE ${isInside}`, ...values);
  state.mounts = state.mounts.map(([name, disk]) => [movedName(name, rename), disk]);
  // The rename can leave such a file behind, so list both names. The unused one is dropped later.
  state.vanished = [...new Set(state.vanished.flatMap((name) => [name, movedName(name, rename)]))];
  for (const list of ["unconfirmed", "doubtedFolders", "refilledFolders", "suspects"] as const) {
    state[list] = state[list].map((name) => movedName(name, rename));
  }
  for (const sample of state.folderSamples) sample.name = movedName(sample.name, rename);
}
