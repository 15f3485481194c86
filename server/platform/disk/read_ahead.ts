// Loads a database into the page cache by reading it from start to end. SQLite reads in tree order,
// at one seek per page, and a hard disk reads 300 consecutive pages in the time of one seek.
//
// Invariant: no handle of the file is closed while SQLite has it open. That would release all POSIX
// locks of this process, and the next program to read the database would delete its live log.
// Source: https://sqlite.org/howtocorrupt.html, section 2.2

import { MiB } from "../../../shared/base/limits.ts";
import { WorkerClient } from "../work/worker_client.ts";
import { hasSpareHandles } from "./disk_errors.ts";
import type { ReadAheadReply, ReadAheadRequest } from "./read_ahead_worker.ts";
import type { Tree } from "./structure_scan.ts";

/** A conservative sequential rate of a hard disk. */
const bytesPerMs = 100_000;
/** The largest file that is reloaded after eviction. A larger one is unlikely to stay cached. */
const reloadBytesMax = 1_024 * MiB;
/** Stopping the database waits for at most one such read. */
const requestBytes = 8 * MiB;
/** The thread takes about 10 MiB until the database closes, so brief delays do not start it. */
const threadAfterMs = 250;
/** Misses that are further apart than this do not add up. */
const missGapMsMax = 60_000;

/** Prefetches a database that this process has not opened yet, unless it exceeds `bytesMax`. */
export async function prefetchClosed(path: string, bytesMax: number): Promise<void> {
  try {
    using file = await Deno.open(path);
    if ((await file.stat()).size > bytesMax) return;
    const buffer = new Uint8Array(MiB);
    while (await file.read(buffer) !== null);
  } catch {
    // SQLite creates a missing file, and reports other errors.
  }
}

/** Prefetches an open database. It ignores errors, which SQLite will report. */
export class ReadAhead {
  readonly #path: string;
  #thread: WorkerClient<ReadAheadRequest, ReadAheadReply> | undefined;
  #loading: Promise<void> | undefined;
  #missedMs = 0;
  #missedAt = -Infinity;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
  }

  /** Reads the whole file into the page cache. */
  load(): Promise<void> {
    return this.#loading ??= this.#read().catch(() => undefined).finally(() => {
      this.#loading = undefined;
      this.#missedMs = 0;
    });
  }

  /**
   * Runs scanStructure() on the file, which must not change meanwhile.
   * @returns false if the scan found something unexpected, or could not finish
   */
  async scan(trees: readonly Tree[], onProgress: (share: number) => void): Promise<boolean> {
    while (true) {
      const reply = await this.#request({ path: this.#path, trees }).catch(() => false);
      if (typeof reply === "boolean") return reply;
      onProgress(reply);
    }
  }

  /**
   * Records a read that missed the page cache. Once such reads have taken as long as a sequential
   * read of the whole database would, the database is prefetched. Even a useless prefetch therefore
   * at most doubles the disk's work.
   */
  recordMiss({ tookMs, fileBytes }: { readonly tookMs: number; readonly fileBytes: number }): void {
    if (fileBytes > reloadBytesMax) return;
    const now = performance.now();
    if (now - this.#missedAt > missGapMsMax) this.#missedMs = 0;
    this.#missedAt = now;
    this.#missedMs += tookMs;
    if (this.#thread === undefined && this.#missedMs < threadAfterMs) return;
    if (this.#missedMs >= fileBytes / bytesPerMs) void this.load();
  }

  /** Closes the prefetch handle. Close the database first. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loading;
    // A terminated thread closes its files later, when the database may be open again.
    await this.#thread?.request("close").catch(() => undefined);
    this.#thread?.stop();
  }

  async #read(): Promise<void> {
    let offset = 0;
    while (await this.#request({ path: this.#path, offset, bytes: requestBytes })) {
      offset += requestBytes;
    }
  }

  async #request(request: ReadAheadRequest): Promise<ReadAheadReply> {
    if (this.#isClosed) return false;
    if (this.#thread === undefined && !hasSpareHandles(`${this.#path}-wal`)) return false;
    this.#thread ??= new WorkerClient(new URL("./read_ahead_worker.ts", import.meta.url));
    return await this.#thread.request(request);
  }
}
