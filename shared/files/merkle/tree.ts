// The Merkle tree of RFC 9162 over a list of members. Whoever knows its root and the number of
// members can check any one member by a proof of about log2(n) hashes (proof.ts).
//
//   level 2            r              root: the only node of its level
//   level 1       a         c'        a = node(l0, l1); c' has no partner and rises unchanged
//   level 0     l0  l1      l2        l = leaf hash of a member
//
// Pairing level by level gives the same tree as the recursive definition of the RFC. So a run of
// 2^k members that begins at a multiple of 2^k is a subtree, and can be hashed and stored alone.

import { assert } from "../../base/assert.ts";
import { sha256 } from "../../base/hash.ts";

/** SHA-256 of bytes: 32 bytes. Nodes pass the platform's own, which is faster. */
export type Sha256 = (bytes: Uint8Array) => Uint8Array;

/** Bytes of a hash in the tree. */
export const hashBytes = 32;
/** The byte before a member when it is hashed. A streaming hash takes it first. */
export const leafPrefix = 0x00;
const nodePrefix = 0x01;

/** The leaf hash of a member: 32 bytes. Source: RFC 9162, 2.1.1 */
export function leafHash(member: Uint8Array, hash: Sha256 = sha256): Uint8Array {
  const bytes = new Uint8Array(1 + member.length);
  bytes[0] = leafPrefix;
  bytes.set(member, 1);
  return hash(bytes);
}

/** The hash of an inner node from its two children. @returns 32 bytes. Source: RFC 9162, 2.1.1 */
export function nodeHash(
  left: Uint8Array,
  right: Uint8Array,
  hash: Sha256 = sha256,
): Uint8Array {
  assert(left.length === hashBytes && right.length === hashBytes, "children are hashes");
  const bytes = new Uint8Array(1 + 2 * hashBytes);
  bytes[0] = nodePrefix;
  bytes.set(left, 1);
  bytes.set(right, 1 + hashBytes);
  return hash(bytes);
}

/**
 * All nodes above some leaf hashes, level by level. Element 0 is the leaves themselves, and the
 * last element holds only the root. @throws {AssertionError} without a leaf
 */
export function treeLevels(
  leaves: readonly Uint8Array[],
  hash: Sha256 = sha256,
): readonly (readonly Uint8Array[])[] {
  assert(leaves.length > 0, "a tree with levels has a leaf");
  const levels = [leaves];
  for (let below = leaves; below.length > 1; levels.push(below)) {
    const level: Uint8Array[] = [];
    for (let index = 0; index < below.length; index += 2) {
      const left = below[index] as Uint8Array;
      const right = below[index + 1];
      level.push(right === undefined ? left : nodeHash(left, right, hash));
    }
    below = level;
  }
  return levels;
}

/** Computes the root of a list that streams by. Memory is one hash for each level. */
export class RootBuilder {
  readonly #hash: Sha256;
  /** Element k is a finished subtree of 2^k leaves that waits for its right neighbour. */
  readonly #waiting: (Uint8Array | undefined)[] = [];
  #size = 0;

  constructor(hash: Sha256 = sha256) {
    this.#hash = hash;
  }

  /** Leaves added so far. */
  get size(): number {
    return this.#size;
  }

  /** Adds the leaf hash of the next member. */
  add(leaf: Uint8Array): void {
    assert(leaf.length === hashBytes, "a leaf is a hash");
    this.#size++;
    let node = leaf;
    let level = 0;
    for (let left = this.#waiting[0]; left !== undefined; left = this.#waiting[level]) {
      node = nodeHash(left, node, this.#hash);
      this.#waiting[level++] = undefined;
    }
    this.#waiting[level] = node;
  }

  /** The root over all leaves so far, 32 bytes. More leaves may follow. */
  root(): Uint8Array {
    let right: Uint8Array | undefined;
    for (const left of this.#waiting) {
      if (left === undefined) continue;
      right = right === undefined ? left : nodeHash(left, right, this.#hash);
    }
    return right ?? this.#hash(new Uint8Array());
  }
}
