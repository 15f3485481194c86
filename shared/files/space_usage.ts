// Divides the bytes of file records into the categories of the "Space" page.

import type { FileRecord } from "./file_record.ts";
import { shownSizeOf } from "./frozen.ts";
import { folderOf } from "../base/paths.ts";
import { isOwnName, ownFolder } from "../names/own_names.ts";
import type { FileEntry } from "./file_entry.ts";
import { spareVersions } from "./file_versions.ts";
import { retainedFrom } from "./linked_versions.ts";
import { quotaFolderOf } from "./quota.ts";
import { formatSize } from "../base/units.ts";

/** `kept` are the object versions of buckets, and `uploads` the parts of unfinished uploads. */
export const spaceCategories = ["files", "versions", "trash", "kept", "uploads"] as const;
export type SpaceCategory = typeof spaceCategories[number];
export type SpaceBytes = Readonly<Record<SpaceCategory, number>>;

/** Bytes of one category that are stored in one form. Their copies are not included. */
export interface StoredBytes {
  readonly category: SpaceCategory;
  readonly need: number;
  readonly replicas: number;
  readonly bytes: number;
}

/** What takes the space below a folder. All lists have the largest item first. */
export interface FolderSpace {
  readonly bytes: SpaceBytes;
  readonly folders: readonly (SpaceBytes & { readonly name: string })[];
  readonly largestFiles: readonly { readonly name: string; readonly size: number }[];
  /** The current files by who stored their content; "" for the admin token. */
  readonly authors: readonly { readonly author: string; readonly bytes: number }[];
  /** `bytes` by storage form. It is known only for the whole pool, and otherwise empty. */
  readonly forms: readonly StoredBytes[];
  /** False while the file index is being built. */
  readonly isWhole: boolean;
}

export const noSpace: SpaceBytes = { files: 0, versions: 0, trash: 0, kept: 0, uploads: 0 };

/**
 * The folder in which a record counts; undefined for internal records. A part of an upload counts
 * in the top-level folder of its file, as it does for quotas.
 */
export function spaceFolderOf(name: string): string | undefined {
  if (!isOwnName(name)) return folderOf(name);
  const top = quotaFolderOf(name);
  if (top === undefined) return undefined;
  return `${top}/` === ownFolder ? "" : `${top}/`;
}

/** Lists what a record stores. Versions whose retention began by `cutoff` have expired. */
export function storedBytesOf(
  name: string,
  { entry, cutoff }: { readonly entry: FileEntry; readonly cutoff: number },
): StoredBytes[] {
  const stored: StoredBytes[] = [];
  const add = (
    category: SpaceCategory,
    file: Pick<FileRecord, "size" | "need" | "replicas" | "headers">,
  ): void => {
    const [{ need = 1, replicas }, size] = [file, shownSizeOf(file)];
    if (size > 0) stored.push({ category, need, replicas, bytes: size });
  };
  if (entry.current) add(isOwnName(name) ? "uploads" : "files", entry.current);
  if (isOwnName(name)) return stored;
  for (const version of spareVersions(entry)) {
    const category = entry.current && !version.displacedId ? "versions" : "trash";
    if (retainedFrom(version) > cutoff) add(category, version);
  }
  for (const item of entry.objectVersions) {
    if (item.kind === "file") add("kept", item);
    if (item.kind === "page") add("kept", { ...item, size: item.bytes });
  }
  return stored;
}

/** The sum of all categories. */
export function totalSpace(bytes: SpaceBytes): number {
  return spaceCategories.reduce((sum, category) => sum + bytes[category], 0);
}

/** The bytes with all their copies or shards. A node stores at most one of each block. */
export function spaceOnDisks(forms: readonly StoredBytes[], nodeCount: number): SpaceBytes {
  const sums = { ...noSpace };
  for (const form of forms) sums[form.category] += bytesOnDisks(form, nodeCount);
  return sums;
}

/** What content takes on all disks. No node has more than one copy or shard of it. */
export function bytesOnDisks(
  { need, replicas, bytes }: Omit<StoredBytes, "category">,
  nodeCount: number,
): number {
  return Math.round(bytes * Math.min(need + replicas - 1, nodeCount) / need);
}

/** The bytes of files that still fit into a folder, and its top-level folder's quota, if any. */
export interface FreeSpace {
  readonly bytes: number;
  readonly quota?: { readonly bytes: number; readonly used: number; readonly left: number };
}

/** The free space as a sentence, which names the quota, and the pool if that has less. */
export function describeFreeSpace({ bytes, quota }: FreeSpace): string {
  if (quota === undefined) return `${formatSize(bytes)} is free.`;
  const inQuota = `${formatSize(quota.left)} of the ${formatSize(quota.bytes)} quota is free`;
  return bytes < quota.left
    ? `${inQuota}, but the pool has only ${formatSize(bytes)} free.`
    : `${inQuota}.`;
}
