// The index of a complete set: the whole Merkle tree, and where each member begins. It follows the
// members in the set's list. A proof for one of 1,000,000 members reads two pages.
//
//   list      member 0 | member 1 | ... | pages of level 0 | pages of level 1 | ...
//   level 0   each page: a subtree over 1,024 leaf hashes, and the places of their members
//   level 1   each page: a subtree over the roots of 1,024 pages of level 0; and so on
//   page      leaves[1024] | their parents[512] | ... | root | starts f64[1025]    (level 0 only)
//
// A level with only one page has the smallest subtree that its hashes fit. The number of members
// alone says where each hash is. Source of the idea: Russ Cox, "Transparent Logs for Skeptical
// Clients" (2019), tiles.

import { assert } from "../../base/assert.ts";
import { type NodePlace, proofPlaces } from "../merkle/proof.ts";
import { hashBytes, type Sha256, treeLevels } from "../merkle/tree.ts";

/** Levels of hashes in one page, without its leaves: 1,024 leaves are 72 KiB with their starts. */
export const indexPageHeight = 10;
const startBytes = 8;

/** All pages of one level. */
export interface IndexLevel {
  /** Where its first page begins, in bytes from the beginning of the index. */
  readonly start: number;
  readonly pages: number;
  readonly pageBytes: number;
  /** Levels of hashes above the leaves of a page. */
  readonly height: number;
}

/** A page, and where a hash lies in it. Both in bytes; `page` from the beginning of the index. */
export interface HashPlace {
  readonly page: number;
  readonly pageBytes: number;
  readonly at: number;
}

/** The levels of the index of `count` members, lowest first. `height` is smaller only in tests. */
export function indexLevels(count: number, height = indexPageHeight): readonly IndexLevel[] {
  assert(count >= 1, "a set has a member");
  const levels: IndexLevel[] = [];
  let start = 0;
  for (let nodes = count; levels.length === 0 || nodes > 1;) {
    const pages = Math.ceil(nodes / 2 ** height);
    const own = pages > 1 ? height : Math.ceil(Math.log2(nodes));
    const starts = levels.length === 0 ? (2 ** own + 1) * startBytes : 0;
    const pageBytes = hashesBefore(own, own + 1) * hashBytes + starts;
    levels.push({ start, pages, pageBytes, height: own });
    start += pages * pageBytes;
    nodes = pages;
  }
  return levels;
}

/** Length of the index in bytes. */
export function indexBytes(levels: readonly IndexLevel[]): number {
  return levels.reduce((sum, { pages, pageBytes }) => sum + pages * pageBytes, 0);
}

/** Where the leaf hash of a member is, and where the hashes of its proof are, lowest first. */
export function proofHashes(
  index: number,
  count: number,
  height = indexPageHeight,
): { readonly leaf: HashPlace; readonly path: readonly HashPlace[] } {
  const levels = indexLevels(count, height);
  const placeOf = (node: NodePlace) => hashPlace(levels, node, height);
  return {
    leaf: placeOf({ level: 0, index }),
    path: proofPlaces(index, count).map(placeOf),
  };
}

/** Where a member begins and ends in the list, from its page of level 0. */
export function memberRange(
  page: Uint8Array,
  { index, count, height = indexPageHeight }: {
    readonly index: number;
    readonly count: number;
    readonly height?: number;
  },
): { readonly start: number; readonly end: number } {
  const [level] = indexLevels(count, height);
  assert(level !== undefined && page.length === level.pageBytes, "a whole page of level 0");
  const at = hashesBefore(level.height, level.height + 1) * hashBytes +
    index % 2 ** height * startBytes;
  const view = new DataView(page.buffer, page.byteOffset, page.byteLength);
  return { start: view.getFloat64(at), end: view.getFloat64(at + startBytes) };
}

/** Makes the pages of an index from a list that streams by. Memory is one hash for each page. */
export class IndexBuilder {
  readonly #levels: readonly IndexLevel[];
  readonly #height: number;
  readonly #hash: Sha256;
  #leaves: Uint8Array[] = [];
  #starts: number[] = [0];
  #roots: Uint8Array[] = [];
  #added = 0;
  readonly #count: number;

  /** @param count members that add() will get */
  constructor(
    { count, hash, height = indexPageHeight }: {
      readonly count: number;
      readonly hash: Sha256;
      readonly height?: number;
    },
  ) {
    this.#count = count;
    this.#levels = indexLevels(count, height);
    this.#height = height;
    this.#hash = hash;
  }

  /** Adds the next member. @returns a page when it is full, or when this was the last member */
  add({ leaf, size }: { readonly leaf: Uint8Array; readonly size: number }):
    | Uint8Array
    | undefined {
    this.#leaves.push(leaf);
    this.#starts.push((this.#starts.at(-1) ?? 0) + size);
    this.#added++;
    if (this.#leaves.length < 2 ** this.#height && this.#added < this.#count) return undefined;
    const [leaves, starts] = [this.#leaves, this.#starts];
    this.#leaves = [];
    this.#starts = starts.slice(-1);
    return this.#page(leaves, 0, starts);
  }

  /** The pages above level 0 in order, and the root of the whole tree. */
  finish(): { readonly pages: readonly Uint8Array[]; readonly root: Uint8Array } {
    assert(this.#added === this.#count, "all members were added");
    const pages: Uint8Array[] = [];
    for (let level = 1; level < this.#levels.length; level++) {
      const below = this.#roots;
      this.#roots = [];
      for (let first = 0; first < below.length; first += 2 ** this.#height) {
        pages.push(this.#page(below.slice(first, first + 2 ** this.#height), level, []));
      }
    }
    return { pages, root: this.#roots[0] as Uint8Array };
  }

  #page(leaves: readonly Uint8Array[], at: number, starts: readonly number[]): Uint8Array {
    const { height, pageBytes } = this.#levels[at] as IndexLevel;
    const page = new Uint8Array(pageBytes);
    const tree = treeLevels(leaves, this.#hash);
    for (const [level, nodes] of tree.entries()) {
      const first = hashesBefore(height, level);
      for (const [index, node] of nodes.entries()) page.set(node, (first + index) * hashBytes);
    }
    this.#roots.push(tree.at(-1)?.[0] as Uint8Array);
    const view = new DataView(page.buffer);
    const startsAt = hashesBefore(height, height + 1) * hashBytes;
    for (const [index, start] of starts.entries()) {
      view.setFloat64(startsAt + index * startBytes, start);
    }
    return page;
  }
}

function hashPlace(
  levels: readonly IndexLevel[],
  { level, index }: NodePlace,
  height: number,
): HashPlace {
  const of = levels[Math.floor(level / height)] as IndexLevel;
  const inPage = level % height;
  const perPage = 2 ** (height - inPage);
  return {
    page: of.start + Math.floor(index / perPage) * of.pageBytes,
    pageBytes: of.pageBytes,
    at: (hashesBefore(of.height, inPage) + index % perPage) * hashBytes,
  };
}

/** Hashes in a page of this height below a level: 2^height leaves, then half as many, and so on. */
function hashesBefore(height: number, level: number): number {
  return 2 ** (height + 1) - 2 ** (height + 1 - level);
}
