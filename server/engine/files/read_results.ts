// The options and results of the reads and listings of a Pool (pool.ts).

import type { Cid } from "../../../shared/base/ids.ts";
import type { FileAttributes } from "../../../shared/files/file_attributes.ts";
import type { MayRead } from "../../../shared/files/lineage.ts";
import type { ExpiringVersion, VersionLock } from "../../../shared/files/file_record.ts";
import type { CopyCount } from "../blocks/holders.ts";

export interface FileInfo extends FileAttributes, VersionLock {
  readonly name: string;
  /** Identifies a current file across overwrites and renames (shared/files/file_ids.ts). */
  readonly id?: string;
  /** Its id, if its bucket keeps versions. */
  readonly versionId?: string;
  readonly cid: Cid;
  readonly size: number;
  /** Leaves of the file's DAG; an empty file has one. */
  readonly blocks: number;
  readonly chunkBytes: number;
  readonly replicas: CopyCount & { readonly wanted: number };
  /** The k of the code k+m in which it is stored; m is `replicas.wanted` - 1. Absent: copies. */
  readonly need?: number;
  /** When its record last changed, in ms since the epoch. */
  readonly modifiedAt: number;
  /** Read it with writtenAtOf(). */
  readonly writtenAt?: number;
  /** The name of the node that took the write. */
  readonly writer: string;
  /** The user who stored it. */
  readonly by?: string | undefined;
  /** True when the answer came without a quorum. The API shows `Skyring-Stale: 1`. */
  readonly stale: boolean;
  /** The media type that was stored with it. */
  readonly type?: string | undefined;
  /** As FileLabels. */
  readonly etag?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** How a read by name ends if no quorum responds. */
export interface ReadOptions {
  /**
   * True returns the node's last known version, marked as stale. Otherwise the read fails with
   * `no_quorum`. False means that the client could have opted in, so the error says how.
   */
  readonly stale?: boolean | undefined;
}

/** How stat() finds the copies of a file. */
export interface StatOptions extends ReadOptions {
  /**
   * `exact`, the default, looks up every block on every node. `estimate` has a bounded cost
   * (copy_counts.ts), and `none` looks up nothing. Only an exact count may permit a deletion.
   */
  readonly copies?: "exact" | "estimate" | "none";
  /** Describes the current or earlier version that has this content, even of a deleted file. */
  readonly version?: Cid | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** What the catalog knows about a name. Nobody counts copies for it. */
export type KnownFile = Omit<FileInfo, "replicas" | "stale">;

/** An opened file. `read` can be called several times, each time with its own range. */
export interface OpenFile {
  readonly info: FileInfo;
  /** The earlier versions that its record lists. */
  readonly earlier?: () => readonly ExpiringVersion[];
  /** Fetches the first block. So a file that nobody has is an error before the headers. */
  load(signal?: AbortSignal): Promise<void>;
  /** Verified bytes [start, end) in order. Throws rather than end early. */
  read(
    range: { readonly start: number; readonly end: number },
    signal?: AbortSignal,
  ): AsyncIterable<Uint8Array>;
}

export interface FilePage {
  readonly items: readonly FileInfo[];
  readonly next: string | null;
  /** True when a fresh list was requested, but not every node answered. */
  readonly stale?: boolean;
  /** The copies along each file of `items`, if requested (PiecesInShort). */
  readonly pieces?: readonly PiecesInShort[];
  /** With `watches`: whether a file below a prefix may have changed since this request began. */
  readonly hasChanged?: (prefix: string) => boolean;
}

/** What to list of the names that begin with a prefix. */
export interface EntryQuery {
  readonly prefix: string;
  /** Names that are equal up to this text are one entry. Without it, all names are listed. */
  readonly delimiter?: string;
  /** The last entry of the page before. */
  readonly after?: string | undefined;
  readonly limit: number;
  /** Whether the list must include all changes that any node confirmed before the request. */
  readonly fresh?: boolean;
}

export interface EntryPage {
  /** In byte order. A prefix stands for all names that begin with it; `first` is one of them. */
  readonly items: readonly (
    | { readonly kind: "file"; readonly info: FileInfo }
    | { readonly kind: "prefix"; readonly prefix: string; readonly first: FileInfo }
  )[];
  /** The last entry, when more follow. */
  readonly next: string | null;
  /** True when a fresh list was requested, but not every node answered. */
  readonly stale: boolean;
}

/** The fewest copies in each of at most 48 equal sections of a file; empty when not counted. */
export type PiecesInShort = readonly number[];

/** The permission filter for trash queries. Without `mayRead`, every deleted file is visible. */
export interface Viewer {
  readonly mayRead?: MayRead | undefined;
}

/** One leaf in a file's block map. */
export interface BlockRow {
  readonly index: number;
  readonly cid: Cid;
  readonly size: number;
  readonly owners: readonly string[];
  readonly holders: readonly string[];
  readonly state: "off" | "wanted" | "held";
}

export interface BlockPage {
  /** The file's CID. */
  readonly cid: Cid;
  readonly items: readonly BlockRow[];
  readonly next: number | null;
  /** True when the file may have a newer version. */
  readonly stale?: boolean;
}
