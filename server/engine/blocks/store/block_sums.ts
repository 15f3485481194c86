// Checksums of large leaves, so that a node hashes a leaf only once. They are the states of one
// CRC-32 after each piece, or every second one in a large leaf. One pass checks any run of them:
//
//   0 --piece 0--> sum 0 --piece 1--> sum 1 ... last sum, the CRC-32 of the whole leaf
//
// A CRC finds damage but no forgery, so it is used only for this node's own disk.
//
// Invariant: sums are made only from bytes that this node has checked against their CID. So they
// depend on nothing but the CID, and stay right when the leaf moves or is stored again.

import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import type { Cid } from "../../../../shared/base/ids.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";

/** The unit in which parts of a leaf are checked. A smaller leaf is hashed fast enough. */
export const pieceBytes = 32 * KiB;
const sumBytes = 4;
/** A leaf with more pieces gets one sum for every two, since sums are much of a large database. */
const singlePiecesMax = 16;

/** Bytes [from, to) of a block. */
export interface ByteRange {
  readonly from: number;
  readonly to: number;
}

/** A range of a leaf that has `size` bytes. */
export interface LeafRange extends ByteRange {
  readonly cid: Cid;
  readonly size: number;
}

/** The whole pieces, of `step` bytes each, that cover a range. */
export function piecesAround(
  { size, from, to }: Omit<LeafRange, "cid">,
  step = pieceBytes,
): ByteRange {
  return { from: from - from % step, to: Math.min(size, Math.ceil(to / step) * step) };
}

/** How many bytes of a leaf each checksum covers: one piece or two, as their number shows. */
export function stepOfSums(sums: Uint8Array, size: number): number {
  return sums.length === sumBytes * Math.ceil(size / pieceBytes) ? pieceBytes : 2 * pieceBytes;
}

/** False for a small block, an inner one, and a shard, which has its own CRC. */
export function needsSums(cid: Cid, size: number): boolean {
  return size >= pieceBytes && !isShardId(cid) && codecOf(cid) === "raw";
}

/** The sums of a block, if it needs any. */
export function makeSums(cid: Cid, bytes: Uint8Array): Uint8Array | undefined {
  if (!needsSums(cid, bytes.length)) return undefined;
  const step = bytes.length > singlePiecesMax * pieceBytes ? 2 * pieceBytes : pieceBytes;
  const sums = Buffer.allocUnsafe(sumBytes * Math.ceil(bytes.length / step));
  let sum = 0;
  for (let at = 0; at < bytes.length; at += step) {
    sum = crc32(bytes.subarray(at, at + step), sum);
    sums.writeUInt32BE(sum, sumBytes * at / step);
  }
  return sums;
}

/** Whether `pieces`, which begin at byte `from` of a leaf of `size` bytes, match its sums. */
export function matchesSums(
  pieces: Uint8Array,
  { sums, size, from }: { readonly sums: Uint8Array; readonly size: number; readonly from: number },
): boolean {
  const step = stepOfSums(sums, size);
  if (sums.length !== sumBytes * Math.ceil(size / step) || pieces.length === 0) return false;
  const view = new DataView(sums.buffer, sums.byteOffset, sums.length);
  const sumUpTo = (end: number) =>
    end === 0 ? 0 : view.getUint32(sumBytes * (Math.ceil(end / step) - 1));
  return crc32(pieces, sumUpTo(from)) === sumUpTo(from + pieces.length);
}
