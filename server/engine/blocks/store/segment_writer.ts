// Makes many blocks durable at once. While one group is written and synced, the next blocks wait
// and form the next group. Blocks of a large transfer come more slowly, so the first ones wait a
// moment for others. A long transfer is written with direct I/O. Where syncs are costly, a
// group stays open for further writes as long as large blocks keep arriving.
//
//   waiting -> writes -> one sync -> rows into the index -> answered
//
// Invariants: a block gets the answer "ok" only after all four steps. A group is written only after
// the sync of the one before. A full disk refuses the blocks of a group and keeps nothing of them.
// After a failed sync the writer stops and never tries again.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { appendBytesMax, syncGroupBytesMax } from "../../../../shared/base/disk_limits.ts";
import { chunkBytesLarge, MiB } from "../../../../shared/base/limits.ts";
import type { NewBlock } from "../../../../shared/blocks/block_store.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import { isOfLargeLeaf, pointOfShard } from "../shards/shard_format.ts";
import type { BlockPaths } from "./block_paths.ts";
import type { BufferedIndex } from "./buffered_index.ts";
import type { FileRange } from "../../../platform/disk/direct_reader.ts";
import { DirectWriter } from "../../../platform/disk/direct_writer.ts";
import { isDiskFull, isOutOfHandles } from "../../../platform/disk/disk_errors.ts";
import { diskFailure } from "../../../platform/disk/disk_failure.ts";
import { writeAll } from "../../../platform/disk/durable_file.ts";
import { syncFolder } from "../../../platform/work/system.ts";
import type { SyncTimes } from "../../../platform/disk/sync_times.ts";
import { headerOf, placeAt, recordHeaderBytes } from "./segment_format.ts";
import { listedRecordsMax, type ListEntry, writeSegmentList } from "./segment_list.ts";

/**
 * A group commit is synced after this long without a new block. The time is counted in gaps between
 * blocks, so that a slow processor does not cause a sync for each block.
 */
const silence = { gaps: 3.5, msMin: 60, msMax: 300 };
/**
 * The longest time that blocks are collected for one fsync. If it were longer, the sending node
 * would treat this one as slow (lagging_peers.ts).
 */
const openMsMax = 1_200;
/** The weight of the latest gap in their moving average. */
const gapWeight = 0.4;
const idleGapDecay = 0.85;

/** The blocks of a large file come one by one. Some of them wait so long for others. */
const gatherMs = 30;
const gatheredBlocks = 4;
/** A node gets a shard of most leaves of a push, and a copy of fewer. */
const gatheredShards = 8;
/** Blocks with less time between them belong to one transfer. */
const flowMs = 100;
/** After so many bytes without a pause, blocks bypass the page cache. Smaller files stay in it. */
const cachedBytesMax = 16 * MiB;
const pauseMs = 1_000;

/** Where the next record goes. */
export interface SegmentEnd {
  readonly segment: number;
  readonly end: number;
}

export interface WriterOptions extends SegmentEnd {
  readonly paths: BlockPaths;
  readonly index: Pick<BufferedIndex, "add">;
  /** The size at which the writer begins the next segment. */
  readonly segmentBytes: number;
  readonly syncs: SyncTimes;
  /** Gets each range that is in the page cache now. */
  readonly onCached: (range: FileRange) => void;
  /** Called once, before the waiting blocks are rejected: the node must stop. */
  readonly onFailed: (error: SkyringError) => void;
}

export interface BlockToWrite extends NewBlock {
  readonly at: number;
  /** The store holds this block already, and compaction moves it or another shard replaces it. */
  readonly moved?: boolean;
  readonly sums?: Uint8Array | undefined;
}

interface Waiting {
  readonly block: BlockToWrite;
  readonly resolve: (durable: boolean) => void;
  readonly reject: (error: unknown) => void;
}

const isLarge = ({ bytes, moved }: BlockToWrite) => isOfLargeLeaf(bytes.length) && moved !== true;
const gatheredMax = ({ cid }: BlockToWrite) => isShardId(cid) ? gatheredShards : gatheredBlocks;
const recordBytes = ({ block }: Waiting) => recordHeaderBytes + block.bytes.length;

/** Appends to the last segment. Call close() only when nothing is being written. */
export class SegmentWriter {
  readonly #options: WriterOptions;
  readonly #waiting: Waiting[] = [];
  readonly #direct = new DirectWriter(appendBytesMax);
  /** The first records that this writer has added to the segment. */
  readonly #listed: ListEntry[] = [];
  #segment: number;
  #end: number;
  #file: Deno.FsFile | undefined;
  #isNameDurable = false;
  /**
   * Combines records into one write call, since each asynchronous call waits for the event loop.
   */
  #buffer: Uint8Array | undefined;
  #running = false;
  #leaving = false;
  #failed: SkyringError | undefined;
  #largeAt = -Infinity;
  #wasGroupShared = false;
  /** The current burst of writes: its total bytes, and the time of its latest write. */
  #transfer = { bytes: 0, at: -Infinity };
  #arrivedAt = -Infinity;
  #gapMs = 0;
  #onArrival: (block: BlockToWrite) => void = () => {};

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#segment = options.segment;
    this.#end = options.end;
  }

  /** The segment that is being filled, and its length. */
  get end(): SegmentEnd {
    return { segment: this.#segment, end: this.#end };
  }

  /**
   * True once the block is durable, false when the disk is full.
   * @throws {SkyringError} disk_failed, busy
   */
  write(block: BlockToWrite): Promise<boolean> {
    if (this.#failed !== undefined) return Promise.reject(this.#failed);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ block, resolve, reject });
      this.#recordArrival(block);
      this.#onArrival(block);
      this.#start();
    });
  }

  /** Begins the next segment, so that compaction can empty this one. */
  leaveSegment(): void {
    this.#leaving = true;
    this.#start();
  }

  /** Drops the memory that is kept for later writes. A running write keeps its own reference. */
  dropBuffers(): void {
    this.#buffer = undefined;
  }

  close(): void {
    this.#direct.stop();
    this.#closeFile();
  }

  #closeFile(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#isNameDurable = false;
  }

  /** Waits for the end of this turn, so that all puts of the turn share a group. */
  #start(): void {
    if (this.#running) return;
    this.#running = true;
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    while ((this.#waiting.length > 0 || this.#leaving) && this.#failed === undefined) {
      if (this.#mayGather()) await this.#waitForBlocks(gatherMs, gatheredMax);
      if (this.#leaving || this.#isSegmentFull()) await this.#nextSegment();
      const group = this.#takeBatch(0);
      this.#wasGroupShared = group.filter(({ block }) => isLarge(block)).length > 1;
      try {
        this.#enter(group, await this.#append(group));
      } catch (thrown) {
        this.#refuse(group, thrown);
      }
    }
    this.#running = false;
  }

  /** Whether only a few blocks of a large transfer wait: the next ones can share their sync. */
  #mayGather(): boolean {
    const areLarge = this.#waiting.every(({ block }) => isLarge(block));
    const [first] = this.#waiting;
    if (first === undefined || !areLarge) return false;
    const now = performance.now();
    // After a burst of blocks (bursts.ts), the next block probably begins another one.
    const flows = now - this.#largeAt < (this.#wasGroupShared ? pauseMs : flowMs);
    this.#largeAt = now;
    return flows && this.#waiting.length < gatheredMax(first.block);
  }

  /** Waits until `ms` have passed, enough blocks are queued, or a small block arrives. */
  #waitForBlocks(ms: number, enough: (block: BlockToWrite) => number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#onArrival = (block) => {
        if (isLarge(block) && this.#waiting.length < enough(block)) return;
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #isSegmentFull(): boolean {
    const [first] = this.#waiting;
    if (first === undefined || this.#end === 0) return false;
    return this.#end + recordBytes(first) > this.#options.segmentBytes;
  }

  async #nextSegment(): Promise<void> {
    const closed = this.#options.paths.segment(this.#segment);
    const entries = this.#listed.splice(0);
    // A segment that is left early is damaged, or about to be compacted.
    const isKept = !this.#leaving;
    this.#closeFile();
    this.#segment++;
    this.#end = 0;
    this.#leaving = false;
    if (isKept) await writeSegmentList(closed, entries);
  }

  /** How many more bytes fit into the current group commit, which already has `groupBytes`. */
  #spaceAfter(groupBytes: number): number {
    return Math.min(syncGroupBytesMax, this.#options.segmentBytes - this.#end) - groupBytes;
  }

  /** Removes from the queue the blocks that fit into the next write of a group commit. */
  #takeBatch(groupBytes: number): Waiting[] {
    const bytesMax = Math.min(appendBytesMax, this.#spaceAfter(groupBytes));
    let count = 0;
    let bytes = 0;
    for (const each of this.#waiting) {
      bytes += recordBytes(each);
      if (count + groupBytes > 0 && bytes > bytesMax) break;
      count++;
    }
    return this.#waiting.splice(0, count);
  }

  /**
   * Appends blocks to the segment with one fsync. Blocks that arrive meanwhile may join `group`.
   * @returns the position of the first record
   */
  async #append(group: Waiting[]): Promise<bigint> {
    const { paths, syncs } = this.#options;
    const start = placeAt(this.#segment, this.#end);
    if (group.length === 0) return start;
    const path = paths.segment(this.#segment);
    const file = this.#file ??= await Deno.open(path, { write: true, create: true });
    const closesAt = syncs.areCostly ? performance.now() + openMsMax : -Infinity;
    let bytes = 0;
    try {
      for (let batch = [...group]; batch.length > 0; group.push(...batch)) {
        bytes += await this.#writeBatch(batch, { file, path, offset: this.#end + bytes });
        batch = performance.now() < closesAt ? await this.#nextBatch(batch, bytes, closesAt) : [];
      }
      // The kernel may have dropped data that it could not write, so a failure here is final.
      const synced = syncs.begin();
      await file.syncData().catch((cause) => {
        throw diskFailure(cause, { action: "write", path });
      });
      synced();
      // Sync the directory after the file: a journaling file system then needs no second flush.
      if (!this.#isNameDurable) await syncFolder(paths.segments);
      this.#isNameDurable = true;
    } catch (thrown) {
      if (isDiskFull(thrown) || isOutOfHandles(thrown)) await file.truncate(this.#end);
      throw thrown;
    }
    this.#end += bytes;
    return start;
  }

  /**
   * Returns more queued blocks to write before the next fsync, or none if the previous batch
   * (`last`) had only small blocks. If `last` had only large blocks and the queue is empty, it may
   * wait briefly for another block.
   */
  async #nextBatch(
    last: readonly Waiting[],
    groupBytes: number,
    closesAt: number,
  ): Promise<Waiting[]> {
    const silenceMs = Math.min(silence.msMax, Math.max(silence.msMin, silence.gaps * this.#gapMs));
    const waitMs = Math.min(this.#arrivedAt + silenceMs, closesAt) - performance.now();
    if (!last.some(({ block }) => isLarge(block))) return [];
    const mayWait = waitMs > 0 && this.#spaceAfter(groupBytes) > chunkBytesLarge &&
      last.every(({ block }) => isLarge(block));
    if (mayWait && this.#waiting.length === 0) await this.#waitForBlocks(waitMs, () => 1);
    return this.#takeBatch(groupBytes);
  }

  #recordArrival(block: BlockToWrite): void {
    const now = performance.now();
    const gapMs = now - this.#arrivedAt;
    this.#arrivedAt = now;
    if (gapMs >= pauseMs || !isLarge(block)) this.#gapMs = 0;
    else if (this.#running) this.#gapMs += gapWeight * (gapMs - this.#gapMs);
    // If the writer is idle, the sender may have waited for it. Waiting longer would slow both.
    else this.#gapMs *= idleGapDecay;
  }

  /** Writes records without syncing them. @returns their size in bytes */
  async #writeBatch(
    batch: readonly Waiting[],
    { file, path, offset }: Omit<FileRange, "bytes"> & { readonly file: Deno.FsFile },
  ): Promise<number> {
    const bytes = batch.reduce((sum, each) => sum + recordBytes(each), 0);
    const write = (content: Uint8Array) => {
      file.seekSync(offset, Deno.SeekMode.Start);
      return writeAll(file, content);
    };
    if (this.#isInLongTransfer(bytes) && this.#direct.start(path)) {
      const pieces = batch.flatMap(({ block }) => [headerOf(block), block.bytes]);
      await this.#direct.append({ path, offset, pieces, write });
      return bytes;
    }
    const buffer = this.#buffer ??= new Uint8Array(appendBytesMax);
    let at = 0;
    for (const { block } of batch) {
      buffer.set(headerOf(block), at);
      buffer.set(block.bytes, at += recordHeaderBytes);
      this.#options.onCached({ path, offset: offset + at, bytes: block.bytes.length });
      at += block.bytes.length;
    }
    await write(buffer.subarray(0, bytes));
    return bytes;
  }

  /**
   * Records a write's size.
   * @returns whether to use direct I/O, which suits large writes in a long transfer
   */
  #isInLongTransfer(bytes: number): boolean {
    const at = performance.now();
    const before = at - this.#transfer.at < pauseMs ? this.#transfer.bytes : 0;
    this.#transfer = { bytes: before + bytes, at };
    return before >= cachedBytesMax && bytes >= chunkBytesLarge;
  }

  /** Syncs the folder after a segment was removed. A failed sync ends the writer, as its own do. */
  async syncRemoval(): Promise<void> {
    try {
      await syncFolder(this.#options.paths.segments);
    } catch (thrown) {
      throw isDiskFull(thrown) || isOutOfHandles(thrown) ? thrown : this.#fail(thrown);
    }
  }

  #enter(group: readonly Waiting[], start: bigint): void {
    let place = start;
    const rows = group.map(({ block: { cid, bytes: content, kind, at, moved, sums } }) => {
      const bytes = content.length;
      const row = { cid, kind, bytes, place, touchedAt: at, verifiedAt: at, moved: moved === true };
      place += BigInt(recordHeaderBytes + bytes);
      const point = isShardId(cid) ? pointOfShard(content) : undefined;
      if (this.#listed.length < listedRecordsMax) this.#listed.push({ cid, bytes, point });
      return point === undefined ? { ...row, sums } : { ...row, point };
    });
    this.#options.index.add(rows, place);
    for (const each of group) each.resolve(true);
  }

  /** A full disk or too many open files refuse only this group. Other errors end the writer. */
  #refuse(group: readonly Waiting[], thrown: unknown): void {
    if (isDiskFull(thrown)) return group.forEach((each) => each.resolve(false));
    const options = { cause: thrown, retriable: true };
    const error = isOutOfHandles(thrown)
      ? new SkyringError("busy", "Cannot store block: too many open files", options)
      : this.#fail(thrown);
    for (const each of group) each.reject(error);
  }

  #fail(thrown: unknown): SkyringError {
    if (this.#failed !== undefined) return this.#failed;
    const path = this.#options.paths.segment(this.#segment);
    this.#failed = thrown instanceof SkyringError
      ? thrown
      : diskFailure(thrown, { action: "write", path });
    this.#options.onFailed(this.#failed);
    for (const each of this.#waiting.splice(0)) each.reject(this.#failed);
    return this.#failed;
  }
}
