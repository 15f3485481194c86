// The blocks that a collector means to remove, while a walk over all records looks for them. A
// block takes nine bytes: a hash of its id, and whether the walk has met it.
//
// Invariant: two ids with the same hash share an entry. This can keep a block too long, but a block
// that the walk has met never counts as unmet.

import type { Cid } from "../../base/ids.ts";

/** 53 bits from a text. It is fast, and no protection against texts that are made to collide. */
export function hashOfText(text: string): number {
  let low = 0x811c9dc5;
  let high = 0x9747b28c;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    low = Math.imul(low ^ code, 0x01000193);
    high = Math.imul(high ^ code, 0x5bd1e995);
    high ^= high >>> 15;
  }
  return (high >>> 11) * 2 ** 32 + ((low ^ low >>> 16) >>> 0);
}

/** Takes blocks with add(), and then hears of the walk. No method throws. */
export class Suspects {
  #hashes = new Float64Array(1_024);
  #size = 0;
  /** Made at the first question, when the hashes are sorted. */
  #met: Uint8Array | undefined;

  get size(): number {
    return this.#size;
  }

  /** Adds a block, unless the walk has begun: it may have passed the block's file already. */
  add(id: Cid): void {
    if (this.#met !== undefined) return;
    if (this.#size === this.#hashes.length) {
      const more = new Float64Array(2 * this.#size);
      more.set(this.#hashes);
      this.#hashes = more;
    }
    this.#hashes[this.#size++] = hashOfText(id);
  }

  /** Notes that a record has this block. */
  meet(id: Cid): void {
    const met = this.#sorted();
    const at = this.#indexOf(id);
    if (at >= 0) met[at] = 1;
  }

  /** Whether a block was added, and no record had it. */
  isUnmet(id: Cid): boolean {
    return this.#sorted()[this.#indexOf(id)] === 0;
  }

  #sorted(): Uint8Array {
    if (this.#met === undefined) this.#hashes.subarray(0, this.#size).sort();
    return this.#met ??= new Uint8Array(this.#size);
  }

  /** The first entry with the hash of an id; -1 without one. */
  #indexOf(id: Cid): number {
    const hash = hashOfText(id);
    let [from, to] = [0, this.#size];
    while (from < to) {
      const middle = (from + to) >>> 1;
      if ((this.#hashes[middle] as number) < hash) from = middle + 1;
      else to = middle;
    }
    return from < this.#size && this.#hashes[from] === hash ? from : -1;
  }
}
