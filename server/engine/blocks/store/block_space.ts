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
import { type SpacePressure, spacePressure } from "../../../../shared/blocks/space_pressure.ts";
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

/** The space accounting of one block store. */
export class BlockSpace {
  /** The hard limit for the bytes of leaves. */
  capacityBytes: number;
  readonly #options: SpaceOptions;
  readonly #claimed: Record<BlockKind, number> = { leaf: 0, inner: 0 };
  readonly #disk = { at: -Infinity, freeBytes: Infinity, possibleBytes: 0 };
  #full = false;
  #diskFull: boolean;
  #triedAt: number;

  constructor(options: SpaceOptions) {
    this.#options = options;
    this.capacityBytes = options.capacityBytes;
    this.#diskFull = !options.reserve.held();
    this.#triedAt = options.now();
  }

  /** Claims space for a block, or returns the reason why not. Every claim needs a release(). */
  claim(kind: BlockKind, bytes: number): Refusal | undefined {
    // Accept an empty block even if the node is full. Internal records use such blocks, and
    // deleting files or revoking access must still be able to write those records.
    if (bytes === 0) return undefined;
    const used = heldOf(this.#options)[kind] + this.#claimed[kind];
    const limit = kind === "leaf" ? this.capacityBytes : this.#limitBy(innerBlocksLimit);
    const freeBytes = Math.max(0, limit - used);
    if (this.#diskFull) return { ok: false, code: "full", freeBytes: 0 };
    if (kind === "leaf" && (this.#isFull(used) || bytes > freeBytes)) {
      this.#full = true;
      return { ok: false, code: "full", freeBytes };
    }
    if (bytes > freeBytes) return { ok: false, code: "metadata_full", freeBytes };
    this.#claimed[kind] += bytes;
    return undefined;
  }

  /** Ends a claim: the totals now include the block, or it was not stored. */
  release(kind: BlockKind, bytes: number): void {
    this.#claimed[kind] -= bytes;
  }

  use(): StoreUse {
    const { blocks, leaf, inner } = heldOf(this.#options);
    return {
      blocks,
      blockBytes: leaf,
      capacityBytes: this.capacityBytes,
      metadataBytes: inner,
      metadataBytesMax: this.#limitBy(metadataLimit),
      full: this.#isFull(leaf),
    };
  }

  /** Whether the disk was full at the last attempt. */
  isDiskFull(): boolean {
    return this.#diskFull;
  }

  /** How urgently compaction must reclaim space. */
  pressure(segmentBytes: number): SpacePressure {
    if (this.#diskFull) return "urgent";
    return spacePressure({
      freeBytes: this.#diskSpace().freeBytes,
      heldBytes: this.#options.index.totals().leafBytes,
      capacityBytes: this.capacityBytes,
      segmentBytes,
    });
  }

  /** Notes that the disk is full, and frees the reserve. Never throws. */
  async noteDiskFull(): Promise<Refusal> {
    this.#diskFull = true;
    this.#triedAt = this.#options.now();
    await this.#options.reserve.release();
    return { ok: false, code: "full", freeBytes: 0 };
  }

  /** Tries to restore the reserve after space was freed, or some time after the last attempt. */
  async recover(freed: boolean): Promise<void> {
    const { reserve, now } = this.#options;
    if (!this.#diskFull || (!freed && Math.abs(now() - this.#triedAt) < reserveRetryMs)) return;
    this.#triedAt = now();
    if (await reserve.restore()) this.#diskFull = false;
  }

  #isFull(leafBytes: number): boolean {
    if (leafBytes > this.capacityBytes) this.#full = true;
    else if (leafBytes < fullEndsBelow * this.capacityBytes) this.#full = false;
    return this.#full || this.#diskFull;
  }

  #limitBy(rule: typeof metadataLimit): number {
    return this.#options.metadataBytesMax ??
      rule({ capacityBytes: this.capacityBytes, possibleBytes: this.#diskSpace().possibleBytes });
  }

  /** The free space, alone and with the metadata. It is cached, because every request needs it. */
  #diskSpace(): { readonly freeBytes: number; readonly possibleBytes: number } {
    const last = this.#disk;
    const at = this.#options.now();
    if (Math.abs(at - last.at) < freeSpaceEveryMs) return last;
    last.at = at;
    try {
      last.freeBytes = this.#options.freeBytes();
      last.possibleBytes = heldOf(this.#options).inner + last.freeBytes;
    } catch {
      // The last figure stays. A disk that is gone is reported by the next write.
    }
    return last;
  }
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
