// Keeps an upload-only sync from sending files to a folder that has taken their folder's name, and
// has other readers. Local folders never follow the pool's renames, so sync asks the user instead
// (upload_question.ts). The synced files cannot identify a folder, as in replaced_folders.ts, since
// they leave the disk. A folder therefore counts as the same while the pool has a file in it that
// is no newer than the last one from this computer.

import { foldersAbove, foldersAboveAll, isFolder, outermostIn } from "../../shared/base/paths.ts";
import { addNew, readAccess } from "./replaced_folders.ts";
import { conditions, rangeOf } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";
import type { Listing, Survey } from "./sync_survey.ts";

const isInside = "name >= ?1 AND name < ?2";

/** Stops all uploads if an unsent file lies in a folder that is unknown and has new readers. */
export async function holdForReusedNames(pass: Pass, sides: Listing): Promise<void> {
  const { state, state: { database } } = pass;
  if (state.direction !== "upload-only" || state.isUnapproved) return;
  // The readers at the start, or after a rename of the synced folder, are expected. Otherwise a
  // shared inbox that a pipeline empties and other computers fill would cause a question.
  if (state.namedAt === undefined && (state.isUnbound || storedAt(state, "") === undefined)) {
    addNew(state.knownAccess, await readAccess(pass, ""));
  }
  state.namedAt ??= pass.remote.poolTime;
  const unsent = [...sides.here].filter(([name, { size, mtime }]) => {
    const base = sides.common.get(name);
    return !isFolder(name) && outermostIn(name, sides.held) === undefined &&
      (base?.size !== size || base.mtime !== mtime);
  });
  if (unsent.length === 0) return;
  for (const name of ["", ...foldersAboveAll(unsent.map(([file]) => file))]) {
    if (!database.remote.hasWithin(name) || !mayBeReplaced(state, name)) continue;
    if (!addNew(state.knownAccess, await readAccess(pass, name))) continue;
    state.unapprovedFolder = state.isUnapproved ? undefined : name;
    state.isUnapproved = true;
  }
}

/**
 * Records the time of the newest stored file of the whole folder.
 * @returns that time for each subfolder of these files
 */
export function noteStoredTimes(
  state: SyncState,
  { common }: Pick<Survey, "common">,
): Map<string, number> {
  const times = new Map<string, number>();
  for (const [name, { modifiedAt = 0 }] of common) {
    // A folder's mark may be that of the replacement.
    for (const folder of isFolder(name) ? [] : ["", ...foldersAbove(name)]) {
      times.set(folder, Math.max(modifiedAt, times.get(folder) ?? storedAt(state, folder) ?? 0));
    }
  }
  state.storedAt = times.get("") ?? state.storedAt;
  return times;
}

/** When this computer last stored a file in a folder, by the pool's clock. */
export function storedAt(state: SyncState, folder: string): number | undefined {
  const { database } = state;
  const newest =
    `SELECT max(modifiedAt) FROM synced WHERE ${isInside} AND NOT ${conditions.isFolder}`;
  return (folder === "" ? state.storedAt : database.folders.get(folder)?.formerAt) ||
    database.number(newest, ...rangeOf(folder)) || undefined;
}

function mayBeReplaced(state: SyncState, folder: string): boolean {
  const isKnown = `${isInside} AND (modifiedAt <= ?3 OR NOT ${conditions.isFolder}
    AND EXISTS (SELECT 1 FROM synced WHERE id = remote.id AND +name >= ?1 AND +name < ?2)) LIMIT 1`;
  const at = storedAt(state, folder);
  return at !== undefined &&
    state.database.remote.names(isKnown, ...rangeOf(folder), at).length === 0;
}
