// Detects a local file that lost its content in a power failure. File systems can persist metadata
// before data, so such a file has shrunk although its mtime and ctime have not advanced. A real
// edit always advances at least one of the two.

import { kindOf } from "../files/file_attributes.ts";
import { type CommonFile, type Content, type DiskFile, isSameIdentity } from "./sides.ts";

/** A file's state on the local disk, in the pool, and at the last sync. */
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
  // Check ctime too before reporting truncation: media tag editors shrink files but keep mtime.
  if (local.size > 0) return hasNoNewerTime ? "truncated" : undefined;
  const hasSyncedMtime = local.mtime === base?.mtime || local.mtime === remote.mtime;
  return remote.size > 0 && (hasNoNewerTime || hasSyncedMtime) ? "emptied" : undefined;
}
