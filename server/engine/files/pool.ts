// The interface of the pool for all APIs: store and read files by name or by CID. There is one
// implementation (pool_service.ts); HTTP and the line protocol add no logic.

import type { Action } from "../../../shared/access/people/rights.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { GivenBlocks } from "../blocks/store_blocks.ts";
import type { FileAttributes } from "../../../shared/files/file_attributes.ts";
import type { MayRead } from "../../../shared/files/lineage.ts";
import type { NameQuery } from "../names/name_search.ts";
import type { IndexedReads } from "./indexed_reads.ts";
import type { SearchWord } from "../../../shared/names/search_words.ts";
import type { IsOwnUpload } from "../../../shared/files/upload_fates.ts";
import type {
  BlockPage,
  EntryPage,
  EntryQuery,
  FileInfo,
  FilePage,
  KnownFile,
  OpenFile,
  ReadOptions,
  StatOptions,
  Viewer,
} from "./read_results.ts";
import type {
  ChangeCaller,
  CopySource,
  HeaderEdit,
  NameOptions,
  PushOptions,
  PushResult,
  Removal,
  RemoveOptions,
  RenameSource,
  WriteCondition,
} from "./write_options.ts";
import type {
  KeptVersions,
  PastVersion,
  PastVersions,
  PurgeRights,
  TrashCursor,
  TrashMove,
  TrashPage,
  TrashViews,
} from "./version_queries.ts";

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
   * as soon as the HTTP server has sent it as a piece (blocks/buffer_pool.ts). `bySums` is as in
   * openCid().
   */
  block(
    cid: Cid,
    signal?: AbortSignal,
    use?: { readonly isSentOnce?: true; readonly bySums?: true },
  ): Promise<Uint8Array>;
  /**
   * Reads verified blocks of at most `bytesMax` from this node's disk, with few queries and reads.
   * It may omit any of them, and the caller then uses block() or openCid().
   */
  smallBlocks(cids: readonly Cid[], bytesMax: number): Promise<ReadonlyMap<Cid, Uint8Array>>;
}
