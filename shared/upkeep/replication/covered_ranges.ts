// Remembers which state of the catalog the references cover: 32 bits of the fingerprint of each
// range (fingerprint_tree.ts). The catalog numbers no changes, and an earlier release changes it
// without telling anybody. So after a start, the ranges that differ are what has to be read.

import {
  childrenOfRange,
  rangeOfPoint,
  treeDepth,
  treeFanout,
  type TreeRange,
} from "../../names/fingerprint_tree.ts";

/** The current checksums of a catalog's ranges. */
export interface Fingerprints {
  checksum(range: TreeRange): number;
}

/** The position of each depth's first range: it follows the ranges of all smaller depths. */
const depthStarts: readonly number[] = Array.from(
  { length: treeDepth + 2 },
  (_, depth) => (treeFanout ** depth - 1) / (treeFanout - 1),
);
const rangeCount = indexOf({ depth: treeDepth + 1, index: 0 });

/** One number for each range of each depth: 273 KiB. No method throws. */
export class CoveredRanges {
  readonly #sums = new Uint32Array(rangeCount);

  /** Without `saved` bytes, it covers an empty catalog. */
  constructor(saved?: Uint8Array) {
    if (saved?.length === this.#sums.byteLength) new Uint8Array(this.#sums.buffer).set(saved);
  }

  /** A copy of the state, for the constructor. */
  toBytes(): Uint8Array {
    return new Uint8Array(this.#sums.slice().buffer);
  }

  /** Whether a range of the catalog is as it was when it was covered. */
  covers(range: TreeRange, catalog: Fingerprints): boolean {
    return this.#sums[indexOf(range)] === catalog.checksum(range);
  }

  /**
   * Covers the catalog as it is now, but for the leaves of the tree that have changes `waiting`.
   * It reads only the ranges that differ.
   */
  adopt(catalog: Fingerprints, waiting: Iterable<number>): void {
    this.#adopt({ depth: 0, index: 0 }, catalog);
    for (const leaf of waiting) {
      for (let depth = treeDepth, index = leaf; depth >= 0; depth--) {
        const range = { depth, index };
        this.#sums[indexOf(range)] = catalog.checksum(range) + 1;
        index = Math.floor(index / treeFanout);
      }
    }
  }

  #adopt(range: TreeRange, catalog: Fingerprints): void {
    const sum = catalog.checksum(range);
    if (this.#sums[indexOf(range)] === sum) return;
    this.#sums[indexOf(range)] = sum;
    for (const child of childrenOfRange(range)) this.#adopt(child, catalog);
  }
}

/** The number of leaves of the tree. */
export const leafCount = treeFanout ** treeDepth;

/** The leaf of the tree in which a point lies. */
export function leafOfPoint(point: number): number {
  return rangeOfPoint(point, treeDepth).index;
}

/** The largest range that begins with a leaf. */
export function rangeFrom(leaf: number): TreeRange {
  let range = { depth: treeDepth, index: leaf };
  while (range.depth > 0 && range.index % treeFanout === 0) {
    range = { depth: range.depth - 1, index: range.index / treeFanout };
  }
  return range;
}

/** The first leaf after a range. */
export function leafAfter({ depth, index }: TreeRange): number {
  return (index + 1) * treeFanout ** (treeDepth - depth);
}

function indexOf({ depth, index }: TreeRange): number {
  return (depthStarts[depth] ?? 0) + index;
}
