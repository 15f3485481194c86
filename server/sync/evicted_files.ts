// Skips the files whose content iCloud, OneDrive or a similar service has evicted from this disk.
// Reading one would download it, or fail in a background service.

import { join } from "node:path";
import { isFolder, lastSegment, outermostIn, parentOf } from "../../shared/base/paths.ts";
import { isSameIdentity, isSameStamp } from "../../shared/sync/sides.ts";
import { someOf } from "../command/question.ts";
import { realPathOf } from "../transfer/local/local_entry.ts";
import type { Pass } from "./sync_pass.ts";
import type { Listing } from "./sync_survey.ts";

/** Sparse files and some network drives report no blocks either, so only these folders count. */
const cloudFolders = [
  /[\\/](OneDrive|iCloud|Dropbox|Mobile Documents|CloudStorage)[^\\/]*[\\/]/,
  /[\\/](Box|Nextcloud\d*|ownCloud[^\\/]*|SynologyDrive)[\\/]/,
  // SharePoint libraries are in "ORGANIZATION\SITE - LIBRARY", in the user's profile.
  /[\\/]Users[\\/][^\\/]+[\\/][^\\/]+[\\/][^\\/]+ - [^\\/]+[\\/]/,
  /^\/Users\/[^/]+\/(Documents|Desktop)\//,
];
/** NTFS stores a file up to this size in its own record, without blocks. */
const residentBytesMax = 1_024;
/** Older versions of macOS replace an evicted `a.txt` with `.a.txt.icloud`. */
const stubPattern = /(^|\/)\.([^/]+)\.icloud$/;

/** Whether a file has a size but no content on this disk. @throws never */
export function isEvicted(path: string): boolean {
  try {
    const { isFile, size, blocks } = Deno.lstatSync(path);
    const needsBlocks = size > (Deno.build.os === "darwin" ? 0 : residentBytesMax);
    return isFile && needsBlocks && blocks === 0 && isInCloudFolder(realPathOf(path));
  } catch {
    return false; // Reading the file reports what is wrong.
  }
}

/** Keeps a round from reading evicted files. @returns those that are not in sync with the pool */
export function holdEvicted(
  { root, state: { database: { local, synced } } }: Pass,
  { scope, here, there, common, held }: Listing,
): string[] {
  const [realRoot, unsynced] = [realPathOf(root), new Set<string>()];
  for (const name of scope) {
    if (isFolder(name) || !isInCloudFolder(join(realRoot, name)) || outermostIn(name, held)) {
      continue;
    }
    const [entry, base] = [here.get(name), common.get(name)];
    const isCurrent = base !== undefined && there.get(name)?.cid === base.cid;
    if (entry === undefined) {
      if (!local.has(`${parentOf(name)}.${lastSegment(name)}.icloud`)) continue;
      held.set(name, {});
      if (!isCurrent) unsynced.add(name);
    } else if (stubPattern.test(name)) {
      held.set(name, {});
      const original = name.replace(stubPattern, "$1$2");
      if (!synced.has(original)) unsynced.add(original);
    } else if (isCurrent && entry.size === base.size && entry.mtime === base.mtime) {
      // Eviction changes the stamp, which would make the round hash the file.
      if (isSameStamp(entry, base) || !isEvicted(entry.path)) continue;
      common.set(name, { ...base, ctime: entry.ctime, inode: entry.inode });
    } else if (isEvicted(entry.path)) {
      held.set(name, {});
      unsynced.add(name);
      // If the file was renamed, its old name must not count as deleted.
      for (
        const [old, file] of synced.where(
          "size = ? AND mtime = ? OR inode = ?",
          entry.size,
          entry.mtime,
          entry.inode || null,
        )
      ) {
        const isSame = file.mtime === entry.mtime || isSameIdentity(entry, file);
        if (isSame && !local.has(old)) held.set(old, {});
      }
    }
  }
  return [...unsynced];
}

/** The one error for all evicted files of a pass. */
export function evictionError(names: Iterable<string>): Error {
  return new Error(
    `skipped ${
      someOf([...names].sort())
    }, which a service such as iCloud or OneDrive has evicted ` +
      "from this disk; set that service to keep the folder downloaded",
  );
}

function isInCloudFolder(path: string): boolean {
  return cloudFolders.some((pattern) => pattern.test(path));
}
