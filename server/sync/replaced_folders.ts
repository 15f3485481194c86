// Protects the unsent files of a folder that was deleted, or moved where sync cannot follow. If
// the pool now has an unrelated folder of that name, other people may be able to read it. The local
// folder then becomes a conflict copy, as if the other one had been renamed to its name.
// The synced folder itself cannot be renamed, so sync asks the user instead (upload_question.ts).

import { opensFolder } from "../../shared/jobs/folders/attachment.ts";
import { foldersAbove, foldersAboveAll, isInAny } from "../../shared/base/paths.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { unsentFilesIn } from "./deselected_folders.ts";
import { hasSyncedFile, isRecognized } from "./folder_samples.ts";
import { conditions, freedValue, rangeOf, type StateDatabase } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { awaitsMissedRenames, type SyncState } from "./sync_state.ts";

/** How often the access to a share is recorded again, to follow ordinary changes of permissions. */
const accessAgeMsMax = 3_600_000;

/** Remembers those of these folders that are no longer recognizable in the pool. */
export function doubtFolders(state: SyncState, names: readonly string[]): void {
  const unknown = names.filter((name) =>
    state.database.folders.get(name)?.isInPool && !isRecognized(state, name)
  );
  state.doubtedFolders = [...new Set([...state.doubtedFolders, ...unknown])].sort();
}

/**
 * Doubts the folders with unsent files whose known files were all deleted in the pool, if they now
 * have other files and their own access settings. Without those, they have their parent's readers.
 * @param access the share's readers before the feed was read, if their record was due for renewal
 */
export async function doubtRefilledFolders(
  pass: Pass,
  access: string[] | undefined,
): Promise<void> {
  const { state, state: { database } } = pass;
  if (awaitsMissedRenames(state)) return;
  const renaming = state.renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
  const deleted = database.names(
    `SELECT min(name) AS name FROM dirty CROSS JOIN synced USING (name)
    WHERE NOT EXISTS (SELECT 1 FROM remote WHERE name = synced.name AND coalesce(id = synced.id, 1))
    GROUP BY rtrim(name, replace(name, '/', ''))`,
  );
  const sampled = state.folderSamples.map(({ name }) => name);
  const selected = sampled.filter((name) => !isInAny(name, [...state.deselected, ...renaming]));
  const hasLostFiles = deleted.length + selected.length > 0;
  await doubtSyncedFolder(pass, { access, hasLostFiles });
  if (!hasLostFiles) return;
  const emptied = [...foldersAboveAll(deleted)]
    .filter((name) => !isInAny(name, renaming) && !renaming.some((one) => one.startsWith(name)));
  const refilled = new Set(state.refilledFolders);
  for (const name of new Set([...emptied, ...selected])) {
    if (!database.remote.hasWithin(name) || isRecognized(state, name)) continue;
    if (unsentFilesIn(database, name).length === 0) {
      // Files that the pool has deleted stay on this disk while their deletion needs confirmation.
      // Remember the folder, so that a later edit of one does not reach new readers.
      const isCovered = foldersAbove(name).some((above) => refilled.has(above));
      if (!isCovered && !isInAny(name, state.deselected)) refilled.add(name);
      continue;
    }
    // A shared folder that is emptied and refilled regularly must not conflict each time.
    if (!addNew(state.knownAccess, await readAccess(pass, name))) continue;
    state.doubtedFolders = [...new Set([...state.doubtedFolders, name])].sort();
  }
  state.refilledFolders = [...refilled];
  // A sample that still matches is needed until the folder has synced files again.
  const finished = new Set(
    selected.filter((name) => hasSyncedFile(database, name) || !isRecognized(state, name)),
  );
  state.folderSamples = state.folderSamples.filter(({ name }) => !finished.has(name));
}

/**
 * Reads the access to a share, unless its record is recent. Call it before the change feed is read:
 * if the share is still recognized afterwards, this access cannot be that of a replacement.
 */
export async function readShareAccess(pass: Pass): Promise<string[] | undefined> {
  const { host, state: { rootAccess } } = pass;
  const isRecent = Math.abs(Date.now() - (rootAccess?.readAt ?? 0)) < accessAgeMsMax;
  if (host.namedAt === undefined || isRecent) return undefined;
  return await readAccess(pass, "");
}

/** Stops all uploads if the whole pool folder is unrecognizable, and its access has grown. */
async function doubtSyncedFolder(
  pass: Pass,
  { access, hasLostFiles }: { access: string[] | undefined; hasLostFiles: boolean },
): Promise<void> {
  const { host, state, state: { database, rootAccess } } = pass;
  // A share is found by its name alone, so even one that never had files may be another folder.
  const isSuspect = host.namedAt === undefined
    ? hasLostFiles && database.remote.hasWithin("")
    : hasLostFiles || rootAccess !== undefined;
  if (state.isUnapproved || !isSuspect && access === undefined) return;
  if (isRecognized(state, "") || !hasPrivateFiles(database)) {
    if (access !== undefined) state.rootAccess = { entries: access, readAt: Date.now() };
  } else if (isSuspect) {
    const entries = await readAccess(pass, "");
    state.isUnapproved = entries.some((one) => !rootAccess?.entries.includes(one));
    state.unapprovedFolder = undefined;
    state.rootAccess = { entries, readAt: Date.now() };
  }
}

/** Whether this computer has any file that the pool's folder lacks. */
export function hasPrivateFiles(database: StateDatabase): boolean {
  return hasFormerFiles(database, "") || unsentFilesIn(database, "").length > 0;
}

/** Whether the state lists synced files in a folder that the pool has deleted or replaced. */
function hasFormerFiles({ synced }: StateDatabase, folder: string): boolean {
  return synced.names(
    `name >= ? AND name < ? AND NOT ${conditions.isFolder} AND wasIgnored IS NOT ${freedValue}
    AND NOT EXISTS (SELECT 1 FROM remote WHERE name = synced.name AND cid = synced.cid) LIMIT 1`,
    ...rangeOf(folder),
  ).length > 0;
}

/** Forgets the refilled folders whose old files are gone, and checks those with local changes. */
export async function checkRefilledFolders(pass: Pass): Promise<void> {
  const { state, state: { database } } = pass;
  state.refilledFolders = state.refilledFolders.filter((name) => hasFormerFiles(database, name));
  const changed = state.refilledFolders.filter((name) => unsentFilesIn(database, name).length > 0);
  await holdForNewReaders(pass, changed.filter((name) => !isInAny(name, state.deselected)));
}

/**
 * Stops all uploads if one of these names is in a refilled folder with new readers. It is too late
 * for a conflict name, since the local folder already has the other folder's files.
 */
export async function holdForNewReaders(pass: Pass, names: readonly string[]): Promise<void> {
  const { state } = pass;
  const affected = foldersAboveAll(names.map((name) => `${name}.`));
  for (const name of state.refilledFolders.filter((one) => affected.has(one))) {
    if (!addNew(state.knownAccess, await readAccess(pass, name))) continue;
    state.unapprovedFolder = state.isUnapproved ? undefined : name;
    state.isUnapproved = true;
  }
  state.refilledFolders = state.refilledFolders.filter((name) => !affected.has(name));
}

/** Lists the permissions, keys and links that open a folder or its subfolders. */
export async function readAccess({ context, folder }: Pass, name: string): Promise<string[]> {
  const whole = `${folder}/${name}`;
  const { attached = [], hiddenAccess } = await ifKnown(context.client.folders.info(whole)) ?? {};
  // A home folder keeps its identity even if it is emptied.
  if (attached.some((one) => one.kind === "own-folder" && one.folder === whole)) return [];
  const access = attached.filter((one) => opensFolder(one) && one.folder.startsWith(whole))
    .map((one) => `${one.kind} ${one.id} ${one.folder}`);
  return hiddenAccess === undefined ? access : [...access, hiddenAccess];
}

/** Adds the entries that a list lacks. @returns whether there were any */
export function addNew(known: string[], entries: readonly string[]): boolean {
  const added = entries.filter((one) => !known.includes(one));
  known.push(...added);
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
