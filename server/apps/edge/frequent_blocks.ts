// The blocks of an edge node, in bounded memory. Blocks that were asked for again have four fifths
// of it, so a large file that is read once does not push them out. In each part, the block that
// nobody has asked for the longest goes first.
// Source: Karedla, Love and Wherry, Caching Strategies to Improve Disk System Performance, 1994
//
// Invariants: the blocks never need more than `bytesMax`. The caller has hashed their bytes. They
// go in and out as copies, so that a block can be freed when it leaves. The garbage collector would
// let twice the default capacity pile up first.

import type { Cid } from "../../../shared/base/ids.ts";
import type { PutOutcome } from "../../../shared/blocks/block_store.ts";
import type { ServedBlocks } from "../../../shared/peer/block_server.ts";

const often = 0.8;

/** Blocks by CID, those that are asked for most. No method throws. */
export class FrequentBlocks implements ServedBlocks {
  readonly #bytesMax: number;
  /** Both begin with the block that goes first. */
  readonly #once = new Map<Cid, Uint8Array>();
  readonly #again = new Map<Cid, Uint8Array>();
  #bytes = 0;
  #againBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Blocks and bytes held now. */
  use(): { readonly blocks: number; readonly bytes: number } {
    return { blocks: this.#once.size + this.#again.size, bytes: this.#bytes };
  }

  has(cid: Cid): boolean {
    return this.#once.has(cid) || this.#again.has(cid);
  }

  sizeOf(cid: Cid): number | undefined {
    return (this.#again.get(cid) ?? this.#once.get(cid))?.length;
  }

  get(cid: Cid): Promise<Uint8Array | undefined> {
    const bytes = this.#again.get(cid) ?? this.#once.get(cid);
    if (bytes !== undefined) this.#raise(cid, bytes);
    return Promise.resolve(bytes?.slice());
  }

  put(cid: Cid, bytes: Uint8Array): Promise<PutOutcome> {
    if (this.has(cid)) return Promise.resolve({ ok: true, fresh: false });
    if (bytes.length > this.#bytesMax) {
      return Promise.resolve({ ok: false, code: "full", freeBytes: this.#bytesMax - this.#bytes });
    }
    this.#once.set(cid, new Uint8Array(bytes));
    this.#bytes += bytes.length;
    for (const part of [this.#once, this.#again]) {
      for (const [oldest, { length, buffer }] of part) {
        if (this.#bytes <= this.#bytesMax) break;
        part.delete(oldest);
        this.#bytes -= length;
        if (part === this.#again) this.#againBytes -= length;
        (buffer as ArrayBuffer).transfer(0);
      }
    }
    return Promise.resolve({ ok: true, fresh: true });
  }

  touch(): Promise<void> {
    return Promise.resolve(); // nobody counts these copies, so they need no leases
  }

  #raise(cid: Cid, bytes: Uint8Array): void {
    if (!this.#again.delete(cid)) this.#againBytes += bytes.length;
    this.#once.delete(cid);
    this.#again.set(cid, bytes);
    for (const [oldest, content] of this.#again) {
      if (this.#againBytes <= this.#bytesMax * often || oldest === cid) break;
      this.#again.delete(oldest);
      this.#againBytes -= content.length;
      this.#once.set(oldest, content);
    }
  }
}
