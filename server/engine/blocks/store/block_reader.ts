// Reads ranges of segment files without letting the main thread wait for the disk.
//
//   a range that was read in the last minute, under load      main thread (cache_streak.ts)
//   the first read of a large block, and every verification   thread pool, bypassing the page cache
//   anything else                                             thread pool
//
// Most large blocks are read only once, so only a second read brings them into the page cache.

import fs from "node:fs";
import { promisify } from "node:util";
import { openSegmentsMax } from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { CacheStreak } from "../../../platform/disk/cache_streak.ts";
import { DirectReader, type FileRange } from "../../../platform/disk/direct_reader.ts";
import { isMissingFile } from "../../../platform/disk/disk_errors.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { isOfLargeLeaf } from "../shards/shard_format.ts";

/** Limits on the total size and number of file ranges remembered as being in the page cache. */
const cachedMax = { bytes: 2 ** 32, ranges: 16_384 };
/** How long a range is assumed to stay in the page cache after it was read. */
const recentMs = 60_000;
/** The limit on concurrent uncached reads, so that a stalled disk cannot occupy all I/O threads. */
const coldReadsMax = 8;
/**
 * The two descriptors that a file can have: for cached and for uncached reads. Deno runs the reads
 * of one descriptor in order, so sharing one would make cached reads wait for the disk.
 */
const lanes = ["recent", "cold"] as const;

export interface ReaderOptions {
  readonly streak: Pick<CacheStreak, "isActive" | "record">;
  /** Provides the buffer for a block, which need not be zeroed. By default, a new one is made. */
  readonly allocate?: ((bytes: number) => Uint8Array<ArrayBuffer>) | undefined;
}

/** A reference-counted file descriptor. The cache of open files holds one reference. */
interface OpenFile {
  readonly opening: Promise<number>;
  descriptor?: number;
  users: number;
}

/** Reads blocks from the segment files of one block store. */
export class BlockReader {
  readonly #options: ReaderOptions;
  /** The cache of open segment files, ordered from least to most recently used. */
  readonly #files = new Map<string, OpenFile>();
  readonly #cachedAt = new RecentMap<string, number>(cachedMax.bytes);
  readonly #direct = new DirectReader(blockBytesMax);
  readonly #coldReads = new Semaphore(() => coldReadsMax);
  readonly #open = promisify(fs.open);
  readonly #read = promisify(fs.read);

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  /**
   * Reads a byte range of a segment file. `fromDisk` bypasses the page cache and already open file
   * descriptors, since both can still return data that the disk has lost.
   * @returns undefined if the file is missing or too short @throws disk errors
   */
  async read(range: FileRange, fromDisk = false): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const { streak, allocate } = this.#options;
    const buffer = allocate?.(range.bytes) ?? new Uint8Array(range.bytes);
    const cachedAt = this.#cachedAt.get(keyOf(range));
    const isLarge = isOfLargeLeaf(range.bytes);
    if (fromDisk || isLarge && cachedAt === undefined) {
      if (!fromDisk) this.noteCached(range);
      if (await this.#direct.read(range, buffer)) return buffer;
      if (fromDisk) this.forget(range.path);
    }
    const isRecent = performance.now() - (cachedAt ?? -Infinity) < recentMs;
    const release = isRecent ? undefined : await this.#coldReads.take();
    const file = this.#acquire(range.path, isRecent ? "recent" : "cold");
    try {
      const descriptor = file.descriptor ??= await file.opening;
      const startedAt = performance.now();
      for (let at = 0, count = 0; at < buffer.length; at += count) {
        const call = [descriptor, buffer, at, buffer.length - at, range.offset + at] as const;
        const isHere = isRecent && streak.isActive;
        count = isHere ? fs.readSync(...call) : (await this.#read(...call)).bytesRead;
        if (count === 0) return undefined;
      }
      if (isRecent) streak.record(performance.now() - startedAt);
      this.noteCached(range, performance.now());
      return buffer;
    } catch (thrown) {
      this.forget(range.path);
      if (isMissingFile(thrown)) return undefined;
      throw thrown;
    } finally {
      release?.();
      releaseFile(file);
    }
  }

  /**
   * Marks a file range so that its next read uses the page cache instead of direct I/O. `readAt` is
   * when the range was last read through the page cache, if ever.
   */
  noteCached(range: FileRange, readAt = -Infinity): void {
    this.#cachedAt.set(
      keyOf(range),
      readAt,
      Math.max(range.bytes, cachedMax.bytes / cachedMax.ranges),
    );
  }

  /** Closes a file once its reads have finished. A deleted file keeps its space until then. */
  forget(path: string): void {
    for (const lane of lanes) this.#closeFile(`${lane} ${path}`);
  }

  /** Drops the memory that is kept for later reads. */
  dropBuffers(): void {
    this.#direct.dropBuffers();
  }

  /** Closes all files. A later read opens its file again. */
  close(): void {
    for (const key of this.#files.keys()) this.#closeFile(key);
  }

  #closeFile(key: string): void {
    const file = this.#files.get(key);
    this.#files.delete(key);
    if (file !== undefined) releaseFile(file);
  }

  #acquire(path: string, lane: typeof lanes[number]): OpenFile {
    const key = `${lane} ${path}`;
    const file = this.#files.get(key) ?? { opening: this.#open(path, "r"), users: 1 };
    file.users++;
    this.#files.delete(key);
    this.#files.set(key, file);
    for (const oldest of this.#files.keys()) {
      if (this.#files.size <= openSegmentsMax) break;
      this.#closeFile(oldest);
    }
    return file;
  }
}

function releaseFile(file: OpenFile): void {
  if (--file.users === 0 && file.descriptor !== undefined) fs.closeSync(file.descriptor);
}

function keyOf({ path, offset, bytes }: FileRange): string {
  return `${offset} ${bytes} ${path}`;
}
