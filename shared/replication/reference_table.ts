// Stores which held blocks a file references, and how many copies are wanted. Each block has a row
// of nine bytes, found by 60 bits of its digest, which begin with its slot, and by its k: each form
// of a leaf has its own row. A walk over all files fills the table. It builds the next answer beside
// the present one, which stays in use until the walk ends.
//
//   key      high u32 | low u28 | k u4   open addressing, linear probing, at most 3/4 full
//   copies   next u4 | present u4        0 means not referenced
//
// Invariants: the table grows with the blocks on this node, never with the pool. Two digests that
// share 60 bits share a row. This can keep a block too long, but never remove it too early.

import { assert } from "../base/assert.ts";
import { asSlot, type Cid, type Slot } from "../base/ids.ts";
import { replicasMax, slotCount } from "../base/limits.ts";
import { cidBytes, cidToBytes, digestBytes } from "../blocks/cid.ts";
import { needOf } from "../blocks/shard_id.ts";
import type { Form } from "./shard_rule.ts";

const rowsMin = 1_024;
const fullAt = 0.75;
const presentMask = 0x0f;
const nextShift = 4;
const needCount = 16;
const keysOfSlot = 2 ** 32 / slotCount;

assert(replicasMax <= presentMask, "a number of copies fits four bits");

/** The references of held blocks. No method throws. */
export class ReferenceTable {
  #keys = new Uint32Array(2 * rowsMin);
  #copies = new Uint8Array(rowsMin);
  #rows = 0;

  /** Rows in use. Blocks that lost their last reference count until the next walk ends. */
  get size(): number {
    return this.#rows;
  }

  /** Notes that a file with `replicas` copies (1 to replicasMax) has this block. */
  note(cid: Cid, replicas: number): void {
    if (this.#rows + 1 > fullAt * this.#copies.length) this.#resize(2 * this.#copies.length);
    const row = this.#rowOf(keyOf(cid));
    const copies = this.#copies[row] as number;
    if (copies === 0) this.#rows++;
    const present = Math.max(copies & presentMask, replicas);
    const next = Math.max(copies >> nextShift, replicas);
    this.#copies[row] = (next << nextShift) | present;
  }

  /** The most copies that any file with this block wants; 0 when none is known. */
  replicasOf(cid: Cid): number {
    return (this.#copies[this.#rowOf(keyOf(cid))] as number) & presentMask;
  }

  /**
   * Visits all referenced blocks, and pauses after each `rowsAtOnce` rows. It may miss blocks that
   * are noted meanwhile.
   */
  *visit(each: (slot: Slot, form: Form) => void, rowsAtOnce: number): Generator<void> {
    const [keys, copies] = [this.#keys, this.#copies];
    for (let row = 0; row < copies.length; row++) {
      const replicas = (copies[row] as number) & presentMask;
      if (replicas > 0) {
        const slot = asSlot(Math.floor((keys[2 * row] as number) / keysOfSlot));
        each(slot, { need: (keys[2 * row + 1] as number) % needCount, replicas });
      }
      if (row % rowsAtOnce === rowsAtOnce - 1) yield;
    }
  }

  /** Starts a walk of all files. At its end, blocks that it did not note are unreferenced. */
  beginWalk(): void {
    for (let row = 0; row < this.#copies.length; row++) {
      this.#copies[row] = (this.#copies[row] as number) & presentMask;
    }
  }

  /** Ends a walk that has seen every file: its notes become the present answer. */
  endWalk(): void {
    let rows = 0;
    for (let row = 0; row < this.#copies.length; row++) {
      const next = (this.#copies[row] as number) >> nextShift;
      this.#copies[row] = (next << nextShift) | next;
      if (next > 0) rows++;
    }
    let room = rowsMin;
    while (rows > fullAt * room / 2) room *= 2;
    this.#resize(room);
  }

  /** Copies all referenced rows into a table of another size. */
  #resize(room: number): void {
    const [keys, copies] = [this.#keys, this.#copies];
    this.#keys = new Uint32Array(2 * room);
    this.#copies = new Uint8Array(room);
    this.#rows = 0;
    for (let old = 0; old < copies.length; old++) {
      if (copies[old] === 0) continue;
      const row = this.#rowOf([keys[2 * old] as number, keys[2 * old + 1] as number]);
      this.#copies[row] = copies[old] as number;
      this.#rows++;
    }
  }

  /** The row of a key. A new key is written into the free row where it belongs. */
  #rowOf([high, low]: readonly [number, number]): number {
    const mask = this.#copies.length - 1;
    for (let row = (high ^ low) & mask;; row = (row + 1) & mask) {
      if (this.#copies[row] === 0) {
        this.#keys[2 * row] = high;
        this.#keys[2 * row + 1] = low;
        return row;
      }
      if (this.#keys[2 * row] === high && this.#keys[2 * row + 1] === low) return row;
    }
  }
}

/** The first four bytes of a digest, and the last four with k in the lowest bits. */
function keyOf(cid: Cid): readonly [number, number] {
  const bytes = cidToBytes(cid);
  const word = (at: number) => {
    let value = 0;
    for (let byte = 0; byte < 4; byte++) value = value * 256 + (bytes[at + byte] as number);
    return value;
  };
  const low = word(cidBytes - 4);
  return [word(cidBytes - digestBytes), low - low % needCount + needOf(cid)];
}
