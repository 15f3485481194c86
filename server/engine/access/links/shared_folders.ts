// Deleting a folder's files or its marker only empties it. A shared folder then keeps a marker, so
// that it stays visible and nobody reuses its name unknowingly.

import {
  activeGrants,
  folderOfGrant,
  grantsOfLimits,
} from "../../../../shared/access/people/key_grants.ts";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { foldersOf, topFolderOf } from "../../../../shared/base/paths.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { publicVerbsByFolder } from "../../../../shared/files/buckets/public_access.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { Pool } from "../../files/pool.ts";
import { hasStoredKeyOn } from "../auth/access_keys.ts";
import type { Directory } from "../people/directory.ts";
import { linkKeys, linkRecords } from "./link_records.ts";

/** Where access is looked up, and where markers are written. */
export interface SharePorts {
  readonly own: OwnRecords;
  readonly pool: Pool;
  readonly accounts: { directory(): Promise<Directory> };
  readonly now: () => number;
}

/** Every deletion of a file looks here, so each directory is searched only once. */
const expiriesByDirectory = new WeakMap<Directory, ReadonlyMap<string, number>>();

/**
 * Keeps the shared folders that the deletion of a name has emptied. Top-level folders are left to
 * Pool.remove(). The deletion has succeeded, so a refusal is ignored.
 */
export async function keepEmptiedFolders(ports: SharePorts, name: string): Promise<void> {
  const keep = async (folder: string): Promise<void> => {
    if (!await isSharedFolder(ports, folder)) return;
    if (await ports.own.facts.existsLocally(folder, { isSure: true })) return;
    await keepFolder(folder.slice(0, -1), ports.pool, { implied: true });
  };
  for (const folder of foldersOf(name).slice(1).reverse()) {
    await undefinedIf(isRefusal, keep(folder));
  }
}

/** Whether an unpaused permission, link, key or public access opens exactly this folder. */
export async function isSharedFolder(
  { own, accounts, now }: Omit<SharePorts, "pool">,
  name: string,
): Promise<boolean> {
  const folder = name.normalize("NFC");
  if ((expiriesIn(await accounts.directory()).get(folder) ?? 0) > now()) return true;
  const links = await own.index(linkRecords, { tolerate: true });
  if (!links.at(linkKeys.folder + folder).next().done) return true;
  if (await hasStoredKeyOn({ own, now }, folder)) return true;
  const bucket = topFolderOf(folder) ?? "";
  const settings = await own.peek(bucketRecords, bucket, { tolerate: true });
  return settings !== undefined && publicVerbsByFolder(settings.value, bucket).has(folder);
}

/** The folders that permissions and users' keys open, each with the time when the last one ends. */
function expiriesIn(directory: Directory): ReadonlyMap<string, number> {
  const known = expiriesByDirectory.get(directory);
  if (known !== undefined) return known;
  const expiries = new Map<string, number>();
  for (const { key } of directory.keys.values()) {
    for (const folder of activeGrants(grantsOfLimits(key), key).map(folderOfGrant)) {
      expiries.set(folder, Math.max(expiries.get(folder) ?? 0, key.expiresAt ?? Infinity));
    }
  }
  // A group counts even without members, because people can join it later.
  const users = directory.users.values().map(({ stored }) => stored);
  for (const { grants } of [...users, ...directory.groups.values()]) {
    for (const { folder, pause } of grants) {
      if (!pause || pause.keptFor) expiries.set(folder, Infinity);
    }
  }
  expiriesByDirectory.set(directory, expiries);
  return expiries;
}
