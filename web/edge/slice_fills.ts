// The slices that one instance is downloading into its cache. Visitors who need the same slice
// share one download, and get each block as soon as it is verified.
//
// A fill holds only bytes and promises, because Workers cannot share a stream between requests.
// It never waits for a reader, so a slow or departed visitor does not delay the others.

import type { Span } from "../../shared/api/edge_protocol.ts";
import { MiB } from "../../shared/base/limits.ts";
import { type Bytes, chunkBytesMax, free, yieldAndFree } from "./edge_cache.ts";
import type { VerifiedBlock } from "./verified_blocks.ts";

/** A Worker has 128 MB for all of its requests. */
const runningBytesMax = 32 * MiB;
/** Finished slices stay in memory briefly, because their readers are usually a little behind. */
const finishedBytesMax = 8 * MiB;
const heartbeatMs = 1_000;
/** Workers can terminate a request's work without notice. Only its missing heartbeat shows that. */
const abandonedMs = 15_000;

/** One slice in memory. Its offsets count from its own start, because files can share a slice. */
export class SliceFill {
  readonly bytes: Bytes;
  /** Resolves when the download has succeeded or failed. */
  readonly settled: Promise<void>;
  /** Why the download failed. */
  error: unknown;
  readonly #verified: Span[] = [];
  readonly #waiting = new Set<() => void>();
  #isSettled = false;
  #aliveAt = Date.now();

  constructor(size: number, download: (fill: SliceFill) => Promise<void>) {
    this.bytes = new Uint8Array(size);
    const heartbeat = setInterval(() => this.#aliveAt = Date.now(), heartbeatMs);
    this.settled = download(this).catch((error) => void (this.error = error)).finally(() => {
      clearInterval(heartbeat);
      this.#isSettled = true;
      this.#wakeReaders();
    });
  }

  get state(): "running" | "finished" | "failed" {
    if (this.#isSettled) return this.error === undefined ? "finished" : "failed";
    return Date.now() - this.#aliveAt < abandonedMs ? "running" : "failed";
  }

  /** Copies a block into the slice, and makes it available to readers. */
  add({ bytes }: VerifiedBlock, offset: number): void {
    this.bytes.set(bytes, offset);
    this.#verified.push({ start: offset, end: offset + bytes.length });
    this.#wakeReaders();
  }

  /** Yields the slice from `offset` on. It yields less if the fill fails or its memory is freed. */
  async *read(offset: number): AsyncGenerator<Bytes> {
    while (offset < this.bytes.length) {
      const block = this.#verified.find(({ start, end }) => start <= offset && offset < end);
      if (block !== undefined) {
        const chunk = this.bytes.slice(offset, Math.min(block.end, offset + chunkBytesMax));
        offset += chunk.length;
        yield* yieldAndFree(chunk);
      } else if (this.state === "running") await this.#nextChange();
      else return;
    }
  }

  async #nextChange(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, heartbeatMs);
    this.#waiting.add(resolve);
    await promise;
    this.#waiting.delete(resolve);
    clearTimeout(timer);
  }

  #wakeReaders(): void {
    for (const wake of this.#waiting) wake();
  }
}

/** The fills of one instance by cache key, in bounded memory. */
export class SliceFills {
  readonly #fills = new Map<string, SliceFill>();

  /** Returns a running or recently finished fill. */
  get(key: string): SliceFill | undefined {
    const fill = this.#fills.get(key);
    return fill?.state === "failed" ? undefined : fill;
  }

  /** Starts a fill, or returns undefined if the running ones leave no memory for it. */
  start(
    { key, start, end }: Span & { readonly key: string },
    download: (fill: SliceFill) => Promise<void>,
  ): SliceFill | undefined {
    if (this.#evict() + end - start > runningBytesMax) return undefined;
    const fill = new SliceFill(end - start, download);
    this.#fills.set(key, fill);
    return fill;
  }

  /** Removes failed fills and the oldest finished ones. Returns the bytes of those that run. */
  #evict(): number {
    const totals = { running: 0, finished: 0, failed: 0 };
    for (const [key, { state, bytes }] of [...this.#fills].reverse()) {
      totals[state] += Math.max(bytes.length, chunkBytesMax);
      const isSurplus = state === "finished" && totals.finished > finishedBytesMax;
      if (isSurplus) free(bytes);
      if (isSurplus || state === "failed") this.#fills.delete(key);
    }
    return totals.running;
  }
}
