// Converts the tables of a sync state that an earlier release wrote. Its settings are upgraded when
// they are decoded (shared/formats/records/sync_state.ts).

import { join } from "node:path";
import * as v from "valibot";
import { parseJsonSyncState } from "../../shared/formats/v0_6/sync_state.ts";
import { readStart } from "../platform/disk/text_file.ts";
import { infoAt } from "../transfer/local/local_entry.ts";
import { freedValue, rangeOf, type StateDatabase } from "./state_database.ts";
import { identityOf, settingsKey, settingsShape, stateName, type SyncState } from "./sync_state.ts";

/** Whether a folder's state is the JSON file that releases up to 0.6.0 wrote. */
export function hasLegacyState(root: string): boolean {
  const path = join(root, stateName);
  return infoAt(path)?.isFile === true && readStart(path, 1)[0] === "{".charCodeAt(0);
}

/** Fills an empty database from that JSON. @throws as parseJsonSyncState() */
export function importLegacyState(database: StateDatabase, text: string): void {
  const { files, folders, settings } = parseJsonSyncState(text);
  const json = JSON.stringify(v.parse(settingsShape, settings));
  for (const [name, file] of files) database.synced.set(name, file);
  for (const [name, inode, born] of folders) database.folders.set(name, { inode, born });
  database.settings.set(settingsKey, { json });
}

/**
 * Whether a subfolder with its own state is nevertheless part of this sync. Releases up to 0.6.0
 * did not skip such subfolders, so one with a state of theirs stays included if it already is.
 */
export function isLegacySubfolder(
  { remote, synced, folders }: StateDatabase,
  { name, path }: { readonly name: string; readonly path: string },
): boolean {
  if (!hasLegacyState(path)) return false;
  const { inode, born } = identityOf(path);
  return remote.hasWithin(name) || synced.hasWithin(name) ||
    folders.names("inode = ? AND born = ?", inode, born).length > 0;
}

/** Converts the flags of the files that 0.8.0 has freed, which it stored as ignored. */
export function upgradeFreedFlags(state: SyncState): void {
  const sql = `UPDATE synced SET wasIgnored = ${freedValue}
    WHERE name >= ? AND name < ? AND wasIgnored`;
  for (const folder of state.freed.splice(0)) state.database.run(sql, ...rangeOf(folder));
}
