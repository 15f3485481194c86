// Inclusion proofs of RFC 9162: that a member stands at an index of a list, of which the reader
// knows only the size and the root. The proof has the sibling of each node on the way to the root.

import { assert } from "../../base/assert.ts";
import { sha256 } from "../../base/hash.ts";
import { hashBytes, nodeHash, type Sha256 } from "./tree.ts";

/** The place of a node: its level, 0 for leaves, and its index in that level. */
export interface NodePlace {
  readonly level: number;
  readonly index: number;
}

/** Where a member stands in which tree, and the siblings on its way to the root, lowest first. */
export interface InclusionProof {
  /** 0 <= index < treeSize. */
  readonly index: number;
  /** The number of members. */
  readonly treeSize: number;
  /** Hashes of 32 bytes, at most log2(treeSize) rounded up. */
  readonly path: readonly Uint8Array[];
}

/**
 * The nodes that the proof of a member consists of, lowest first. A node without a partner rises
 * unchanged, so its level adds nothing. @throws {AssertionError} when the index is out of range
 */
export function proofPlaces(index: number, treeSize: number): readonly NodePlace[] {
  assert(Number.isSafeInteger(index) && 0 <= index && index < treeSize, "a member has a place");
  const places: NodePlace[] = [];
  let at = index;
  let last = treeSize - 1;
  for (let level = 0; last > 0; level++) {
    const sibling = at % 2 === 0 ? at + 1 : at - 1;
    if (sibling <= last) places.push({ level, index: sibling });
    at = Math.floor(at / 2);
    last = Math.floor(last / 2);
  }
  return places;
}

/**
 * The nodes from a leaf up to the root, both included, as they follow from a proof. Undefined if
 * the proof cannot belong to this place: wrong index, wrong number of hashes, or hashes of another
 * length. @throws never. Source: RFC 9162, 2.1.3.2
 */
export function nodesOfProof(
  leaf: Uint8Array,
  { index, treeSize, path }: InclusionProof,
  hash: Sha256 = sha256,
): readonly Uint8Array[] | undefined {
  const isPlace = Number.isSafeInteger(index) && Number.isSafeInteger(treeSize) &&
    0 <= index && index < treeSize;
  if (!isPlace || ![leaf, ...path].every(({ length }) => length === hashBytes)) return undefined;
  const places = proofPlaces(index, treeSize);
  if (places.length !== path.length) return undefined;
  const nodes = [leaf];
  let node = leaf;
  for (const [step, sibling] of path.entries()) {
    node = isLeft(places[step]) ? nodeHash(sibling, node, hash) : nodeHash(node, sibling, hash);
    nodes.push(node);
  }
  return nodes;
}

/** Whether a sibling is the left one of its pair: then its index is even. */
export function isLeft(place: NodePlace | undefined): boolean {
  return place !== undefined && place.index % 2 === 0;
}

/** Whether the proof leads from this leaf hash to this root. @throws never */
export function provesMember(
  leaf: Uint8Array,
  proof: InclusionProof,
  { root, hash = sha256 }: { readonly root: Uint8Array; readonly hash?: Sha256 },
): boolean {
  const found = nodesOfProof(leaf, proof, hash)?.at(-1);
  return found !== undefined && found.length === root.length &&
    found.every((byte, index) => byte === root[index]);
}
