// Locates local folders by their identity, which survives a rename, and changes them on disk.

import { conflictName } from "../../shared/sync/conflict_name.ts";
import { bare, parentOf } from "../../shared/base/paths.ts";
import type { FileIdentity } from "../../shared/sync/sides.ts";
import { timeText } from "../command/terminal.ts";
import { pathFinder } from "../transfer/local/local_disk.ts";
import { infoAt } from "../transfer/local/local_entry.ts";
import { conditions, type LocalRow, type StateDatabase } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";

/** Finds a local folder's names by inode and creation time. A bind mount can give it several. */
export function namesOfFolder(
  { local, folders }: StateDatabase,
  { inode, born }: FileIdentity = {},
): string[] {
  if (!inode || !born) return [];
  const names = local.names(`${conditions.isFolder} AND inode = ? AND born = ?`, inode, born);
  // Folders that were created together can share a rounded number and a creation time.
  const isAmbiguous = !Number.isSafeInteger(inode) &&
    (names.length > 1 || folders.names("inode = ? AND born = ?", inode, born).length > 1);
  return isAmbiguous ? [] : names;
}

/**
 * Returns the local path of the pool folder `name`. The two differ if the user has renamed the
 * folder locally and that rename is not synced yet.
 */
export function locateFolder(state: SyncState, name: string): string {
  if (name === "") return "";
  const names = namesOfFolder(state.database, state.database.folders.get(name));
  if (names.includes(name)) return name;
  const parent = parentOf(name);
  return names[0] ?? locateFolder(state, parent) + name.slice(parent.length);
}

/** Whether the local folder at `place` corresponds to a pool folder other than `name`. */
export function isTakenByOther(
  { database: { local, folders } }: SyncState,
  { name, place }: { readonly name: string; readonly place: string },
): boolean {
  const { inode, born } = local.get(place) ?? {};
  const names = inode && born ? folders.names("inode = ? AND born = ?", inode, born) : [];
  return names.length > 0 && !names.includes(name);
}

/** Whether a folder has been moved, replaced or unmounted since it was scanned. */
export function isReplaced(
  { path, device, inode, born }: Pick<LocalRow, "device" | "inode" | "born"> & {
    readonly path: string;
  },
): boolean {
  const info = infoAt(path);
  if (info?.isDirectory !== true || info.dev !== device) return true;
  // Compare inode numbers only if the file system records creation times. Other file systems often
  // have unstable inode numbers.
  return Boolean(born) && ((info.ino ?? 0) !== inode || info.birthtime?.getTime() !== born);
}

/** Removes those of the folders that are empty, innermost first. */
export function removeEmptyFolders(
  { root, scanner, state }: Pick<Pass, "root" | "scanner" | "state">,
  names: readonly string[],
): void {
  scanner.report(names);
  for (const name of names.toSorted().reverse()) {
    if (state.mounts.some(([mount]) => mount === name)) continue;
    try {
      const path = pathFinder(root)(bare(name));
      if (infoAt(path)?.isDirectory) Deno.removeSync(path);
    } catch {
      // Keep a folder that cannot be removed, usually because it is not empty.
    }
  }
}

/** Returns a function that checks whether a folder is in the pool, or was at the last sync. */
export function takenInPool({ remote, synced }: StateDatabase): (folder: string) => boolean {
  return (folder) => remote.hasWithin(folder) || synced.hasWithin(folder);
}

/** Picks a name for a conflict copy, unused both locally and in the pool. It has no final slash. */
export function freeConflictName(
  name: string,
  { database: { remote, synced }, pathOf }: {
    readonly database: StateDatabase;
    readonly pathOf: (name: string) => string;
  },
): string {
  const place = { machine: machineName(), day: timeText(Date.now()).slice(0, 10) };
  for (let number = 1;; number++) {
    const other = conflictName(name, { ...place, number });
    const isKnown = [remote, synced].some((tree) => tree.has(other) || tree.hasWithin(`${other}/`));
    if (!isKnown && infoAt(pathOf(other)) === undefined) return other;
  }
}

function machineName(): string {
  try {
    return Deno.hostname();
  } catch {
    return ""; // the user has not allowed this process to know it
  }
}
