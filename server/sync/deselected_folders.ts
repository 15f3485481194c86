// The subfolders that this computer does not sync. The planner treats them like ignored folders.
// Unlike those, they are still scanned and follow folder renames on both sides, so that an unsent
// edit stays with its folder instead of reaching another folder that takes the name.
//
// Invariant: a file that vanishes from a deselected folder is flagged `isFreed` before a rename
// or a selection takes it out of that folder. Its absence therefore never counts as a deletion.

import { counted } from "../../shared/base/words.ts";
import { bare, isInAny, movedName, outermostIn } from "../../shared/base/paths.ts";
import type { FolderRename } from "../../shared/sync/folder_renames.ts";
import { someOf } from "../command/question.ts";
import { serverFoldersIn } from "../transfer/local/ignore_rules.ts";
import { sampleFolders } from "./folder_samples.ts";
import { isTakenByOther } from "./local_folders.ts";
import { conditions, freedValue, rangeOf, type StateDatabase } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";
import type { Listing, Survey } from "./sync_survey.ts";
import type { FolderChoice } from "../../shared/team/computers/sync_settings.ts";

const isInside = "name >= ?1 AND name < ?2";
const hasChanged = `name IN (SELECT name FROM dirty WHERE ${isInside})`;
const isMissing = "name NOT IN (SELECT name FROM local)";

/** A choice's folder relative to the synced folder, or undefined if it is outside. */
export function innerName({ folder }: Pass, choice: FolderChoice): string | undefined {
  const prefix = `${folder}/`.normalize("NFC");
  const name = choice.folder.normalize("NFC");
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
}

/** The subfolders that the user has deselected, but that the sync state does not list yet. */
export function pendingDeselections(pass: Pass): string[] {
  return (pass.host.choices?.() ?? []).flatMap((choice) => {
    const name = innerName(pass, choice);
    return name && choice.action !== "select" ? [name] : [];
  });
}

/** Flags the files that have vanished from deselected folders. Call it after a scan. */
export function flagMissingFiles({ deselected, database }: SyncState): void {
  for (const name of deselected) {
    const sql = `UPDATE synced SET wasIgnored = ${freedValue} WHERE ${hasChanged} AND ${isMissing}`;
    database.run(sql, ...rangeOf(name));
  }
}

/**
 * Makes the deselected folders follow a rename in the pool. A local folder that has not moved along
 * stays deselected under its old name too, so that its unsent files are not uploaded.
 */
export function renameDeselected(
  state: SyncState,
  rename: FolderRename,
  { hasMoved }: { readonly hasMoved: boolean },
): void {
  const before = state.deselected;
  const left = hasMoved
    ? []
    : before.filter((name) =>
      state.database.local.has(name) && !isTakenByOther(state, { name, place: name })
    );
  state.deselected = [...new Set([...before.map((name) => movedName(name, rename)), ...left])];
  state.spared = state.spared.map((name) => movedName(name, rename));
  if (before.some((one) => one.startsWith(rename.from)) || isInAny(rename.from, before)) {
    for (const folder of [rename.from, rename.to]) state.database.markAllDirty(folder);
  }
}

/** Whether an unfinished rename involves a folder, a parent or a subfolder. */
export function isBeingRenamed(folder: string, held: Survey["held"]): boolean {
  return outermostIn(folder, held) !== undefined ||
    held.keys().some((name) => name.startsWith(folder));
}

/**
 * Takes the changes in deselected folders off the work list, so that later passes skip them.
 * @param held the names with unfinished renames, whose detection needs that list
 */
export function settleDeselected(state: SyncState, held: Survey["held"]): void {
  const { database } = state;
  state.deselected = state.deselected.filter((name) => {
    if (state.hasFeedGap || isBeingRenamed(name, held)) return true;
    sampleFolders(state, name);
    const range = rangeOf(name);
    const freed = database.synced.names(`${hasChanged} AND ${isMissing}`, ...range);
    state.spared = [...new Set([...state.spared, ...freed.flatMap(serverFoldersIn)])]
      .filter((folder) => database.remote.hasWithin(folder));
    for (const tree of [database.synced, database.folders]) {
      tree.deleteWhere(`${hasChanged} AND ${isMissing}`, ...range);
    }
    if (state.isUnbound || state.isUnproven) {
      const isConfirmed = "cid IN (SELECT cid FROM remote WHERE name = synced.name)";
      database.synced.deleteWhere(`${isInside} AND NOT ${isConfirmed}`, ...range);
    }
    database.run(
      `UPDATE synced SET wasIgnored = NULL WHERE ${hasChanged} AND wasIgnored`,
      ...range,
    );
    // A folder that was deleted in the pool is unrelated to a later one with the same name.
    database.run(
      `UPDATE folders SET isInPool = NULL, formerAt = NULL
      WHERE EXISTS (SELECT 1 FROM dirty WHERE ${isInside}) AND ${isInside} AND NOT EXISTS (
        SELECT 1 FROM remote WHERE name >= folders.name AND name < rtrim(folders.name, '/') || '0'
      )`,
      ...range,
    );
    database.run(`DELETE FROM dirty WHERE ${isInside}`, ...range);
    return database.remote.hasWithin(name) || database.local.hasWithin(name);
  });
}

/** Hides the deselected folders from the planner. */
export function withoutDeselected({ deselected, database }: SyncState, sides: Listing): Listing {
  if (deselected.length === 0) return sides;
  const visible = <Value>(all: ReadonlyMap<string, Value>) =>
    new Map([...all].filter(([name]) => !isInAny(name, deselected)));
  const held = visible(sides.held);
  for (const name of deselected.map(bare)) {
    const why = "a deselected folder has this name; select that folder, or rename the file";
    held.set(name, { why, isFault: sides.here.has(name) });
  }
  // Deselected files must not make a mass deletion look small.
  const countHidden = (sum: number, folder: string) =>
    sum + database.number(`SELECT count(*) FROM synced WHERE ${isInside}`, ...rangeOf(folder));
  const { unplanned } = sides;
  return {
    ...sides,
    held,
    here: visible(sides.here),
    there: visible(sides.there),
    common: visible(sides.common),
    scope: new Set(sides.scope.values().filter((name) => !isInAny(name, deselected))),
    unplanned: unplanned &&
      { ...unplanned, files: Math.max(0, unplanned.files - deselected.reduce(countHidden, 0)) },
  };
}

/** Reports the files that were created or edited in deselected folders. */
export function remarksOnDeselected({ folder, state: { deselected, database } }: Pass): string[] {
  return deselected.flatMap((name) => {
    const unsent = unsentFilesIn(database, name);
    if (unsent.length === 0) return [];
    return `${folder}/${name} is deselected, and has ${counted(unsent.length, "unsent file")}` +
      `: ${someOf(unsent)}. To upload changes, select the folder`;
  });
}

/** The local files in a folder that are new or edited, judged by their size and mtime. */
export function unsentFilesIn(database: StateDatabase, folder: string): string[] {
  return database.local.names(
    `${isInside} AND skipped IS NULL AND NOT ${conditions.isFolder} AND NOT EXISTS (
      SELECT 1 FROM synced WHERE name = local.name AND size = local.size AND mtime = local.mtime
      UNION ALL
      SELECT 1 FROM remote WHERE name = local.name AND size = local.size AND mtime = local.mtime
    )`,
    ...rangeOf(folder),
  );
}
