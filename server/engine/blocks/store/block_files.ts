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
import { hasCode, messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  putsWaitingBytesMax,
  putsWaitingMax,
  segmentBytesMax,
  segmentWasteShareFull,
  syncGroupBytesMax,
} from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax, KiB } from "../../../../shared/base/limits.ts";
import { spansOf } from "../../../../shared/base/spans.ts";
import type {
  BlockAtPlace,
  NewBlock,
  PutOutcome,
  ReadOptions,
  VerifiableStore,
} from "../../../../shared/blocks/block_store.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import type { BlockPart } from "../../../../shared/peer/block_message.ts";
import { pointOfShard } from "../shards/shard_format.ts";
import {
  type BlockRow,
  deleteBlock,
  emptiestSegment,
  hasFutureLease,
  hasSumsAt,
  listBlocksByPlace,
  loadWaste,
  placeOfListed,
  putScrubState,
  putSums,
  putSumsAt,
  readScrubState,
  resetLease,
  sumWaste,
  touchBlocks,
  verifyBlocks,
} from "./block_index.ts";
import { createBlockPaths, keepForInspection, listQuarantined } from "./block_paths.ts";
import { BlockReader, type ReaderOptions } from "./block_reader.ts";
import { recoverBlocks } from "./block_recovery.ts";
import { BlockSpace, type SpaceOptions } from "./block_space.ts";
import {
  type LeafRange,
  makeSums,
  matchesSums,
  needsSums,
  piecesAround,
  stepOfSums,
} from "./block_sums.ts";
import { BufferedIndex } from "./buffered_index.ts";
import { compact, type CompactionParts, type ReadChecked } from "./compaction.ts";
import { CacheStreak } from "../../../platform/disk/cache_streak.ts";
import type { Statement } from "../../../platform/disk/database.ts";
import { isOutOfHandles, isUnreadable } from "../../../platform/disk/disk_errors.ts";
import { explainDiskError } from "../../../platform/disk/disk_failure.ts";
import { freeBytes, openDiskReserve, reservePath } from "../../../platform/disk/disk_space.ts";
import { createKeyedTurns } from "../../../platform/work/keyed_turns.ts";
import { readSmallBlock } from "./loose_blocks.ts";
import { dropMissingBlocks } from "./missing_segments.ts";
import { offsetOf, parseHeader, recordHeaderBytes, segmentOf } from "./segment_format.ts";
import { SegmentWriter } from "./segment_writer.ts";
import { matches } from "./verified_store.ts";

/** Blocks that are read together share a buffer, so the unused bytes between them are limited. */
const smallSpans = { gapBytesMax: 8 * KiB, bytesMax: 512 * KiB };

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

async function getBytes(
  parts: Parts,
  cid: Cid,
  how?: ReadOptions,
): Promise<Uint8Array | undefined> {
  let row = await parts.index.load(cid);
  while (row !== undefined) {
    const bytes = await readRow(parts, cid, { ...row, ...how });
    if (bytes !== undefined) return bytes;
    // The block was moved, removed or lost during the read. Its present row tells which.
    const again = parts.index.find(cid);
    if (again?.place === row.place) {
      // Somebody removed or cut this file, so blocks that are appended to it would be lost, too.
      if (segmentOf(row.place) === parts.writer.end.segment) parts.writer.leaveSegment();
      throw await missing(parts, cid);
    }
    row = again;
  }
  return undefined;
}

async function getSummed(
  parts: Parts,
  leaf: Parameters<BlockFiles["getSummed"]>[0],
): Promise<Uint8Array | undefined> {
  const { cid } = leaf;
  const row = await parts.database.whenCached(() => parts.index.findSummed(cid));
  if (row === undefined) return undefined;
  const { sums, bytes: size } = row;
  const range = "size" in leaf ? leaf : { size, from: 0, to: size };
  if (range.size !== size) return undefined;
  const { from, to } = piecesAround(range, stepOfSums(sums, size));
  const pieces = await undefinedIf("corrupt", readPart(parts, row, { cid, from, to }));
  if (pieces === undefined || !matchesSums(pieces, { sums, size, from })) return undefined;
  return pieces.subarray(range.from - from, range.to - from);
}

async function getSmall(
  parts: Parts,
  cids: readonly Cid[],
  bytesMax: number,
): Promise<Map<Cid, Uint8Array>> {
  const placed = await parts.index.loadPlaces([...new Set(cids)]);
  // Only in a segment is a place an offset.
  const small = placed.filter(({ bytes, place }) => bytes <= bytesMax && segmentOf(place) > 0);
  const found = new Map<Cid, Uint8Array>();
  const extents = small.map(({ cid, bytes, place }) => (
    { cid, place, file: segmentOf(place), offset: offsetOf(place), length: bytes }
  ));
  await Promise.all(
    spansOf(extents, smallSpans).map(async ({ start, end, members }) => {
      const [{ cid, place }] = members;
      const span = await undefinedIf("corrupt", readRow(parts, cid, { place, bytes: end - start }));
      for (const { cid, offset, length } of members) {
        const bytes = span?.subarray(offset - start, offset - start + length);
        if (bytes !== undefined && matches(cid, bytes)) found.set(cid, bytes);
      }
    }),
  );
  return found;
}

/** Takes the block's size from its record's header, which is on the disk just before it. */
async function readInPlace(parts: Parts, block: BlockAtPlace): Promise<Uint8Array | undefined> {
  const { paths, reader } = parts;
  const place = placeOfListed(block);
  if (segmentOf(place) < 1) return undefined;
  const path = paths.segment(segmentOf(place));
  const start = await reader.read(
    { path, offset: offsetOf(place), bytes: recordHeaderBytes },
    true,
  );
  const size = start && parseHeader(start)?.bytes;
  if (size === undefined) return undefined;
  const bytes = await readRow(parts, block.cid, { place, bytes: size, fromDisk: true });
  return bytes !== undefined && matches(block.cid, bytes) ? bytes : undefined;
}

async function verifyInPlace(parts: Parts, block: BlockAtPlace): Promise<number | undefined> {
  const bytes = await readInPlace(parts, block);
  if (bytes === undefined) return undefined;
  const size = bytes.length;
  // The block is intact even if this fails. The database itself reports a failed disk.
  await addMissingSums(parts, { cid: block.cid, place: placeOfListed(block), bytes }).catch(() =>
    undefined
  );
  parts.release?.(bytes);
  return size;
}

/** Stores the checksums of a verified leaf that has none, as after an upgrade or a rebuild. */
async function addMissingSums(
  { database, space }: Parts,
  { cid, place, bytes }: Omit<NewBlock, "kind"> & Pick<BlockRow, "place">,
): Promise<void> {
  if (!needsSums(cid, bytes.length) || space.isDiskFull()) return;
  if (await database.whenCached(() => hasSumsAt(database, place))) return;
  const sums = makeSums(cid, bytes);
  if (sums) await database.write([putSumsAt({ cid, place }, sums)], { synced: false });
}

/** Gives checksums to a block of an earlier release or of a recovery, and replaces damaged ones. */
function noteHashed({ index, database }: Parts, cid: Cid, bytes: Uint8Array): void {
  const sums = makeSums(cid, bytes);
  if (sums === undefined) return;
  const save = async () => {
    const known = (await database.whenCached(() => index.findSummed(cid)))?.sums;
    if (known !== undefined && Buffer.compare(known, sums) === 0) return;
    await database.write([putSums(cid, sums)], { synced: false });
  };
  // If this fails, the next read hashes again. The database itself reports a failed disk.
  save().catch(() => undefined);
}

function readPart(
  parts: Parts,
  row: Pick<BlockRow, "bytes" | "place"> | undefined,
  { cid, from, to }: BlockPart,
): Promise<Uint8Array | undefined> {
  // Only in a segment is a place an offset.
  if (row === undefined || segmentOf(row.place) < 1 || to > row.bytes) {
    return Promise.resolve(undefined);
  }
  return readRow(parts, cid, { bytes: to - from, place: row.place + BigInt(from) });
}

async function readRow(
  { database, paths, reader }: Parts,
  cid: Cid,
  { bytes, place, fromDisk }: Pick<BlockRow, "bytes" | "place"> & ReadOptions,
): Promise<Uint8Array | undefined> {
  if (place < 0n) return readSmallBlock(database, place);
  const segment = segmentOf(place);
  const range = segment > 0
    ? { path: paths.segment(segment), offset: offsetOf(place) + recordHeaderBytes, bytes }
    : { path: paths.loose(offsetOf(place), cid), offset: 0, bytes };
  try {
    return await reader.read(range, fromDisk);
  } catch (thrown) {
    throw readError(thrown, { cid, path: range.path });
  }
}

/** Missing bytes concern one block. A missing folder (unmounted) means that the disk failed. */
async function missing({ paths }: Parts, cid: Cid): Promise<SkyringError> {
  try {
    await Deno.stat(paths.segments);
    return corrupt(cid, "its bytes are missing");
  } catch (cause) {
    const options = { data: { file: paths.root }, cause };
    return new SkyringError(
      "disk_failed",
      `Cannot read blocks: ${paths.root} is gone. Check that its disk is connected and mounted`,
      options,
    );
  }
}

/** `corrupt` leads to the removal of the block, so it is only for errors in its own bytes. */
function readError(
  thrown: unknown,
  { cid, path }: { readonly cid: Cid; readonly path: string },
): SkyringError {
  const state = `${path}: ${explainDiskError(thrown) ?? messageOf(thrown)}`;
  if (thrown instanceof SkyringError || isUnreadable(thrown)) return corrupt(cid, state, thrown);
  const options = { data: { cid }, cause: thrown, retriable: isOutOfHandles(thrown) };
  const code = options.retriable ? "busy" : "disk_failed";
  return new SkyringError(code, `Cannot read block ${cid}: ${state}`, options);
}

function corrupt(cid: Cid, state: string, cause?: unknown): SkyringError {
  return new SkyringError("corrupt", `Cannot read block ${cid}: ${state}`, {
    data: { cid },
    cause,
  });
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
