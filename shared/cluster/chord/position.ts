// Positions on the Chord ring: numbers from 0 to the size of its circle, clockwise. A node lies at
// the SHA-256 of its peer id. Lessons and simulations use smaller circles.

import { sha256Text, toHex } from "../../base/hash.ts";
import type { NodeId } from "../../base/ids.ts";

/** Positions on the ring of real nodes. */
export const fullCircle = 2n ** 256n;

/** The place of a peer: the SHA-256 of its id. @throws never */
export function positionOf(peer: NodeId): bigint {
  return BigInt(`0x${toHex(sha256Text(peer))}`);
}

/**
 * True if `at` lies on the arc that runs clockwise from `from` to `to`, without its ends. The arc
 * from a position to itself is the whole circle without that position.
 * Source: Zave, Reasoning about Identifier Spaces, IEEE TSE 43(12), 2017.
 */
export function isBetween(at: bigint, { from, to }: { from: bigint; to: bigint }): boolean {
  return from < to ? from < at && at < to : at > from || at < to;
}
