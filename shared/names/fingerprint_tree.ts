// Fingerprints of ranges of the catalog. Two nodes compare them for smaller and smaller ranges,
// until they find the entries that differ. The cost grows with the differences, not with the size.
//
//   point (48 bits of SHA-256 of the key)          depth 0: all
//   |aaaa|bbbb|cccc|dddd|...                        depth 1: 16 ranges, by aaaa
//                                                   depth 4: 65,536 ranges, the leaves
//
// A fingerprint is the sum of the 128-bit ids of the entries, as four sums of 32-bit words, and
// their count. To add or remove an entry costs a few additions. A plain sum is enough, since
// members are honest. Source: Meyer, "Range-Based Set Reconciliation" (SRDS 2023), with fixed
// dyadic ranges.

import { assert } from "../base/assert.ts";

/** Levels below the root; each splits a range into 16. */
export const treeDepth = 4;
const fanoutBits = 4;
/** Children of one range. */
export const treeFanout = 1 << fanoutBits;
const childNumbers: readonly number[] = [...Array(treeFanout).keys()];
const pointBits = 48;
const words = 5; // four for the sum, one for the count

/** Bytes of an entry's id. */
export const entryIdBytes = 16;

const treeWords = words * (treeFanout ** (treeDepth + 1) - 1) / (treeFanout - 1);
/** Bytes of a whole tree. */
export const treeBytes = 4 * treeWords;

/** A range of points: those whose first `depth` hex digits are `index`. */
export interface TreeRange {
  readonly depth: number;
  readonly index: number;
}

/** Equal fingerprints mean equal entries. */
export interface Fingerprint {
  readonly count: number;
  /** 16 bytes. */
  readonly sum: Uint8Array;
}

/** Fingerprints of all ranges, updated with each entry. About 1.4 MB. */
export class FingerprintTree {
  readonly #words = new Uint32Array(treeWords);
  readonly #levels: Uint32Array[] = [];

  /** @param saved from copyTo(); an empty tree without it */
  constructor(saved?: Uint8Array) {
    if (saved !== undefined) new Uint8Array(this.#words.buffer).set(saved);
    for (let depth = 0, at = 0; depth <= treeDepth; depth++) {
      this.#levels.push(this.#words.subarray(at, at += treeFanout ** depth * words));
    }
  }

  /** Writes its `treeBytes` bytes, in the byte order of this machine. */
  copyTo(out: Uint8Array): void {
    out.set(new Uint8Array(this.#words.buffer));
  }

  /** Adds an entry by its point (integer below 2^48) and id (16 bytes). */
  add(point: number, id: Uint8Array): void {
    this.#apply(point, id, 1);
  }

  /** Removes an entry that was added with the same point and id. */
  remove(point: number, id: Uint8Array): void {
    this.#apply(point, id, -1);
  }

  /** The fingerprint of one range. */
  at({ depth, index }: TreeRange): Fingerprint {
    const level = this.#levels[depth];
    assert(level !== undefined && index * words < level.length, "range outside the tree");
    const start = index * words;
    const sum = new Uint8Array(entryIdBytes);
    for (let word = 0; word < 4; word++) setWord(sum, word * 4, level[start + word] ?? 0);
    return { count: level[start + 4] ?? 0, sum };
  }

  /** The first 32 bits of a range's fingerprint. Unlike at(), it allocates nothing. */
  checksum({ depth, index }: TreeRange): number {
    return this.#levels[depth]?.[index * words] ?? 0;
  }

  #apply(point: number, id: Uint8Array, sign: 1 | -1): void {
    assert(id.length === entryIdBytes, "entry id of a wrong length");
    const terms = [wordOf(id, 0), wordOf(id, 4), wordOf(id, 8), wordOf(id, 12)];
    let index = rangeOfPoint(point, treeDepth).index;
    for (let depth = treeDepth; depth >= 0; depth--, index >>= fanoutBits) {
      const level = this.#levels[depth] as Uint32Array;
      const start = index * words;
      for (let word = 0; word < 4; word++) {
        // Four independent sums modulo 2^32 need no carry.
        level[start + word] = (level[start + word] ?? 0) + sign * (terms[word] ?? 0);
      }
      level[start + 4] = (level[start + 4] ?? 0) + sign;
    }
  }
}

/** Computes the fingerprint of some entries from their concatenated IDs. */
export function fingerprintOf(ids: Uint8Array): Fingerprint {
  const sum = new Uint8Array(entryIdBytes);
  for (let at = 0; at < entryIdBytes; at += 4) {
    let total = 0;
    for (let word = at; word < ids.length; word += entryIdBytes) {
      total = total + wordOf(ids, word) | 0;
    }
    setWord(sum, at, total);
  }
  return { count: ids.length / entryIdBytes, sum };
}

/** Four bytes as a number, the lowest first. A DataView would give each id a buffer of its own. */
function wordOf(id: Uint8Array, at: number): number {
  return (id[at] ?? 0) | (id[at + 1] ?? 0) << 8 | (id[at + 2] ?? 0) << 16 | (id[at + 3] ?? 0) << 24;
}

function setWord(id: Uint8Array, at: number, word: number): void {
  for (let byte = 0; byte < 4; byte++) id[at + byte] = word >>> 8 * byte;
}

/** The range of `depth` in which a point lies. */
export function rangeOfPoint(point: number, depth: number): TreeRange {
  return { depth, index: Math.floor(point / 2 ** (pointBits - depth * fanoutBits)) };
}

/** First point of a range, and the first point after it. */
export function pointsOfRange({ depth, index }: TreeRange): { from: number; to: number } {
  const width = 2 ** (pointBits - depth * fanoutBits);
  return { from: index * width, to: (index + 1) * width };
}

/** The 16 parts of a range; none for a leaf. */
export function childrenOfRange({ depth, index }: TreeRange): TreeRange[] {
  if (depth >= treeDepth) return [];
  return childNumbers.map((child) => ({ depth: depth + 1, index: index * treeFanout + child }));
}

/** Whether two fingerprints are equal. */
export function sameFingerprint(left: Fingerprint, right: Fingerprint): boolean {
  if (left.count !== right.count) return false;
  return left.sum.every((byte, index) => byte === right.sum[index]);
}
