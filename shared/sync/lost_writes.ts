// Recognizes a local file that lost its content in a power failure. File systems write a file's
// name and times before its data, so such a file is shorter than it was, but has no newer times.
// An edit always advances at least one of them.

import { kindOf } from "../files/file_attributes.ts";
import { type CommonFile, type Content, type DiskFile, isSameIdentity } from "./sides.ts";

/** One name on the disk, in the pool, and as it was last synced. */
export interface FileVersions {
  readonly local: DiskFile;
  readonly remote: Content;
  readonly base: CommonFile | undefined;
}

/** Returns how a local file is damaged, or undefined if it is intact or may have been edited. */
export function lostWriteOf(
  { local, remote, base }: FileVersions,
): "emptied" | "truncated" | undefined {
  if (kindOf(local) !== "file" || kindOf(remote) !== "file") return undefined;
  if (local.size >= (base ?? remote).size) return undefined;
  const hasNoNewerTime = base?.ctime !== undefined && base.isRecent !== true &&
    isSameIdentity(local, base) && local.ctime <= base.ctime && local.mtime <= base.mtime;
  // Tag editors shorten a file and restore its mtime, so a shorter file needs the ctime as proof.
  if (local.size > 0) return hasNoNewerTime ? "truncated" : undefined;
  const hasSyncedMtime = local.mtime === base?.mtime || local.mtime === remote.mtime;
  return remote.size > 0 && (hasNoNewerTime || hasSyncedMtime) ? "emptied" : undefined;
}
