// Derives the facts that the index stores for a file. It removes a record by deriving the same
// facts again and subtracting them, so they must depend only on the arguments.

import { folderOf } from "../../../../shared/base/paths.ts";
import { linksMaxOf } from "../../../../shared/blocks/file_layout.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { arrivalOf, wasMovedAway } from "../../../../shared/files/file_moves.ts";
import { contentAuthorOf, type ExpiringVersion } from "../../../../shared/files/file_record.ts";
import { deletedVersionOf } from "../../../../shared/files/file_versions.ts";
import { retainedFrom } from "../../../../shared/files/linked_versions.ts";
import { shownSizeOf } from "../../../../shared/files/frozen.ts";
import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import type { Arrival } from "../../../../shared/names/recent_changes.ts";
import { isFinderFile } from "../../../../shared/files/file_kind.ts";
import { kinds, type Tree, trees } from "./index_tables.ts";
import { markedFilesKey } from "../../../../shared/files/rename_marks.ts";
import { type StoredBytes, storedBytesOf } from "../../../../shared/files/space_usage.ts";
import { displacedFiles, ownVersions } from "../../../../shared/files/displaced_files.ts";

/** A file record as the index stores it. */
export interface IndexedRecord {
  readonly name: string;
  /** Identifies the record's version, for comparisons with the catalog. */
  readonly mark: string;
  readonly stamp: number;
  /** 0 for a current file, 1 for a tombstone, or `displacedRow`. */
  readonly deleted: number;
  readonly body: Uint8Array;
}

/** The listing details of one entry in the index's tree of live files or its tree of trash. */
export interface TreeItem {
  readonly tree: Tree;
  readonly kind: number;
  readonly size: number;
  readonly changed: number;
  /**
   * The upload or deletion time shown on the "Recent" page. Null for folder entries and for the old
   * names of moved files, which that page omits.
   */
  readonly stored: number | null;
  /** Who made the change, with a suffix for cases such as a rename. parseAuthor() splits it. */
  readonly author: string;
  /** The number of earlier versions that have not expired. */
  readonly versions: number;
}

export interface RecordFacts {
  readonly entry: FileEntry;
  readonly item: TreeItem | undefined;
  /**
   * `lastExpired` is when the file's newest expired version was replaced, and `nextExpiring` is
   * when its oldest unexpired version was. The file must be reindexed once the expiry cutoff is no
   * longer between these two times.
   */
  readonly lastExpired: number | null;
  readonly nextExpiring: number | null;
  readonly contentHashes: ReadonlySet<number>;
  readonly storedBytes: readonly StoredBytes[];
  /** The unexpired versions of each deleted file that has lost its name to another one. */
  readonly displaced: readonly (readonly ExpiringVersion[])[];
}

/**
 * The `deleted` value of the extra row with which the trash lists a displaced file. It has no mark,
 * and its body has only that file's versions. The row of the name's record counts their bytes.
 */
export const displacedRow = 2;

/** The index key for all files with intermediate blocks between their root and data blocks. */
export const deepFilesKey = "deep";

/**
 * The index key for files that have the same last path segment as `name`, and whose version history
 * has overflowed from the file's record into separate pages.
 */
export function pagedVersionsKey(name: string): string {
  return `paged/${name.slice(folderOf(name).length)}`;
}

/**
 * Hashes a lookup key to 32 bits (FNV-1a), to keep the index small. Callers rule out collisions.
 */
export function contentHash(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash;
}

/**
 * Computes the values that the index stores for a file record, such as its lookup keys. Versions
 * replaced at or before `cutoff` count as expired.
 */
export function factsOf(record: IndexedRecord, cutoff: number): RecordFacts {
  const { name, stamp, deleted, body } = record;
  const entry = decodeEntry({ body, deleted: deleted > 0, stamp: [stamp, 0] });
  if (deleted === displacedRow) {
    const item = trashItemOf(name, { entry, versions: entry.expiring });
    const times = { lastExpired: null, nextExpiring: null };
    return { entry, item, ...times, contentHashes: new Set(), storedBytes: [], displaced: [] };
  }
  const { current, expiring, objectVersions } = entry;
  const keys: string[] = expiring.map(({ cid }) => cid);
  // Do not index the CID of empty internal records, or looking up an empty file would return all of
  // them.
  if (current && (current.size > 0 || !isOwnRecord(name))) keys.push(current.cid);
  if (current && current.blocks > linksMaxOf(current.chunkBytes)) keys.push(deepFilesKey);
  if (entry.mark !== undefined) keys.push(markedFilesKey);
  for (const item of objectVersions) {
    if (item.kind !== "marker") keys.push(item.kind === "file" ? item.cid : pagedVersionsKey(name));
  }
  const times = expiring.map(retainedFrom).sort((one, other) => one - other);
  return {
    entry,
    item: treeItemOf(record, { entry, cutoff }),
    lastExpired: times.findLast((time) => time <= cutoff) ?? null,
    nextExpiring: times.find((time) => time > cutoff) ?? null,
    contentHashes: new Set(keys.map(contentHash)),
    storedBytes: storedBytesOf(name, { entry, cutoff }),
    displaced: displacedFiles(expiring.filter((version) => retainedFrom(version) > cutoff)),
  };
}

/**
 * Splits an indexed `author` value into the user and the way the file arrived, such as a rename.
 */
export function parseAuthor(author: string): { by: string | undefined; arrival?: Arrival } {
  const [user, arrival] = author.split("\n");
  return { by: user || undefined, ...arrival && { arrival: arrival as Arrival } };
}

/** Every indexed `author` value that parseAuthor() attributes to a user. */
export function authorValuesOf(user: string): string[] {
  return [user, `${user}\nrenamed`, `${user}\nmoved`];
}

function treeItemOf(
  { name, stamp, deleted }: IndexedRecord,
  { entry, cutoff }: { readonly entry: FileEntry; readonly cutoff: number },
): TreeItem | undefined {
  const isMarker = name.endsWith("/");
  const kept = ownVersions(entry.expiring).filter((version) => retainedFrom(version) > cutoff);
  if (entry.current !== undefined) {
    const { mtime: changed = stamp, writtenAt = stamp, storedAt, by } = entry.current;
    const size = shownSizeOf(entry.current);
    const arrival = storedAt === undefined && arrivalOf(name, entry);
    const user = (storedAt === undefined ? by : contentAuthorOf(entry.current)) ?? "";
    const author = arrival ? `${user}\n${arrival}` : user;
    const kind = isMarker ? kinds.marker : isFinderFile({ name }) ? kinds.finder : kinds.file;
    const stored = isMarker ? null : storedAt ?? writtenAt;
    return { tree: trees.live, kind, size, changed, stored, author, versions: kept.length };
  }
  return deleted === 1 ? trashItemOf(name, { entry, versions: kept }) : undefined;
}

function trashItemOf(
  name: string,
  { entry, versions }: { readonly entry: FileEntry; readonly versions: readonly ExpiringVersion[] },
): TreeItem | undefined {
  const [found, isMarker] = [deletedVersionOf(entry, versions), name.endsWith("/")];
  const isTrace = found?.file.displacedId ? found.file.fate === "moved" : wasMovedAway(entry);
  return found && {
    tree: trees.trash,
    kind: isMarker ? kinds.marker : kinds.file,
    size: shownSizeOf(found.file),
    changed: found.deletedAt,
    stored: isMarker || isTrace ? null : found.deletedAt,
    author: found.file.deletedBy ?? "",
    versions: versions.length - 1,
  };
}
