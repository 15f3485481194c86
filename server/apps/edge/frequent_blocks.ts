// The blocks and block lists of an edge node, in bounded memory. Each of three segments evicts its
// least recently used entry first:
//
//   again      entries that were read again, so that a file that is read once cannot evict them
//   once       new entries
//   overflow   the end of a download that is too long to fit, which would evict its own beginning
//
// A new file can outgrow `once` before its second visitor arrives. The keys evicted from there are
// therefore remembered, and an entry that returns goes straight to `again`.
//
// Source: Karedla, Love and Wherry, Caching Strategies to Improve Disk System Performance, 1994
//
// Invariants: the entries never need more than `bytesMax`. The caller has verified their bytes. An
// evicted entry is freed at once, or as soon as the downloads that are sending it have done so.

import { KiB } from "../../../shared/base/limits.ts";
import type { PutOutcome } from "../../../shared/blocks/block_store.ts";
import type { ServedBlocks } from "../../../shared/peer/block_server.ts";
import { type Bytes, chunkBytesMax, free, yieldAndFree } from "../../../web/edge/edge_cache.ts";

const againShare = 0.8;
/** Lets visitors who are close together share the end of a long download. */
const overflowShare = 0.1;
/** Limits the evicted entries that stalled downloads keep in memory. Others get small copies. */
const lentShare = 0.25;
/** Remembers the keys of at least four times the capacity, if blocks have their usual sizes. */
const capacityPerEvictedKey = 64 * KiB;

interface Segment {
  readonly entries: Map<string, Bytes>;
  bytes: number;
}

/** The most requested entries. A block's key is its CID. No method throws. */
export class FrequentBlocks implements ServedBlocks {
  readonly #bytesMax: number;
  readonly #again: Segment = { entries: new Map(), bytes: 0 };
  readonly #once: Segment = { entries: new Map(), bytes: 0 };
  readonly #overflow: Segment = { entries: new Map(), bytes: 0 };
  readonly #segments = [this.#once, this.#overflow, this.#again];
  readonly #evictedKeys = new Set<string>();
  readonly #loans = new Map<Bytes, { borrowers: number }>();
  #lentBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Entries and bytes held now. */
  use(): { readonly blocks: number; readonly bytes: number } {
    return {
      blocks: this.#segments.reduce((sum, { entries }) => sum + entries.size, 0),
      bytes: this.#segments.reduce((sum, { bytes }) => sum + bytes, 0),
    };
  }

  has(key: string): boolean {
    return this.#segmentOf(key) !== undefined;
  }

  sizeOf(key: string): number | undefined {
    return this.#segmentOf(key)?.entries.get(key)?.length;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.#recordRead(key)?.slice());
  }

  /**
   * Yields an entry from `start` on, and less if it is missing or gets evicted. Each chunk is valid
   * until the next is requested.
   */
  *read(key: string, start: number): Generator<Bytes> {
    const bytes = this.#recordRead(key);
    if (bytes === undefined) return;
    const fits = this.#lentBytes + bytes.length <= this.#bytesMax * lentShare;
    if (fits || this.#loans.has(bytes)) return yield* this.#lend(key, { bytes, start });
    for (let at = start; at < bytes.length; at += chunkBytesMax) {
      yield* yieldAndFree(bytes.slice(at, at + chunkBytesMax));
    }
  }

  put(key: string, bytes: Uint8Array): Promise<PutOutcome> {
    return Promise.resolve(this.add(key, { bytes, position: 0 }));
  }

  /** Stores a copy. `position` is the number of bytes that precede it in its download. */
  add(
    key: string,
    { bytes, position }: { readonly bytes: Uint8Array; readonly position: number },
  ): PutOutcome {
    if (this.has(key)) return { ok: true, fresh: false };
    if (bytes.length > this.#bytesMax) {
      return { ok: false, code: "full", freeBytes: this.#bytesMax - this.use().bytes };
    }
    const usual = this.#evictedKeys.delete(key) ? this.#again : this.#once;
    const segment = position < this.#bytesMax * againShare ? usual : this.#overflow;
    segment.entries.set(key, new Uint8Array(bytes));
    segment.bytes += bytes.length;
    this.#demoteOlderThan(key);
    this.#evict(this.#overflow, this.#bytesMax * overflowShare);
    for (const each of this.#segments) this.#evict(each, 0);
    return { ok: true, fresh: true };
  }

  delete(key: string): void {
    const bytes = this.#move(key, undefined);
    if (bytes !== undefined && !this.#loans.has(bytes)) free(bytes);
  }

  touch(): Promise<void> {
    return Promise.resolve(); // nobody counts these copies, so they need no leases
  }

  #recordRead(key: string): Bytes | undefined {
    const bytes = this.#move(key, this.#overflow.entries.has(key) ? this.#overflow : this.#again);
    this.#demoteOlderThan(key);
    return bytes;
  }

  /** Yields the stored bytes themselves, because a copy would cost as much as sending them. */
  *#lend(
    key: string,
    { bytes, start }: { readonly bytes: Bytes; readonly start: number },
  ): Generator<Bytes> {
    const loan = this.#loans.get(bytes) ?? { borrowers: 0 };
    this.#loans.set(bytes, loan);
    if (loan.borrowers++ === 0) this.#lentBytes += bytes.length;
    try {
      yield bytes.subarray(start);
    } finally {
      if (--loan.borrowers === 0) {
        this.#loans.delete(bytes);
        this.#lentBytes -= bytes.length;
        if (this.#segmentOf(key)?.entries.get(key) !== bytes) free(bytes);
      }
    }
  }

  #demoteOlderThan(key: string): void {
    for (const oldest of this.#again.entries.keys()) {
      if (this.#again.bytes <= this.#bytesMax * againShare || oldest === key) break;
      this.#move(oldest, this.#once);
    }
  }

  #evict(segment: Segment, keptBytes: number): void {
    for (const oldest of segment.entries.keys()) {
      if (this.use().bytes <= this.#bytesMax || segment.bytes <= keptBytes) return;
      this.delete(oldest);
      if (segment === this.#once) this.#rememberEvicted(oldest);
    }
  }

  #rememberEvicted(key: string): void {
    this.#evictedKeys.add(key);
    for (const oldest of this.#evictedKeys) {
      if (this.#evictedKeys.size <= this.#bytesMax / capacityPerEvictedKey) return;
      this.#evictedKeys.delete(oldest);
    }
  }

  #segmentOf(key: string): Segment | undefined {
    return this.#segments.find(({ entries }) => entries.has(key));
  }

  /** Takes an entry out of its segment, and makes it the newest one of `target`. */
  #move(key: string, target: Segment | undefined): Bytes | undefined {
    const segment = this.#segmentOf(key);
    const bytes = segment?.entries.get(key);
    if (segment === undefined || bytes === undefined) return undefined;
    segment.entries.delete(key);
    segment.bytes -= bytes.length;
    if (target !== undefined) {
      target.entries.set(key, bytes);
      target.bytes += bytes.length;
    }
    return bytes;
  }
}
