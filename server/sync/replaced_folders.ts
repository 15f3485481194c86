// Protects the unsent files of a folder that was deleted, or moved where sync cannot follow. If
// the pool now has an unrelated folder of that name, other people may be able to read it. The local
// folder then becomes a conflict copy, as if the other one had been renamed to its name.

import { opensFolder } from "../../shared/jobs/folders/attachment.ts";
import { isInAny } from "../../shared/sync/folder_selection.ts";
import { foldersAround } from "../../shared/sync/sides.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { unsentFilesIn } from "./deselected_folders.ts";
import { conditions, rangeOf } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { awaitsMissedRenames, type SyncState } from "./sync_state.ts";

/** Remembers those of these folders that are no longer recognizable in the pool. */
export function doubtFolders(state: SyncState, names: readonly string[]): void {
  // With encrypted names, the pool renames no folders.
  if (state.hidesNames) return;
  const unknown = names.filter((name) =>
    state.database.folders.get(name)?.isInPool && !isRecognized(state, name)
  );
  state.doubtedFolders = [...new Set([...state.doubtedFolders, ...unknown])].sort();
}

/**
 * Doubts the folders with unsent files whose synced files were all deleted in the pool, if they now
 * have other files and their own access settings. Without those, they have their parent's readers.
 */
export async function doubtRefilledFolders({ context, folder, state }: Pass): Promise<void> {
  const { database } = state;
  if (state.hidesNames || awaitsMissedRenames(state)) return;
  const renaming = state.renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
  const deleted = database.names(
    `SELECT min(name) AS name
    FROM dirty CROSS JOIN synced USING (name) CROSS JOIN local USING (name)
    WHERE name NOT IN (SELECT name FROM remote) GROUP BY rtrim(name, replace(name, '/', ''))`,
  );
  for (const name of foldersAround(deleted)) {
    if (isInAny(name, renaming) || renaming.some((one) => one.startsWith(name))) continue;
    if (!database.remote.hasWithin(name) || isRecognized(state, name)) continue;
    if (unsentFilesIn(database, name).length === 0) continue;
    const whole = `${folder}/${name}`;
    const { attached = [], hasHidden } = await ifKnown(context.client.folders.info(whole)) ?? {};
    const access = attached.filter((one) => opensFolder(one) && one.folder.startsWith(whole))
      .map((one) => `${one.kind} ${one.id} ${one.folder}`);
    if (hasHidden) access.push(`hidden ${whole}`);
    // A shared folder that is emptied and refilled regularly must not conflict each time.
    const added = access.filter((one) => !state.knownAccess.includes(one));
    if (added.length === 0) continue;
    state.knownAccess.push(...added);
    doubtFolders(state, [name]);
  }
}

/**
 * Queues a conflict name for each doubted folder whose name is taken. Call it after all other
 * renames, when local and remote names correspond. @returns whether it queued any
 */
export function queueReplacedFolders({ context, state }: Pass): boolean {
  const { database, deselected } = state;
  const replaced: string[] = [];
  for (const name of state.doubtedFolders.splice(0)) {
    if (!database.local.has(name) || isInAny(name, replaced) || isRecognized(state, name)) continue;
    const isDeselected = isInAny(name, deselected);
    if (!database.remote.hasWithin(name)) {
      // A selected folder claims its free name at once. A deselected one can still lose it.
      if (isDeselected) state.doubtedFolders.push(name);
    } else if (isDeselected || unsentFilesIn(database, name).length > 0) replaced.push(name);
  }
  for (const to of replaced) {
    state.renames.push({ from: null, to, isCommitted: true, isReplacement: true, activeAt: 0 });
    const text = `${to} may now be another folder in the pool, with other readers, so your ` +
      "folder becomes a conflict copy; move your files back if they belong there";
    context.emit({ kind: "warning", text });
  }
  return replaced.length > 0;
}

/** The selected folders that must not be synced until queueReplacedFolders() has judged them. */
export function undecidedFolders({ doubtedFolders, deselected }: SyncState): string[] {
  return doubtedFolders.filter((name) => !isInAny(name, deselected));
}

/** Whether the pool's folder of this name still has a file that sync has seen in it. */
function isRecognized(
  { database: { remote, synced }, filesBeforeGap }: SyncState,
  folder: string,
): boolean {
  const hasSyncedFile = synced.names(
    `name >= ?1 AND name < ?2 AND (${conditions.isUntouched} OR EXISTS (
      SELECT 1 FROM remote WHERE id = synced.id AND +name >= ?1 AND +name < ?2)) LIMIT 1`,
    ...rangeOf(folder),
  ).length > 0;
  return hasSyncedFile ||
    filesBeforeGap.some(({ name, id, modifiedAt }) => {
      const file = name.startsWith(folder) ? remote.get(name) : undefined;
      return file?.modifiedAt === modifiedAt || id !== undefined && file?.id === id;
    });
}
