// Protects the unsent files of a folder that was deleted, or moved where sync cannot follow. If
// the pool now has an unrelated folder of that name, other people may be able to read it. The local
// folder then becomes a conflict copy, as if the other one had been renamed to its name.
// The synced folder itself cannot be renamed, so its files wait for the user (upload_question.ts).

import { opensFolder } from "../../shared/jobs/folders/attachment.ts";
import { isInAny } from "../../shared/sync/folder_selection.ts";
import { foldersAround } from "../../shared/sync/sides.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { unsentFilesIn } from "./deselected_folders.ts";
import { hasSyncedFile, isRecognized } from "./folder_samples.ts";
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
 * Doubts the folders with unsent files whose known files were all deleted in the pool, if they now
 * have other files and their own access settings. Without those, they have their parent's readers.
 */
export async function doubtRefilledFolders(pass: Pass): Promise<void> {
  const { state, state: { database } } = pass;
  if (state.hidesNames || awaitsMissedRenames(state)) return;
  const renaming = state.renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
  const deleted = database.names(
    `SELECT min(name) AS name FROM dirty CROSS JOIN synced USING (name)
    WHERE NOT EXISTS (SELECT 1 FROM remote WHERE name = synced.name AND coalesce(id = synced.id, 1))
    GROUP BY rtrim(name, replace(name, '/', ''))`,
  );
  const sampled = state.folderSamples.map(({ name }) => name);
  const selected = sampled.filter((name) => !isInAny(name, [...state.deselected, ...renaming]));
  if (deleted.length + selected.length === 0) return;
  const emptied = [...foldersAround(deleted)]
    .filter((name) => !isInAny(name, renaming) && !renaming.some((one) => one.startsWith(name)));
  // A share is found by its name alone, so even an empty one may be another folder.
  const isShare = pass.host.namedAt !== undefined;
  if ((isShare || database.remote.hasWithin("")) && await mayHaveOtherReaders(pass, "")) {
    state.unapproved = [...new Set([...state.unapproved, ...unsentFilesIn(database, "")])];
  }
  for (const name of new Set([...emptied, ...selected])) {
    if (!database.remote.hasWithin(name) || !await mayHaveOtherReaders(pass, name)) continue;
    state.doubtedFolders = [...new Set([...state.doubtedFolders, name])].sort();
  }
  // A sample that still matches is needed until the folder has synced files again.
  const finished = new Set(
    selected.filter((name) => hasSyncedFile(database, name) || !isRecognized(state, name)),
  );
  state.folderSamples = state.folderSamples.filter(({ name }) => !finished.has(name));
}

/** Whether a folder has unsent files, no known file in the pool, and new access settings. */
async function mayHaveOtherReaders(
  { context, folder, state }: Pass,
  name: string,
): Promise<boolean> {
  if (isRecognized(state, name) || unsentFilesIn(state.database, name).length === 0) return false;
  const whole = `${folder}/${name}`;
  const { attached = [], hasHidden } = await ifKnown(context.client.folders.info(whole)) ?? {};
  // A home folder keeps its identity even if it is emptied.
  if (attached.some((one) => one.kind === "own-folder" && one.folder === whole)) return false;
  const access = attached.filter((one) => opensFolder(one) && one.folder.startsWith(whole))
    .map((one) => `${one.kind} ${one.id} ${one.folder}`);
  if (hasHidden) access.push(`hidden ${whole}`);
  // A shared folder that is emptied and refilled regularly must not conflict each time.
  const added = access.filter((one) => !state.knownAccess.includes(one));
  state.knownAccess.push(...added);
  return added.length > 0;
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
