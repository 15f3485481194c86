// The port through which a node reads and writes blocks. Implementations are block files with
// SQLite, memory (in tests), and wrappers around them. A tab's store (web/tab/tab_store.ts) has
// only the part for serving. All pass tests/contract/block_store_contract.ts.
//
// Invariants: the bytes under a CID match it, since the caller has hashed them. Once put()
// resolves, the block is durable. get() returns exactly the bytes that were put.

import type { Cid } from "../base/ids.ts";

/** `full`: the store refused the block and changed nothing. */
export type PutOutcome =
  | { readonly ok: true; readonly fresh: boolean }
  | { readonly ok: false; readonly code: "full" | "metadata_full"; readonly freeBytes: number };

/** A block on its way into a store. */
export interface NewBlock {
  readonly cid: Cid;
  readonly bytes: Uint8Array;
  readonly kind: BlockKind;
}

/** Bytes and blocks held, and their limits. Block bytes and metadata are counted apart. */
export interface StoreUse {
  readonly blocks: number;
  readonly blockBytes: number;
  readonly capacityBytes: number;
  readonly metadataBytes: number;
  readonly metadataBytesMax: number;
  /** Becomes true when a put is refused, and false when less than 90 % is used. */
  readonly full: boolean;
}

export interface ReadOptions {
  readonly fromDisk?: boolean;
}

export interface BlockStore {
  /**
   * Stores a block and resolves once it is durable. The caller has checked the bytes against `cid`,
   * and must not change them before that. `kind` "inner" counts as metadata, "leaf" as block bytes.
   * If the store has the block, it renews its lease, even when full, and replaces wrong bytes.
   * A shard replaces one of the same id at another point.
   * @throws {SkyringError} disk_failed: the node must stop; busy: too many puts wait; stopped
   */
  put(cid: Cid, bytes: Uint8Array, kind: BlockKind): Promise<PutOutcome>;
  /**
   * The bytes, or undefined when not held. They are not hashed again: verified_store.ts does that.
   * `fromDisk` bypasses the page cache, which may still have data that the disk has lost.
   * @throws {SkyringError} corrupt: this block cannot be read; busy; disk_failed
   */
  get(cid: Cid, options?: ReadOptions): Promise<Uint8Array | undefined>;
  /** Says that get() gave these bytes and they match the CID. The store may keep checksums. */
  noteHashed?(cid: Cid, bytes: Uint8Array): void;
  /** Whether writers should send more blocks without waiting, so that one fsync covers them all. */
  wantsMorePuts?(): boolean;
  /**
   * Loads into the cache the data that `read(item)` looks up in this store, for each item. The same
   * synchronous lookups then do not block on the disk. `read` may be called any number of times.
   * @returns a promise for the end of loading, or undefined if there is nothing to wait for
   */
  preload?<Item>(
    items: Iterable<Item>,
    read: (item: Item) => unknown,
  ): Promise<unknown> | undefined;
  /** Whether the block is held and durable. This only reads an index. */
  has(cid: Cid): boolean;
  /** Size in bytes, or undefined when not held. */
  sizeOf(cid: Cid): number | undefined;
  /** A number that sorts held blocks in the order of the disk. */
  positionOf?(cid: Cid): number;
  /** The point of a shard. Undefined for a whole block, and when not held. */
  pointOf(cid: Cid): number | undefined;
  /** Removes a block, durably. @returns false when it was not held */
  remove(cid: Cid): Promise<boolean>;
  /** Puts a block aside for inspection if it does not match its CID. */
  quarantine(cid: Cid): Promise<void>;
  /** Renews the lease of blocks that a push put or asked for, so that the collector keeps them. */
  touch(cids: readonly Cid[]): Promise<void>;
  /** Held blocks in the order of their CID texts after `after`, at most `limit`. */
  list(after: Cid | undefined, limit: number): readonly HeldBlock[];
  use(): StoreUse;
  /** New hard limit for block bytes. If more are used, the store is full. */
  resize(capacityBytes: number): void;
  stop(): Promise<void>;
}

export type BlockKind = "leaf" | "inner";

export interface HeldBlock {
  readonly cid: Cid;
  readonly bytes: number;
  readonly kind: BlockKind;
  /** Only a shard has one. */
  readonly point?: number;
  /** Milliseconds since the epoch: last put, or last asked for by a push. */
  readonly touchedAt: number;
  /** Milliseconds since the epoch: last put, move or markVerified(). Scrubs do not set it. */
  readonly verifiedAt: number;
}

/** A held block, with a text that only its store understands. */
export interface BlockAtPlace {
  readonly cid: Cid;
  readonly place: string;
}

/** How far the scrubber is. Times are in milliseconds since the epoch. */
export interface ScrubState {
  /** When the latest pass began, and when the latest complete one ended. */
  readonly beganAt: number;
  readonly endedAt: number;
  /** How many blocks the latest pass covers, and how many of them it has yet to read. */
  readonly blocks: number;
  readonly blocksLeft: number;
  /** The place of the last block that it has read. */
  readonly after: string | null;
}

/** A store whose blocks can be scrubbed and collected. */
export interface VerifiableStore extends BlockStore {
  /**
   * Held blocks in the order of the disk, after the `place` of one. A new or moved block comes
   * after all others, and is listed a moment after its put.
   */
  listByPlace(after: string | undefined, limit: number): readonly BlockAtPlace[];
  /**
   * Verifies a listed block on disk without looking it up in the index.
   * @returns its size; undefined if that fails for any reason, and get() must decide
   */
  verifyInPlace?(block: BlockAtPlace): Promise<number | undefined>;
  /** Like verifyInPlace(), but returns the verified bytes. */
  readInPlace?(block: BlockAtPlace): Promise<Uint8Array | undefined>;
  /** The last saved state. The store discards it when it recovers blocks of unknown age. */
  scrubState(): ScrubState | undefined;
  /** A power failure may undo this. */
  saveScrubState(state: ScrubState): Promise<void>;
  /** Notes that these blocks were read back now and matched. Durable once resolved. */
  markVerified(cids: readonly Cid[]): Promise<void>;
  /**
   * Removes a block whose lease was last renewed before `touchedBefore` (ms since the epoch). A
   * renewal that resolved before this call always saves the block.
   * @returns false when it was not held or its lease is newer. Durable once resolved.
   */
  removeUntouched(cid: Cid, touchedBefore: number): Promise<boolean>;
}
