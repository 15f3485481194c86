// Limits the size of the block store. Leaves have a hard capacity. Metadata (database, log, inner
// blocks) may take what is free on the disk, less a margin. The disk may be full before either.
//
// Invariants: held bytes and claimed bytes together never exceed the capacity. "Full" begins with a
// refusal and ends below 90 %, so that the state does not change all the time. A full disk frees
// the reserve. The store accepts blocks again only after the reserve was restored.

import { reserveRetryMs } from "../../../../shared/base/disk_limits.ts";
import { fullEndsBelow } from "../../../../shared/base/limits.ts";
import type { BlockKind, PutOutcome, StoreUse } from "../../../../shared/blocks/block_store.ts";
import { innerBlocksLimit, metadataLimit } from "../../../../shared/blocks/metadata_limit.ts";
import type { BufferedIndex } from "./buffered_index.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { DiskReserve } from "../../../platform/disk/disk_space.ts";

export interface SpaceOptions {
  /** Opened with `blockMigrations`. Its owner stops it after this store. */
  readonly database: Database;
  readonly index: Pick<BufferedIndex, "totals">;
  readonly reserve: DiskReserve;
  /** The hard limit for the bytes of leaves. */
  readonly capacityBytes: number;
  /** For database, log and inner blocks. Default: metadataLimit(). */
  readonly metadataBytesMax?: number;
  /** Bytes that are free on the disk. */
  readonly freeBytes: () => number;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

const freeSpaceEveryMs = 5_000;

export type Refusal = Extract<PutOutcome, { ok: false }>;

export interface BlockSpace {
  /** Claims space for a block, or returns the reason why not. Every claim needs a release(). */
  claim(kind: BlockKind, bytes: number): Refusal | undefined;
  /** Ends a claim: the totals now include the block, or it was not stored. */
  release(kind: BlockKind, bytes: number): void;
  use(): StoreUse;
  resize(capacityBytes: number): void;
  /** Whether the disk was full at the last attempt. */
  isDiskFull(): boolean;
  /** Notes that the disk is full, and frees the reserve. Never throws. */
  noteDiskFull(): Promise<Refusal>;
  /** Tries to restore the reserve after space was freed, or some time after the last attempt. */
  recover(freed: boolean): Promise<void>;
}

/** Creates the limits for an open database. @throws never */
export function createBlockSpace(options: SpaceOptions): BlockSpace {
  const { reserve, now } = options;
  const claimed: Record<BlockKind, number> = { leaf: 0, inner: 0 };
  let capacityBytes = options.capacityBytes;
  let full = false;
  let diskFull = !reserve.held();
  let triedAt = now();

  const held = () => heldOf(options);
  const possibleBytes = possibleMetadata(options);
  const limitBy = (rule: typeof metadataLimit) =>
    options.metadataBytesMax ?? rule({ capacityBytes, possibleBytes: possibleBytes() });
  const isFull = (leafBytes: number) => {
    if (leafBytes > capacityBytes) full = true;
    else if (leafBytes < fullEndsBelow * capacityBytes) full = false;
    return full || diskFull;
  };

  const claim = (kind: BlockKind, bytes: number): Refusal | undefined => {
    // Accept an empty block even if the node is full. Internal records use such blocks, and
    // deleting files or revoking access must still be able to write those records.
    if (bytes === 0) return undefined;
    const used = held()[kind] + claimed[kind];
    const limit = kind === "leaf" ? capacityBytes : limitBy(innerBlocksLimit);
    const freeBytes = Math.max(0, limit - used);
    if (diskFull) return { ok: false, code: "full", freeBytes: 0 };
    if (kind === "leaf" && (isFull(used) || bytes > freeBytes)) {
      full = true;
      return { ok: false, code: "full", freeBytes };
    }
    if (bytes > freeBytes) return { ok: false, code: "metadata_full", freeBytes };
    claimed[kind] += bytes;
    return undefined;
  };

  const recover = async (freed: boolean) => {
    if (!diskFull || (!freed && Math.abs(now() - triedAt) < reserveRetryMs)) return;
    triedAt = now();
    if (await reserve.restore()) diskFull = false;
  };

  return {
    claim,
    release: (kind, bytes) => {
      claimed[kind] -= bytes;
    },
    use: () => {
      const { blocks, leaf, inner } = held();
      return {
        blocks,
        blockBytes: leaf,
        capacityBytes,
        metadataBytes: inner,
        metadataBytesMax: limitBy(metadataLimit),
        full: isFull(leaf),
      };
    },
    resize: (bytes) => {
      capacityBytes = bytes;
    },
    isDiskFull: () => diskFull,
    noteDiskFull: async () => {
      diskFull = true;
      triedAt = now();
      await reserve.release();
      return { ok: false, code: "full", freeBytes: 0 };
    },
    recover,
  };
}

/** The metadata and the free space together. Each request asks, so the disk is asked seldom. */
function possibleMetadata(options: SpaceOptions): () => number {
  let last = { at: -Infinity, bytes: 0 };
  return () => {
    const at = options.now();
    if (Math.abs(at - last.at) < freeSpaceEveryMs) return last.bytes;
    last = { at, bytes: last.bytes };
    try {
      last.bytes = heldOf(options).inner + options.freeBytes();
    } catch {
      // The last figure stays. A disk that is gone is reported by the next write.
    }
    return last.bytes;
  };
}

/** Bytes held by kind; the database without its small leaves counts as metadata. */
function heldOf({ database, index }: SpaceOptions): Record<BlockKind | "blocks", number> {
  const totals = index.totals();
  const { database: databaseBytes, wal } = database.sizeBytes();
  const innerInFiles = totals.innerBytes - (totals.smallBytes - totals.smallLeafBytes);
  return {
    blocks: totals.blocks,
    leaf: totals.leafBytes,
    inner: Math.max(0, databaseBytes - totals.smallLeafBytes) + wal + innerInFiles,
  };
}
