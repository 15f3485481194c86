// The block store of a node. Blocks lie in large files, called segments, and rows in SQLite say
// where. This file looks up rows, claims space, and runs one operation at a time per block. The
// writer makes blocks durable, and compaction returns space to the disk.
//
//   put:    claim -> record durable -> ok -> row          remove: row gone, durable -> space later
//
// Invariant: the store holds a block if and only if the index has its row, and the bytes are
// durable before that. After a crash, the next start finds blocks without a row
// (block_recovery.ts).

import { Buffer } from "node:buffer";
import { assert } from "../../../../shared/base/assert.ts";
import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  putsWaitingBytesMax,
  putsWaitingMax,
  segmentBytesMax,
  segmentWasteShareFull,
  syncGroupBytesMax,
} from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import type {
  NewBlock,
  PutOutcome,
  VerifiableStore,
} from "../../../../shared/blocks/block_store.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import type { BlockPart } from "../../../../shared/peer/block_message.ts";
import { pointOfShard } from "../shards/shard_format.ts";
import { emptiestSegment, loadWaste, sumWaste } from "./segment_rows.ts";
import {
  deleteBlock,
  hasFutureLease,
  listBlocksByPlace,
  putScrubState,
  readScrubState,
  resetLease,
  touchBlocks,
  verifyBlocks,
} from "./block_index.ts";
import { createBlockPaths, keepForInspection, listQuarantined } from "./block_paths.ts";
import { BlockReader, type ReaderOptions } from "./block_reader.ts";
import { recoverBlocks } from "./block_recovery.ts";
import { BlockSpace, type SpaceOptions } from "./block_space.ts";
import { type LeafRange, makeSums } from "./block_sums.ts";
import { BufferedIndex } from "./buffered_index.ts";
import { compact, type CompactionParts, type ReadChecked } from "./compaction.ts";
import { CacheStreak } from "../../../platform/disk/cache_streak.ts";
import type { Statement } from "../../../platform/disk/database.ts";
import { freeBytes, openDiskReserve, reservePath } from "../../../platform/disk/disk_space.ts";
import { createKeyedTurns } from "../../../platform/work/keyed_turns.ts";
import { dropMissingBlocks } from "./missing_segments.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { matches } from "./verified_store.ts";
import {
  getBytes,
  getSmall,
  getSummed,
  noteHashed,
  readInPlace,
  readPart,
  verifyInPlace,
} from "./block_reads.ts";

export interface BlockFilesOptions
  extends Omit<SpaceOptions, "reserve" | "index" | "freeBytes">, Pick<ReaderOptions, "allocate"> {
  /** The folder of the blocks. It is created when missing. */
  readonly root: string;
  /** The size at which a segment is full. */
  readonly segmentBytes?: number;
  /** Takes back a buffer from `allocate`. */
  readonly release?: ((bytes: Uint8Array) => void) | undefined;
  /** Gets the progress of a long rebuild of the index, before the store opens. */
  readonly onRebuilding?: (progress: string) => void;
  /** Called once, when a write or sync has failed: the node must stop. */
  readonly onFailed?: (error: SkyringError) => void;
}

/** What the file store offers in addition to the port. */
export interface BlockFiles extends VerifiableStore {
  /** The blocks of which a damaged copy is kept. @throws disk errors */
  listQuarantined(): readonly Cid[];
  /** Unchecked bytes of a block; undefined when they cannot be read. @throws as get() */
  getPart(part: BlockPart): Promise<Uint8Array | undefined>;
  /**
   * A leaf or a range of it, checked by its checksums. Undefined when that fails for any reason:
   * the caller then reads and hashes the whole block. @throws {SkyringError} busy, disk_failed
   */
  getSummed(leaf: LeafRange | Pick<LeafRange, "cid">): Promise<Uint8Array | undefined>;
  /**
   * Reads and hashes those of the blocks that have at most `bytesMax`. It omits any that are absent
   * or damaged: get() then finds the reason. The results may share their buffers.
   * @throws {SkyringError} busy, disk_failed
   */
  getSmall(cids: readonly Cid[], bytesMax: number): Promise<Map<Cid, Uint8Array>>;
  /**
   * Call this when the disk is full for other rows. Frees the reserve and refuses blocks meanwhile.
   */
  noteDiskFull(): Promise<void>;
  /** Whether the file system had no space at the last attempt, whatever the capacity says. */
  isDiskFull(): boolean;
  /** Whether the disk will soon be full unless compaction reclaims space. */
  needsSpace(): boolean;
  /** About how many bytes compaction can reclaim. The figure may be as old as the last call. */
  reclaimableBytes(): number;
  /** Drops the memory that is kept for later reads and writes. */
  dropBuffers(): void;
  /** How many blocks the index had at this start, and the segments had not. */
  readonly missingAtStart: number;
  /**
   * Does one bounded step of compaction, which returns the space of removed blocks.
   * @returns bytes moved, or undefined when there is nothing to do
   * @throws {SkyringError} disk_failed, busy, stopped; disk errors as they are
   */
  compact(read: ReadChecked): Promise<number | undefined>;
}

interface Parts extends CompactionParts, Pick<BlockFilesOptions, "release"> {
  puts: number;
  putBytes: number;
  failed: SkyringError | undefined;
  stopping: boolean;
}

/**
 * Opens the store, and adds rows for blocks that a crash left without one.
 * @throws {SkyringError} corrupt, disk_failed; other disk errors as they are
 */
export async function openBlockFiles(options: BlockFilesOptions): Promise<BlockFiles> {
  const { database, now, segmentBytes = segmentBytesMax } = options;
  const paths = createBlockPaths(options.root);
  const end = await recoverBlocks({ database, paths, now }, options.onRebuilding);
  const missingAtStart = await dropMissingBlocks({ database, paths });
  const reserve = await openDiskReserve(reservePath(options.root));
  const onFailed = (error: SkyringError) => {
    parts.failed ??= error;
    options.onFailed?.(error);
  };
  const { syncs } = database;
  const streak = new CacheStreak({ isStalled: syncs.isStalled });
  const reader = new BlockReader({ streak, allocate: options.allocate });
  const onCached = reader.noteCached.bind(reader);
  const index = new BufferedIndex({
    database,
    commit: (statements, synced) => commit(parts, statements, synced),
    onError: (error) => {
      if (parts.failed === undefined && hasCode(error, "disk_failed", "corrupt")) onFailed(error);
    },
  });
  const parts: Parts = {
    database,
    index,
    paths,
    space: new BlockSpace({
      ...options,
      reserve,
      index,
      freeBytes: () => freeBytes(options.root),
    }),
    writer: new SegmentWriter({ ...end, paths, index, segmentBytes, syncs, onFailed, onCached }),
    reader,
    release: options.release,
    turns: createKeyedTurns<Cid>(),
    segmentBytes,
    emptiestSegment: index.memoize(() => emptiestSegment(database)),
    now,
    puts: 0,
    putBytes: 0,
    failed: undefined,
    stopping: false,
  };
  return { ...storeOf(parts), missingAtStart };
}

function storeOf(parts: Parts): Omit<BlockFiles, "missingAtStart"> {
  const { index, now } = parts;
  return {
    put: (cid, bytes, kind) => put(parts, { cid, bytes, kind }),
    get: (cid, how) => getBytes(parts, cid, how),
    getPart: async (part) => await readPart(parts, await index.load(part.cid), part),
    getSummed: (leaf) => getSummed(parts, leaf),
    getSmall: (cids, bytesMax) => getSmall(parts, cids, bytesMax),
    noteHashed: (cid, bytes) => noteHashed(parts, cid, bytes),
    wantsMorePuts: () => parts.database.syncs.areCostly && parts.putBytes < syncGroupBytesMax,
    preload: parts.database.preload,
    has: (cid) => index.has(cid),
    sizeOf: (cid) => index.find(cid)?.bytes,
    positionOf: (cid) => Number(index.find(cid)?.place ?? 0),
    pointOf: (cid) => index.find(cid)?.point,
    remove: (cid) => remove(parts, cid),
    removeUntouched: (cid, touchedBefore) => remove(parts, cid, touchedBefore),
    quarantine: (cid) => quarantine(parts, cid),
    listQuarantined: () => listQuarantined(parts.paths),
    touch: async (cids) => {
      if (cids.length === 0) return;
      throwIfOver(parts);
      await index.redate(cids, [touchBlocks(cids, now())]);
    },
    markVerified: async (cids) => {
      if (cids.length > 0) await changeRows(parts, cids, [verifyBlocks(cids, now())]);
    },
    list: (after, limit) => index.list(after, limit),
    listByPlace: (after, limit) => listBlocksByPlace(parts.database, { after, limit }),
    readInPlace: (block) => readInPlace(parts, block).catch(() => undefined),
    verifyInPlace: (block) => verifyInPlace(parts, block).catch(() => undefined),
    scrubState: () => readScrubState(parts.database),
    saveScrubState: (state) => parts.database.write([putScrubState(state)], { synced: false }),
    noteDiskFull: async () => void await parts.space.noteDiskFull(),
    isDiskFull: () => parts.space.isDiskFull(),
    needsSpace: () => parts.space.pressure(parts.segmentBytes) === "urgent",
    reclaimableBytes: watchWaste(parts),
    compact: async (read) => {
      throwIfOver(parts);
      // Nobody sends blocks to a full node, so no put would notice that there is space again.
      await parts.space.recover(false);
      return await compact(parts, read);
    },
    dropBuffers: () => [parts.reader, parts.writer].forEach((part) => part.dropBuffers()),
    use: () => parts.space.use(),
    resize: (capacityBytes) => void (parts.space.capacityBytes = capacityBytes),
    stop: async () => {
      parts.stopping = true;
      await parts.turns.idle();
      await index.stop();
      parts.writer.close();
      parts.reader.close();
    },
  };
}

/** The capacity is polled on the main thread, which must not wait for this query. */
function watchWaste({ database, index, segmentBytes }: Parts): () => number {
  const bytesMin = segmentWasteShareFull * segmentBytes;
  let bytes = sumWaste(database, bytesMin);
  const load = index.memoize(() => loadWaste(database, bytesMin));
  const refresh = async () => bytes = await load();
  return () => {
    refresh().catch(() => undefined); // the next read or write reports a failed database
    return bytes;
  };
}

async function put(parts: Parts, block: NewBlock): Promise<PutOutcome> {
  assert(block.bytes.length <= blockBytesMax, "a block is larger than the limit");
  throwIfOver(parts);
  const size = block.bytes.length;
  if (parts.puts >= putsWaitingMax || parts.putBytes + size > putsWaitingBytesMax) {
    throw new SkyringError("busy", "Cannot store block: too many writes are queued", {
      data: { puts: parts.puts, bytes: parts.putBytes, bytesMax: putsWaitingBytesMax },
      retriable: true,
    });
  }
  parts.puts++;
  parts.putBytes += size;
  try {
    return await parts.turns.run(block.cid, () => putInTurn(parts, block));
  } finally {
    parts.puts--;
    parts.putBytes -= size;
  }
}

async function putInTurn(parts: Parts, block: NewBlock): Promise<PutOutcome> {
  const { cid } = block;
  const sums = makeSums(cid, block.bytes);
  let replaces = false;
  if (await parts.index.load(cid) !== undefined) {
    // The stored bytes may have gone bad, and the caller counts a copy after this answer.
    const held = await undefinedIf("corrupt", getBytes(parts, cid, { fromDisk: true }));
    if (held !== undefined && Buffer.compare(held, block.bytes) === 0) {
      const at = parts.now();
      await changeRows(parts, [cid], [touchBlocks([cid], at), verifyBlocks([cid], at)]);
      return { ok: true, fresh: false };
    }
    // A shard at another point still helps to read its leaf, so it stays until it is replaced.
    replaces = held !== undefined && isShardId(cid) && matches(cid, held) &&
      pointOfShard(held) !== pointOfShard(block.bytes);
    if (!replaces) await putAway(parts, cid, held);
  }
  if (parts.index.isBehind) await undefinedIf("metadata_full", parts.index.enter());
  await parts.space.recover(false);
  const size = block.bytes.length;
  const refusal = parts.space.claim(block.kind, size);
  if (refusal !== undefined) return refusal;
  try {
    const stored = await parts.writer.write({ ...block, at: parts.now(), moved: replaces, sums });
    if (replaces) await undefinedIf("metadata_full", parts.index.enter());
    return stored ? { ok: true, fresh: true } : await parts.space.noteDiskFull();
  } finally {
    parts.space.release(block.kind, size);
  }
}

async function changeRows(parts: Parts, ...change: Parameters<BufferedIndex["change"]>) {
  throwIfOver(parts);
  await parts.index.change(...change);
}

/** When the disk is full, this frees the reserve and tries once more. */
async function commit(parts: Parts, statements: readonly Statement[], synced: boolean) {
  try {
    await parts.database.write(statements, { synced });
  } catch (thrown) {
    if (!hasCode(thrown, "metadata_full")) throw thrown;
    await parts.space.noteDiskFull();
    await parts.database.write(statements, { synced });
  }
}

function throwIfOver(parts: Parts): void {
  if (parts.failed !== undefined) throw parts.failed;
  if (parts.stopping) {
    throw new SkyringError("stopped", "Cannot access blocks: the node is stopping");
  }
}

function remove(parts: Parts, cid: Cid, touchedBefore?: number): Promise<boolean> {
  return parts.turns.run(cid, async () => {
    if (await parts.index.load(cid) === undefined) return false;
    await changeRows(parts, [cid], [deleteBlock(cid, touchedBefore)]);
    if (parts.index.find(cid) === undefined) return true;
    // Without this, a clock that was a year ahead would keep the block for a year.
    if (hasFutureLease(parts.database, { cid, now: parts.now() })) {
      await changeRows(parts, [cid], [resetLease(cid, parts.now())]);
    }
    return false;
  });
}

/** Checks the bytes again, so that a late call does not remove a good new copy. */
function quarantine(parts: Parts, cid: Cid): Promise<void> {
  return parts.turns.run(cid, async () => {
    if (parts.index.find(cid) === undefined) return;
    const held = await undefinedIf("corrupt", getBytes(parts, cid, { fromDisk: true }));
    if (held === undefined || !matches(cid, held)) await putAway(parts, cid, held);
  });
}

/** The row goes first: a bad copy must not count as held because its bytes cannot be kept. */
async function putAway(parts: Parts, cid: Cid, bytes: Uint8Array | undefined): Promise<void> {
  await changeRows(parts, [cid], [deleteBlock(cid)]);
  if (bytes !== undefined) await keepForInspection(parts.paths, { cid, bytes });
}
