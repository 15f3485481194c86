// The ring is cut into equal arcs, the slots. Nodes place, compare and repair data by the slot. The
// slot follows from the name of a block or record alone.
//
//   position   slot index (14 bits) | offset in the arc (30 bits)     0 <= position < 2^44
//
// A block's slot comes from the digest in its CID, so nothing is hashed twice. A record's slot
// comes from the hash of its kind and name. With 44 bits, a position and a member's index fit
// together in one exact double (token_table.ts).

import { assert } from "../../base/assert.ts";
import { sha256Text } from "../../base/hash.ts";
import { asSlot, type Cid, type Slot } from "../../base/ids.ts";
import { slotCount } from "../../base/limits.ts";
import { RecentMap } from "../../base/recent_map.ts";

/** Bits of a slot's index, and of the offset inside its arc. */
const slotBits = 14;
const offsetBits = 30;
/** Positions in one arc, and on the whole ring. */
export const arcLength = 2 ** offsetBits;
export const ringLength = slotCount * arcLength;

const base32Digits = "abcdefghijklmnopqrstuvwxyz234567";
/** `b`, then the characters that spell version 1, raw or dag-pb, sha2-256 or a `need`, 32 bytes. */
const cidPattern = /^(?:bafkrei|bafybei|bafkq[egikmoq]i)[a-z2-7]{52}$/;

/** Each step of a change needs its name's digest. The limit covers both names of a page's files. */
const recentDigests = new RecentMap<string, Uint8Array>(1_024);

assert(slotCount === 2 ** slotBits, "a slot is the top bits of a digest");

/** Slot of a digest: its top 14 bits. `digest` has at least 2 bytes. @throws never */
export function slotOfDigest(digest: Uint8Array): Slot {
  const [high = 0, low = 0] = digest;
  return asSlot((high << 6) | (low >> 2));
}

/**
 * Slot of a block, read from the text of its CID. After `b`, 4 prefix bytes fill characters 1 to 6
 * and 2 bits of the 7th. The 14 bits after them are the digest's first.
 * @throws {AssertionError} when `cid` is not the text of a CID that Skyring stores
 */
export function slotOfCid(cid: Cid): Slot {
  assert(cidPattern.test(cid), "a block is named by a CIDv1 of sha2-256 in base32");
  const digit = (at: number) => base32Digits.indexOf(cid.charAt(at));
  return asSlot(((digit(7) & 7) << 11) | (digit(8) << 6) | (digit(9) << 1) | (digit(10) >> 4));
}

/** Digest of a record's name: SHA-256(`kind` NUL `name`). Two kinds never share a key. */
export function digestOfKey(key: { readonly kind: string; readonly name: string }): Uint8Array {
  return digestOfRegister(`${key.kind}\0${key.name}`);
}

/** The same for the text of a register key. Callers share the result, and must not change it. */
export function digestOfRegister(register: string): Uint8Array {
  let digest = recentDigests.get(register);
  if (digest === undefined) recentDigests.set(register, digest = sha256Text(register));
  return digest;
}

/** Slot of a record. @throws never */
export function slotOfKey(key: { readonly kind: string; readonly name: string }): Slot {
  return slotOfDigest(digestOfKey(key));
}

/** Slot of a position on the Chord ring, which is a digest as a number. @throws never */
export function slotOfPosition(position: bigint): Slot {
  return asSlot(Number(position >> BigInt(256 - slotBits)));
}

/** First position of a slot's arc. @throws never */
export function startOf(slot: Slot): number {
  return slot * arcLength;
}

/** Clockwise distance between two positions, in [0, ringLength). @throws never */
export function clockwise(span: { readonly from: number; readonly to: number }): number {
  const distance = span.to - span.from;
  return distance < 0 ? distance + ringLength : distance;
}
