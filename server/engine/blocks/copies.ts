// Records which node confirmed which block of one push. It is compact, since a terabyte has four
// million blocks. Each block has one row, in segments that grow without copying:
//
//   row   form u8 | digest[32] | holder u8 x width         holder: index of a peer, 255 none
//   form  0 inner block, 1 leaf, k shards of a leaf
//
// Invariant: a row names a holder at most once, and only after that node confirmed a durable copy.

import { assert } from "../../../shared/base/assert.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../shared/base/limits.ts";
import { cidOfDigest, codecOf, digestBytes, digestOf } from "../../../shared/blocks/cid.ts";
import { needOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";

/** Most files have one block, and each push has a ledger. */
const segmentRows = 64;
const none = 255;
/** A sort key is three bytes of the digest and a row number, in the 53 bits of a double. */
const rowsMax = 2 ** 29;

/** Copies confirmed in one push. Rows are numbered from 0 in the order of add(). */
export class CopyLedger {
  readonly #rowBytes: number;
  readonly #segments: Uint8Array[] = [];
  readonly #peers: NodeId[] = [];
  readonly #peerIndex = new Map<NodeId, number>();
  #rows = 0;
  #sortKeys = new Float64Array(0);

  /** @param width holders remembered per block at most */
  constructor(width: number) {
    assert(width >= 1, "a ledger remembers at least one holder");
    this.#rowBytes = 1 + digestBytes + width;
  }

  get rows(): number {
    return this.#rows;
  }

  /** Every peer that is or was a holder. */
  get peers(): readonly NodeId[] {
    return this.#peers;
  }

  /** Adds a block without holders. @returns its row */
  add(cid: Cid): number {
    const row = this.#rows++;
    if (row % segmentRows === 0) this.#segments.push(new Uint8Array(segmentRows * this.#rowBytes));
    const bytes = this.#row(row);
    bytes[0] = codecOf(cid) === "raw" ? needOf(cid) : 0;
    bytes.set(digestOf(cid), 1);
    bytes.fill(none, 1 + digestBytes);
    return row;
  }

  cidAt(row: number): Cid {
    const bytes = this.#row(row);
    const cid = cidOfDigest(bytes.slice(1, 1 + digestBytes), bytes[0] === 0 ? "dag-pb" : "raw");
    return storedIdOf(cid, this.needAt(row));
  }

  /** How many holders it takes to read the block of a row. */
  needAt(row: number): number {
    return this.#byteAt(row, 0) || 1;
  }

  /** Notes a confirmed copy. A full row ignores it, so the count can only be too low. */
  confirm(row: number, peer: NodeId): void {
    const index = this.#indexOf(peer);
    const holders = this.#holders(row);
    if (index === none || holders.includes(index)) return;
    const free = holders.indexOf(none);
    if (free >= 0) holders[free] = index;
  }

  /** Removes a holder that turned out not to have the block. */
  revoke(row: number, peer: NodeId): void {
    const index = this.#peerIndex.get(peer);
    const holders = this.#holders(row);
    const at = index === undefined ? -1 : holders.indexOf(index);
    if (at >= 0) holders[at] = none;
  }

  has(row: number, peer: NodeId): boolean {
    const index = this.#peerIndex.get(peer);
    return index !== undefined && this.#holders(row).includes(index);
  }

  holdersOf(row: number): NodeId[] {
    const ids: NodeId[] = [];
    for (const index of this.#holders(row)) {
      if (index !== none) ids.push(this.#peers[index] as NodeId);
    }
    return ids;
  }

  /**
   * The rows in batches that fit one query; with `holder`, only those that it has confirmed. They
   * are in hash order, so that a node reads and writes each page of its block index only once.
   */
  *batches(holder?: NodeId): Generator<number[]> {
    if (this.#sortKeys.length !== this.#rows) {
      this.#sortKeys = new Float64Array(this.#rows).map((_, row) => this.#sortKeyOf(row)).sort();
    }
    let batch: number[] = [];
    for (const key of this.#sortKeys) {
      const row = key % rowsMax;
      if (holder !== undefined && !this.has(row, holder)) continue;
      if (batch.push(row) < haveCidsMax) continue;
      yield batch;
      batch = [];
    }
    if (batch.length > 0) yield batch;
  }

  /**
   * One row for each combination of form and holders. Judging every row of a terabyte would stall
   * the node for so long that the write counts as suspended.
   */
  distinctRows(): number[] {
    const rows = new Map<string, number>();
    for (let row = 0; row < this.#rows; row++) {
      let key = String.fromCharCode(this.#byteAt(row, 0));
      for (let at = 1 + digestBytes; at < this.#rowBytes; at++) {
        key += String.fromCharCode(this.#byteAt(row, at));
      }
      rows.set(key, row);
    }
    return [...rows.values()];
  }

  /** Number of confirmed copies. */
  countOf(row: number): number {
    let count = 0;
    for (let at = 1 + digestBytes; at < this.#rowBytes; at++) {
      if (this.#byteAt(row, at) !== none) count++;
    }
    return count;
  }

  #sortKeyOf(row: number): number {
    const digest = this.#byteAt(row, 1) << 16 | this.#byteAt(row, 2) << 8 | this.#byteAt(row, 3);
    return digest * rowsMax + row;
  }

  /** Unlike #row(), this allocates nothing, which matters in a loop over all rows. */
  #byteAt(row: number, offset: number): number {
    const segment = this.#segments[Math.floor(row / segmentRows)] as Uint8Array;
    return segment[(row % segmentRows) * this.#rowBytes + offset] as number;
  }

  #row(row: number): Uint8Array {
    assert(row >= 0 && row < this.#rows, "a row was added before");
    const segment = this.#segments[Math.floor(row / segmentRows)] as Uint8Array;
    const start = (row % segmentRows) * this.#rowBytes;
    return segment.subarray(start, start + this.#rowBytes);
  }

  #holders(row: number): Uint8Array {
    return this.#row(row).subarray(1 + digestBytes);
  }

  #indexOf(peer: NodeId): number {
    const known = this.#peerIndex.get(peer);
    if (known !== undefined) return known;
    if (this.#peers.length === none) return none;
    this.#peerIndex.set(peer, this.#peers.length);
    return this.#peers.push(peer) - 1;
  }
}
