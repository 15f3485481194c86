// The interface of the pool for all APIs: store and read files by name or by CID. There is one
// implementation (pool_service.ts); HTTP and the line protocol add no logic.

import type { Action } from "../../../shared/access/people/rights.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { ContentOptions } from "../blocks/push.ts";
import type { GivenBlocks } from "../blocks/store_blocks.ts";
import type { FileAttributes } from "../../../shared/files/file_attributes.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import type { FolderMove, MayRead } from "../../../shared/files/lineage.ts";
import type {
  ExpiringVersion,
  FileLabels,
  FileRecord,
  VersionLock,
} from "../../../shared/files/file_record.ts";
import type { NameQuery } from "../names/name_search.ts";
import type { IndexedReads } from "./indexed_reads.ts";
import type { TrashPlace, TrashRow, TrashSizeQuery } from "../../../shared/files/trash_level.ts";
import type {
  RecentChange,
  RecentPage,
  RecentQuery,
} from "../../../shared/names/recent_changes.ts";
import type { CopyCount } from "../blocks/holders.ts";
import type { FolderSpace } from "../../../shared/files/space_usage.ts";
import type { SearchWord } from "../../../shared/names/search_words.ts";
import type { IsOwnUpload, UploadFates } from "../../../shared/files/upload_fates.ts";
import type { Attachment } from "../../../shared/jobs/folders/attachment.ts";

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

/** Makes the new headers of a file from the present ones. */
export type HeaderEdit = (
  headers: Readonly<Record<string, string>>,
) => Readonly<Record<string, string>> | undefined;

/** What files, keys and sets ask of their node before a change. */
export interface ChangePorts {
  /** The number of copies of a block, unless the caller says otherwise. */
  readonly replicas: () => number;
  /** The copies that the pool's policy gives to new sets and keys instead, if it has one. */
  readonly policyReplicas?: () => number | undefined;
  /** Waits a moment for the first roster. Throws not_ready without one. */
  readonly assertReadable: () => Promise<void>;
  /** Throws read_only or not_ready when this node cannot write now. */
  readonly assertWritable: () => void;
  /** Throws full or metadata_full (507) when there is no space for new content. */
  readonly assertRoom: (contentLength: number | undefined) => void;
  /** Measures the blocks that await deletion on this node. */
  readonly measureUnused?: () => Promise<{ readonly bytes: number }>;
}

/** Identifies the request for a change. */
export interface ChangeCaller {
  /** The user who asks. Their pool sets it (people/guarded_pool.ts). */
  readonly by?: string | undefined;
  /** The ID of the key or browser session with which the user made the change. */
  readonly keyId?: string | undefined;
  /** The ID by which an undo finds all changes of one command or job. */
  readonly operation?: string | undefined;
  /** True for an upload through a link. It has the rights of the link's maker, but not the name. */
  readonly isVisitor?: boolean | undefined;
  /** The folders that this user has inherited. */
  readonly inherited?: readonly string[] | undefined;
  /** True for a user who is no admin. */
  readonly isMember?: boolean | undefined;
  /** Of a caller who is no admin: it decides which earlier versions they see. */
  readonly mayRead?: MayRead | undefined;
  /** True for the work of a lifecycle rule or an undo, which raises no hold. */
  readonly isRoutine?: boolean | undefined;
  /** The old name of the folder, if a file moves as a part of a folder rename. */
  readonly movedFolder?: string | undefined;
  /** Stays the same when a client repeats a change, through any node, so that it counts once. */
  readonly request?: string | undefined;
  /** Aborts when the client has disconnected. After that, nothing changes. */
  readonly signal?: AbortSignal | undefined;
}

export interface PushOptions extends ChangeCaller, FileAttributes, ContentOptions {
  readonly name: string;
  readonly replicas?: number | undefined;
  /** The k of a code k+m, with `replicas` as m+1; 1 for whole copies. By default the policy's. */
  readonly need?: number | undefined;
  /** The name that a part of an upload is for. The part gets that name's form. */
  readonly partOf?: string | undefined;
  readonly condition?: WriteCondition | undefined;
  /**
   * Skips the quorum read that checks `condition` before the upload, if the condition is true in
   * the local catalog. The final metadata write still enforces the condition.
   */
  readonly skipsEarlyRead?: boolean;
  /** A check that runs while the content is stored. If it rejects, the name is not written. */
  readonly pendingCheck?: Promise<unknown>;
  /** Set by callers that only test an upload: the quota is checked before the body is read. */
  readonly isDryRun?: boolean;
  /**
   * A check that starts once the content is stored. It returns a synchronous check, which runs each
   * time the new record is proposed to its voters. If either throws, the name is not written.
   */
  readonly finalCheck?: ((name: string) => Promise<() => void>) | undefined;
  /**
   * The name of an existing zero-byte record. A zero-byte upload reuses that record's block instead
   * of storing its own, so the record must exist until the upload completes.
   */
  readonly emptyRecord?: string | undefined;
  /** Called when the whole content has come. */
  readonly labels?: () => FileLabels;
  /** Headers of the version before that the new one keeps. */
  readonly inherits?: readonly string[];
  /** Without a retention, it gets the default of its bucket. */
  readonly lock?: VersionLock | undefined;
  /** True for the empty file of a WebDAV lock, which nobody has asked to store. */
  readonly skipsRetention?: boolean;
  readonly imported?: ImportedVersion | undefined;
}

/** What a version had in the store that it comes from. Only the admin token may tell it. */
export interface ImportedVersion {
  readonly versionId?: string | undefined;
  readonly writtenAt: number;
}

export type WriteCondition =
  | { readonly kind: "absent" }
  /** The name has no file, and no tombstone either. */
  | { readonly kind: "unused" }
  /**
   * The function judges the current version; undefined when there is none. In the write itself it
   * also gets the name's entry, which has the history of a deleted file.
   */
  | {
    readonly kind: "judged";
    readonly allows: (current: KnownFile | undefined, entry?: FileEntry) => boolean;
  }
  /** The current CID must be one of these (If-Match), and the file must pass `isFree`. */
  | {
    readonly kind: "matches";
    readonly cids: readonly Cid[];
    readonly isFree?: ((current: KnownFile) => boolean) | undefined;
  };

/** How content that the pool has gets a name. Labels and attributes replace those of the source. */
export type NameOptions = Omit<PushOptions, "contentLength" | "digests">;

/** The file to rename, and the condition that it must meet. */
export type RenameSource = Pick<PushOptions, "name" | "condition">;

/** What the catalog knows about a name. Nobody counts copies for it. */
export type KnownFile = Omit<FileInfo, "replicas" | "stale">;

/** What a copy needs to know of its source. */
export interface CopySource
  extends FileLabels, FileAttributes, Pick<FileInfo, "name" | "cid" | "modifiedAt"> {
  readonly writtenAt?: number | undefined;
  readonly need?: number | undefined;
  readonly replicas: { readonly wanted: number };
}

export interface PushResult {
  readonly created: boolean;
  readonly info: FileInfo;
}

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

/** A version that was replaced or deleted. Nodes keep its blocks until `keptUntil`. */
export interface EarlierVersion extends ExpiringVersion {
  /** Milliseconds since the epoch. */
  readonly keptUntil: number;
}

/** What a name held before. */
export interface PastVersions extends UploadFates {
  /** The present version, and when it was written; null if the file is deleted. */
  readonly cid: Cid | null;
  readonly writtenAt: number | null;
  /** The last replaced one first. */
  readonly items: readonly EarlierVersion[];
  /** The versions of other files that had this name, and are in the trash. */
  readonly deleted?: readonly EarlierVersion[];
  /** Which of these versions each operation has stored, by its ID. */
  readonly operations?: Readonly<Record<string, Cid>>;
  /** True if the caller's read permission shows no earlier versions. */
  readonly isWithheld?: boolean;
  readonly stale: boolean;
}

/** A file as an undo has found it. Another name may keep its content. */
export interface PastVersion {
  readonly file: FileRecord;
  /** The earlier versions that went along when it was renamed. */
  readonly brought: readonly ExpiringVersion[];
  /** The file's current name, if it was renamed within the restored folder. */
  readonly movedFrom: string | undefined;
  /**
   * Whether the undo deletes the path `movedFrom` after moving the file back to its old path. False
   * if the undo restores a different file at `movedFrom`.
   */
  readonly endsNewName?: boolean;
}

/** A file in the trash. */
export interface DeletedFile extends EarlierVersion {
  readonly name: string;
  /** Milliseconds since the epoch. */
  readonly deletedAt: number;
  /** The ID of the command or job that deleted the file. */
  readonly operation?: string | undefined;
  /** True if the trash has other files with this name. */
  readonly sharesName?: boolean;
  /** True if a restore of its folder must skip it, because a later file of its name comes first. */
  readonly isSuperseded?: boolean;
}

/** A request to move a renamed folder's deleted files to its new name. */
export interface TrashMove extends Pick<FolderMove, "from" | "to"> {
  /** Selects the versions of a record. The default is all that belong to the folder. */
  readonly versionsIn?: (entry: FileEntry, name: string) => readonly ExpiringVersion[];
  /** Whether a permission in the new folder came with it. By default, all of them did. */
  readonly isCarried?: ((permission: Omit<Attachment, "text">) => boolean) | undefined;
}

/** The place after a page of the trash: when its last file was deleted, and its name. */
export type TrashCursor = readonly [deletedMs: number, name: string];

export interface TrashPage {
  /** True if a node did not respond, so that its latest deletions may be missing. */
  readonly stale?: boolean;
  readonly items: readonly DeletedFile[];
  readonly next: TrashCursor | null;
}

/** The permission filter for trash queries. Without `mayRead`, every deleted file is visible. */
export interface Viewer {
  readonly mayRead?: MayRead | undefined;
}

/** Which page of the trash to read. */
export interface TrashLevelQuery extends TrashPlace, Viewer {
  readonly from: number;
  readonly limit: number;
}

/** One page of the trash, last deleted first. */
export interface TrashLevel {
  readonly rows: readonly TrashRow<DeletedFile>[];
  /** The total number of rows in this trash folder, including those on other pages. */
  readonly rowCount: number;
  /** Why rows may be missing. */
  readonly gap: "indexing" | "stale" | "too many results" | undefined;
}

/** The Pool methods that query the trash. Prefixes passed to one call must not overlap. */
export interface TrashViews {
  /** How many files the trash has below a prefix, and the bytes of their contents. */
  trashSize(
    prefix: string,
    options?: Viewer & TrashSizeQuery,
  ): Promise<{ readonly files: number; readonly bytes: number }>;
  /** One page of a folder's trash, grouped by subfolder and limited to files below `prefixes`. */
  trashLevel(prefixes: readonly string[], query: TrashLevelQuery): Promise<TrashLevel>;
  recentDeletions(
    prefixes: readonly string[],
    query: Viewer & RecentQuery,
  ): Promise<RecentPage<RecentChange>>;
  /** What takes the space below a folder, including its trash and earlier versions. */
  space(folder: string, viewer?: Viewer): Promise<FolderSpace>;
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
  readonly items: readonly BlockRow[];
  readonly next: number | null;
  /** True when the file may have a newer version. */
  readonly stale?: boolean;
}

export interface RemoveOptions extends ChangeCaller {
  readonly condition?: WriteCondition | undefined;
  /**
   * Finishes a rename. The file skips the trash, but only if the new name has all its contents, and
   * every user who could read it still can. Without `to`, the file must be the copy that a rename
   * has left.
   */
  readonly renamed?: { readonly to: string | undefined } | undefined;
  /** True for a drive or `sync`: a file that they write there within seconds is the same one. */
  readonly mayBeSave?: boolean | undefined;
  /** Removes a folder marker. It skips the trash if it is empty, and has never had content. */
  readonly isMarker?: boolean | undefined;
  /** Removes one of the pool's own records. It skips the trash. Other pools ignore this. */
  readonly isOwn?: boolean | undefined;
  /** The name that has the file now, for its timeline. This does not keep it out of the trash. */
  readonly otherName?: string | undefined;
  /** Whether the name gets a delete marker in any bucket. Its tombstone then never expires. */
  readonly isForGood?: boolean | undefined;
  /** Whether a name without a file gets a delete marker, too, if its bucket keeps versions. */
  readonly marksAbsent?: boolean;
  readonly imported?: ImportedVersion | undefined;
}

/** What a delete left behind. */
export interface Removal {
  /** The id of the delete marker, if the bucket keeps versions. */
  readonly marker?: string;
}

/** One version of a name. */
export interface VersionInfo {
  readonly name: string;
  /** `null` for the one that was written without versioning. */
  readonly versionId: string;
  readonly isLatest: boolean;
  /** In ms since the epoch. */
  readonly writtenAt: number;
  /** When the next version was written; undefined for the latest. Only lists tell it. */
  readonly replacedAt?: number | undefined;
  /** The user who stored or deleted it. */
  readonly by?: string | undefined;
  /** undefined for a delete marker. */
  readonly file: KnownFile | undefined;
}

/** A place in a list of versions. Without an id, it is after all versions of the name. */
export interface VersionCursor {
  readonly name: string;
  readonly versionId?: string | undefined;
}

export interface VersionQuery extends Omit<EntryQuery, "after">, Viewer {
  readonly after?: VersionCursor | undefined;
  /** Whether `prefix` is the whole name. */
  readonly isExact?: boolean;
}

/** Names in byte order, and the versions of each from the newest to the oldest. */
export interface VersionList {
  readonly items: readonly (
    | { readonly kind: "version"; readonly version: VersionInfo }
    | { readonly kind: "prefix"; readonly prefix: string }
  )[];
  readonly next: VersionCursor | null;
  readonly stale: boolean;
}

/** An order about one version. */
export interface VersionOrder extends ChangeCaller {
  /** Without one, the present file. */
  readonly versionId?: string | undefined;
  /** Whether a retention in governance mode yields. Only administrators may ask for it. */
  readonly bypassesGovernance?: boolean | undefined;
}

/** All methods throw as those of Pool, and `forbidden` when a lock is in the way. */
export interface KeptVersions {
  list(query: VersionQuery): Promise<VersionList>;
  /**
   * Removes a version for good, into the trash. The next one becomes the present. `allows` judges
   * it in the same step; `isAlone`: the name has no other version.
   */
  remove(
    name: string,
    order: VersionOrder & {
      /** If set, restricts the operation to versions that the named user stored or deleted. */
      readonly onlyOf?: string | undefined;
      readonly versionId: string;
      readonly allows?: (version: VersionInfo & { readonly isAlone: boolean }) => boolean;
    },
  ): Promise<VersionInfo>;
  /** Sets the fields of the lock that it has; a retention of `undefined` is removed. */
  setLock(name: string, order: VersionOrder & { readonly lock: VersionLock }): Promise<void>;
}

/** What a caller may purge (shared/files/purge_rights.ts). By default, all that is not held. */
export interface PurgeRights {
  /** Purges only versions of the deleted file that has this content. */
  readonly file?: Cid | undefined;
  readonly overridesHold?: boolean | undefined;
}

/** All methods throw SkyringError. */
export interface Pool extends IndexedReads, TrashViews {
  push(body: AsyncIterable<Uint8Array>, options: PushOptions): Promise<PushResult>;
  /** Stores blocks that come with their CIDs. adopt() can then name the files in them. */
  storeBlocks(
    blocks: GivenBlocks,
    options: Pick<PushOptions, "signal" | "replicas" | "need"> & {
      contentLength: number | undefined;
    },
  ): Promise<void>;
  /** Gives an opened or listed file a second name, with its labels, date and mode. */
  copy(source: CopySource, options: NameOptions): Promise<PushResult>;
  /**
   * Renames a file atomically, with its ID, labels, date, mode and earlier versions. With
   * `keepsCopy`, the old name keeps a copy with a new ID, until remove() with `renamed` deletes it.
   */
  rename(
    source: RenameSource,
    options: NameOptions & { readonly keepsCopy?: boolean },
  ): Promise<PushResult>;
  /** Makes a version that a name keeps, also in the trash, its present file again. */
  restore(
    name: string,
    version:
      /** `allowsClash` skips the check for names that a disk cannot hold side by side. */
      | { readonly cid: Cid; readonly allowsClash?: boolean }
      | { readonly versionId: string }
      | PastVersion,
    options?: Omit<NameOptions, "name">,
  ): Promise<PushResult>;
  /** Names content by its CID. If the name had that content before, its labels come back. */
  adopt(cid: Cid, options: NameOptions): Promise<PushResult>;
  /**
   * Throws what a write of so many bytes to a name or folder would throw for a right or a quota.
   * `freedBytes` are those of files without a version id that go for it. `needs` has the
   * actions that the caller must be allowed, by default `create`. Changes nothing.
   */
  checkWrite(
    name: string,
    write?: {
      readonly bytes?: number;
      readonly freedBytes?: number;
      readonly needs?: readonly Action[];
    },
  ): Promise<void>;
  /** Gives a name to the contents of several files in a row. No byte moves. */
  join(parts: readonly Pick<FileInfo, "cid" | "size">[], options: NameOptions): Promise<PushResult>;
  /**
   * A file by its name, or one of its kept versions. This reads no block of it. If a delete marker
   * is there, the error has its id as `data.marker`.
   */
  open(
    name: string,
    options?: ReadOptions & Viewer & { readonly versionId?: string | undefined },
  ): Promise<OpenFile>;
  /**
   * A file by its root CID, without a name. Its blocks are hashed, unless `bySums` lets the node
   * check those on its own disk by their checksums, as open() does.
   */
  openCid(cid: Cid, signal?: AbortSignal, check?: { readonly bySums?: true }): Promise<OpenFile>;
  stat(name: string, options?: StatOptions): Promise<FileInfo>;
  /** Moves a file to the trash. Its bucket stays, also if it was the last file there. */
  remove(name: string, options?: RemoveOptions): Promise<Removal>;
  /** The versions that buckets keep. */
  readonly kept: KeptVersions;
  /** Gives a file more or fewer copies, or with `need` another form. That may take long. */
  setReplicas(
    name: string,
    replicas: number | undefined,
    caller?: ChangeCaller & Pick<PushOptions, "need">,
  ): Promise<FileInfo>;
  /**
   * Changes the headers of a file; its content stays, and its date unless `mtime` is given. `edit`
   * may run several times, and refuses by returning undefined.
   */
  setHeaders(
    name: string,
    edit: HeaderEdit,
    options?: ChangeCaller & Pick<FileAttributes, "mtime"> & {
      readonly versionId?: string | undefined;
      /** True if only the locks of WebDAV change. */
      readonly isDriveLock?: boolean;
      readonly condition?: WriteCondition | undefined;
    },
  ): Promise<KnownFile>;
  list(
    options: Omit<NameQuery, "words"> & {
      /**
       * Words that the name must contain, in any case and with or without accents. Default: none.
       */
      readonly words?: readonly SearchWord[];
      /** Whether the list must include all changes that any node confirmed before the request. */
      readonly fresh?: boolean;
      /** Whether to count the copies along each file. */
      readonly pieces?: boolean;
      /** Only these names, in this order. */
      readonly names?: readonly string[];
      /** False: copies are estimated from the owners that answer, and no node is asked. */
      readonly counted?: boolean;
      /** Whether the page gets `hasChanged`. */
      readonly watches?: boolean;
    },
  ): Promise<FilePage>;
  /**
   * Looks up files by name, and returns those that exist. By default, it first fetches other nodes'
   * latest changes. `stale` means that the result may be incomplete.
   */
  find(
    names: readonly string[],
    options?: { readonly fresh: boolean },
  ): Promise<{ readonly items: readonly KnownFile[]; readonly stale: boolean }>;
  /** A file as this node's catalog has it now, mostly from memory. No other node is asked. */
  peek(name: string): Promise<KnownFile | undefined>;
  /** Lists records alone, as object stores do: no copy is counted. */
  entries(query: EntryQuery): Promise<EntryPage>;
  /** Earlier versions of a file, also of a deleted one. restore() brings them back. */
  versions(
    name: string,
    reader?: ReadOptions & {
      readonly mayRead?: MayRead | undefined;
      readonly isOwnUpload?: IsOwnUpload;
    },
  ): Promise<PastVersions>;
  /** The trash: the last deleted file first. restore() brings them back. */
  deleted(
    options: {
      readonly prefix?: string;
      readonly after?: TrashCursor | undefined;
      readonly limit: number;
      /** True: the first page asks the other nodes for their last changes, and pages are full. */
      readonly fresh?: boolean;
      readonly mayRead?: MayRead | undefined;
    },
  ): Promise<TrashPage>;
  /** Moves one page of the trash of a folder that is being renamed. @returns the next `after` */
  moveTrash(move: TrashMove, after?: string): Promise<string | null>;
  /** Moves any trash that an abandoned rename, or an earlier release, has left behind. */
  followRenames(folder: string): Promise<void>;
  /**
   * Gives up versions of a name that were replaced or deleted up to a time in ms, but `keeps`.
   * @returns "held" if a hold keeps some, "overridden" if it would have, and "foreign" if the
   * caller does not own the folder
   */
  giveUp(
    name: string,
    replacedUntil: number,
    keeps?: readonly Cid[],
    rights?: PurgeRights,
  ): Promise<"held" | "overridden" | "foreign" | void>;
  blocks(
    name: string,
    options: ReadOptions & {
      readonly after: number;
      readonly limit: number;
      readonly mayEstimate?: boolean;
    },
  ): Promise<BlockPage>;
  /**
   * One verified block from this node or from any holder. With `isSentOnce`, its buffer is reused
   * as soon as the HTTP server has sent it as a piece (blocks/buffer_pool.ts).
   */
  block(cid: Cid, signal?: AbortSignal, use?: { readonly isSentOnce?: true }): Promise<Uint8Array>;
  /**
   * Reads verified blocks of at most `bytesMax` from this node's disk, with few queries and reads.
   * It may omit any of them, and the caller then uses block() or openCid().
   */
  smallBlocks(cids: readonly Cid[], bytesMax: number): Promise<ReadonlyMap<Cid, Uint8Array>>;
}
