// Tokens are a node's points on the ring. Their number follows from its capacity, their positions
// from its id. So a resize only adds or removes the last tokens, and a roster carries none.
//
// One SHA-256 gives five positions, since the largest roster has two million tokens.

import { sha256Text, toHex } from "../../base/hash.ts";
import type { NodeId } from "../../base/ids.ts";
import { tokenCapacityUnitBytes, tokensMax, tokensMin, tokensPerUnit } from "../../base/limits.ts";
import { arcLength } from "./slot.ts";

const positionBytes = 6;
const positionsPerDigest = 5;

/** Number of tokens for `capacity` bytes: in proportion, within fixed bounds. */
export function tokenCount(capacity: number): number {
  const count = Math.round((tokensPerUnit * capacity) / tokenCapacityUnitBytes);
  return Math.min(tokensMax, Math.max(tokensMin, count));
}

/**
 * Positions of a node's first `count` tokens, not sorted. Token i is taken from SHA-256(`id/floor(i
 * / 5)`), from byte 6 (i mod 5) on: 14 bits of slot, 30 of offset.
 * @returns positions in [0, ringLength)
 */
export function tokenPositions(id: NodeId, count: number): Float64Array {
  const positions = new Float64Array(count);
  let digest = viewOf(new Uint8Array(0));
  for (let index = 0; index < count; index++) {
    const part = index % positionsPerDigest;
    if (part === 0) digest = viewOf(sha256Text(`${id}/${index / positionsPerDigest}`));
    const slot = digest.getUint16(part * positionBytes) >>> 2;
    const offset = digest.getUint32(part * positionBytes + 2) >>> 2;
    positions[index] = slot * arcLength + offset;
  }
  return positions;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Nodes from one to its successor, with their positions as hex; slots follow from tokens only. */
export function inRingOrder<T extends { readonly id: string }>(
  nodes: readonly T[],
): (T & { readonly position: string })[] {
  return nodes.map((node) => ({ ...node, position: toHex(sha256Text(node.id)) }))
    .sort((left, right) => left.position < right.position ? -1 : 1);
}
