// The one rule of quotas. A quota belongs to a top folder, and counts its present files, its object
// versions and the parts of its unfinished uploads. A write fits if the bytes that it adds, less
// those that it frees, are left. Earlier versions and the trash do not count; they have a limit of
// the same size, and the oldest make room (engine/files/spare_versions.ts).

import { topFolderOf } from "../base/paths.ts";
import { isOwnName, ownFolders } from "../names/own_names.ts";
import { type FileEntry, historyOf } from "./file_entry.ts";
import type { FileRecord } from "./file_record.ts";
import { spareVersions } from "./file_versions.ts";

/** The top folder whose quota a name counts for. A part counts for the folder of its upload. */
export function quotaFolderOf(name: string): string | undefined {
  if (name.startsWith(ownFolders.uploads)) {
    return topFolderOf(name.slice(ownFolders.uploads.length));
  }
  return isOwnName(name) ? undefined : topFolderOf(name);
}

/**
 * Returns the prefix under which a file's size is counted for quotas: its top-level folder or, for
 * an unfinished upload, that folder's internal upload prefix.
 */
export function quotaPrefixOf(name: string): string | undefined {
  const folder = quotaFolderOf(name);
  return folder && `${isOwnName(name) ? ownFolders.uploads : ""}${folder}/`;
}

/** The bytes that no longer count once a file is replaced or deleted. */
export function bytesFreedBy(
  file: Pick<FileRecord, "size" | "versionId"> | undefined,
  { versioning }: { readonly versioning?: string | undefined },
): number {
  return file === undefined || file.versionId !== undefined || versioning === "Enabled"
    ? 0
    : file.size;
}

/**
 * The most bytes that a write may have. `left` is negative above the quota. Even then a file may be
 * replaced by one that is no larger. That does not hold for parts, which free nothing until their
 * upload ends.
 */
export function roomForWrite(
  { left, freed, isPart }: {
    readonly left: number;
    readonly freed: number;
    readonly isPart: boolean;
  },
): number {
  return isPart ? Math.max(0, left + freed) : Math.max(0, left) + freed;
}

/**
 * What an entry adds to its folder's sum. A renamed file has two names for a while, and with
 * versioning permanently. Such versions are in `renamed`, and each of their contents counts once,
 * until newer versions push them out of the record into a page, which stores only a total.
 * `spareBytes` are those of earlier versions and the trash, which have a separate limit.
 */
export function countedIn(
  entry: FileEntry,
): {
  readonly bytes: number;
  readonly spareBytes: number;
  readonly renamed: readonly FileRecord[];
} {
  let bytes = 0;
  const renamed: FileRecord[] = [];
  for (const item of historyOf(entry)) {
    if (item.kind === "page") bytes += item.bytes;
    else if (item.kind === "file" && item.isRenamed) renamed.push(item);
    else if (item.kind === "file") bytes += item.size;
  }
  const spareBytes = spareVersions(entry).reduce((sum, { size }) => sum + size, 0);
  return { bytes, spareBytes, renamed };
}
