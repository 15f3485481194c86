// Loads a database into the page cache by reading it from start to end. SQLite reads in tree order,
// at one seek per page, and a hard disk reads 300 consecutive pages in the time of one seek.

import { MiB } from "../../../shared/base/limits.ts";

/** A conservative sequential rate of a hard disk. */
const bytesPerMs = 100_000;
/** The largest file that is reloaded after eviction. A larger one is unlikely to stay cached. */
const reloadBytesMax = 1_024 * MiB;

/** Prefetches a database file into the page cache. It ignores errors, which SQLite will report. */
export class ReadAhead {
  readonly #path: string;
  #file: Deno.FsFile | undefined;
  #loading: Promise<void> | undefined;
  #missedMs = 0;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
  }

  /** Reads the whole file into the page cache, unless it exceeds `bytesMax`. Errors are ignored. */
  load(bytesMax = Infinity): Promise<void> {
    return this.#loading ??= this.#read(bytesMax).catch(() => undefined).finally(() => {
      this.#loading = undefined;
      this.#missedMs = 0;
    });
  }

  /**
   * Records a read that missed the page cache. Once such reads have taken as long as a sequential
   * read of the whole database would, the database is prefetched. Even a useless prefetch therefore
   * at most doubles the disk's work.
   */
  recordMiss({ tookMs, fileBytes }: { readonly tookMs: number; readonly fileBytes: number }): void {
    this.#missedMs += tookMs;
    if (this.#missedMs >= fileBytes / bytesPerMs) void this.load(reloadBytesMax);
  }

  /**
   * Closes the prefetch handle. Close the database first, since closing any handle of a file
   * releases SQLite's POSIX locks on that file.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loading;
    this.#file?.close();
  }

  async #read(bytesMax: number): Promise<void> {
    if (this.#isClosed) return;
    const file = this.#file ??= await Deno.open(this.#path);
    if ((await file.stat()).size > bytesMax) return;
    await file.seek(0, Deno.SeekMode.Start);
    const buffer = new Uint8Array(MiB);
    while (!this.#isClosed && await file.read(buffer) !== null);
  }
}
