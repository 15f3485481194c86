// Messages of the block protocol `/skyring/<group>/block/1.0.0`, inside frames (frame.ts).
// The side that opened the stream asks; the other answers on the same stream.
//
//   asks      want    cid                         have    flags u8 | cid ...
//             put     block kind u8 | cid | bytes cancel  (the id of a want)
//             seek    as have: which of these tabs of the answering node hold
//             relay   as want: from here, or from a tab of the answering node
//             part    cid | from u32 | to u32: these bytes of a block, as a block frame
//   answers   block   bytes                       absent, busy   (empty)
//             held    bitmap, lowest bit first    stored  outcome u8
//   both      credit  u32 bytes that may now be sent in block or put frames
//
// A CID is sent as its 36 bytes: version 1, codec raw (0x55) or dag-pb (0x70), sha2-256 (0x12),
// length 32, digest. Block bytes follow their header unchanged. Between members of a pool with
// shards, a shard id may stand for a CID. Flags: 1 renews leases, 2 counts shards at any point.

import type { Cid } from "../base/ids.ts";
import { blockBytesMax, haveCidsMax } from "../base/limits.ts";
import type { BlockKind } from "../blocks/block_store.ts";
import { cidBytes, cidToBytes } from "../blocks/cid.ts";
import { isShardId, parseBlockId } from "../blocks/shard_id.ts";

/** Frame kinds of the block protocol. */
export const blockFrame = {
  want: 1,
  have: 2,
  put: 3,
  cancel: 4,
  credit: 5,
  seek: 6,
  relay: 7,
  part: 8,
  block: 16,
  absent: 17,
  busy: 18,
  held: 19,
  stored: 20,
} as const;

/**
 * The ID that marks a zero-byte flow-control credit as a progress report, meaning that a block is
 * still being received. A server announces support by sending one report when the stream opens.
 */
export const progressId = 2 ** 32 - 1;

/** Bytes of a put before the block itself. */
export const putHeaderBytes = 1 + cidBytes;
/** Bytes of the payload of a part frame. */
export const partBytes = cidBytes + 8;
/** Largest payload of any frame of this protocol. */
export const blockPayloadBytesMax = putHeaderBytes + blockBytesMax;

const [leaseFlag, anyPointFlag] = [1, 2];

/** The question which of some blocks a peer holds. */
export interface Have {
  readonly lease: boolean;
  /** Whether a shard counts although its point is not the peer's. */
  readonly anyPoint?: boolean | undefined;
  readonly cids: readonly Cid[];
}

/** Bytes [from, to) of a block or shard. */
export interface BlockPart {
  readonly cid: Cid;
  readonly from: number;
  readonly to: number;
}

/** The result of a put. */
export type StoredOutcome = "ok" | "full" | "busy" | "refused";
const storedOutcomes: readonly StoredOutcome[] = ["ok", "full", "busy", "refused"];

/** Payload of a part. @returns Uint8Array[44] */
export function encodePart({ cid, from, to }: BlockPart): Uint8Array {
  const payload = new Uint8Array(partBytes);
  payload.set(cidToBytes(cid));
  const view = new DataView(payload.buffer);
  view.setUint32(cidBytes, from);
  view.setUint32(cidBytes + 4, to);
  return payload;
}

/** Reads a part; undefined when it is malformed, empty or beyond any block. @throws never */
export function decodePart(payload: Uint8Array): BlockPart | undefined {
  if (payload.length !== partBytes) return undefined;
  const cid = parseBlockId(payload.subarray(0, cidBytes));
  const view = new DataView(payload.buffer, payload.byteOffset + cidBytes);
  const [from, to] = [view.getUint32(0), view.getUint32(4)];
  return cid !== undefined && from < to && to <= blockBytesMax ? { cid, from, to } : undefined;
}

/** Payload of a have. @returns Uint8Array[1 + 36 n] */
export function encodeHave(have: Have): Uint8Array {
  const payload = new Uint8Array(1 + cidBytes * have.cids.length);
  // A node that knows no shards would refuse the flag.
  const anyPoint = have.anyPoint === true && have.cids.some(isShardId);
  payload[0] = (have.lease ? leaseFlag : 0) | (anyPoint ? anyPointFlag : 0);
  have.cids.forEach((cid, index) => payload.set(cidToBytes(cid), 1 + index * cidBytes));
  return payload;
}

/** Reads a have; undefined when it is malformed or has too many CIDs. @throws never */
export function decodeHave(
  payload: Uint8Array,
): Have | undefined {
  const flag = payload[0];
  const count = (payload.length - 1) / cidBytes;
  if (flag === undefined || flag > (leaseFlag | anyPointFlag)) return undefined;
  if (!Number.isInteger(count) || count > haveCidsMax) return undefined;
  const cids: Cid[] = [];
  for (let index = 0; index < count; index++) {
    const start = 1 + index * cidBytes;
    const cid = parseBlockId(payload.subarray(start, start + cidBytes));
    if (cid === undefined) return undefined;
    cids.push(cid);
  }
  const lease = (flag & leaseFlag) !== 0;
  if ((flag & anyPointFlag) === 0) return { lease, cids };
  return cids.some(isShardId) ? { lease, anyPoint: true, cids } : undefined;
}

/** Payload of a held. @returns Uint8Array[ceil(n / 8)] */
export function encodeHeld(held: readonly boolean[]): Uint8Array {
  const payload = new Uint8Array(Math.ceil(held.length / 8));
  held.forEach((has, index) => {
    if (has) payload[index >> 3] = (payload[index >> 3] ?? 0) | (1 << (index & 7));
  });
  return payload;
}

/** Reads a held with `count` answers; undefined when its length is wrong. @throws never */
export function decodeHeld(payload: Uint8Array, count: number): boolean[] | undefined {
  if (payload.length !== Math.ceil(count / 8)) return undefined;
  const has = (index: number) => (((payload[index >> 3] ?? 0) >> (index & 7)) & 1) === 1;
  return Array.from({ length: count }, (_, index) => has(index));
}

/** Header of a put's payload; the block's bytes follow it. @returns Uint8Array[37] */
export function encodePutHeader(put: { readonly kind: BlockKind; readonly cid: Cid }): Uint8Array {
  const header = new Uint8Array(putHeaderBytes);
  header[0] = put.kind === "leaf" ? 0 : 1;
  header.set(cidToBytes(put.cid), 1);
  return header;
}

/** Reads a put's header, or undefined when it is malformed. @throws never */
export function decodePutHeader(
  header: Uint8Array,
): { readonly kind: BlockKind; readonly cid: Cid } | undefined {
  const flag = header[0];
  if (header.length !== putHeaderBytes || flag === undefined || flag > 1) return undefined;
  const cid = parseBlockId(header.subarray(1));
  if (cid === undefined) return undefined;
  return { kind: flag === 0 ? "leaf" : "inner", cid };
}

/** Payload of a stored. @returns Uint8Array[1] */
export function encodeStored(outcome: StoredOutcome): Uint8Array {
  return Uint8Array.of(storedOutcomes.indexOf(outcome));
}

/** Reads a stored, or undefined when it is malformed. @throws never */
export function decodeStored(payload: Uint8Array): StoredOutcome | undefined {
  return payload.length === 1 ? storedOutcomes[payload[0] ?? 255] : undefined;
}

/**
 * Payload of a credit. One of 0 bytes says that its sender answers part frames. A tab does not,
 * and would end the stream at one. @returns Uint8Array[4]
 */
export function encodeCredit(bytes: number): Uint8Array {
  const payload = new Uint8Array(4);
  new DataView(payload.buffer).setUint32(0, bytes);
  return payload;
}

/** Reads a credit in bytes, or undefined when it is malformed. @throws never */
export function decodeCredit(payload: Uint8Array): number | undefined {
  if (payload.length !== 4) return undefined;
  return new DataView(payload.buffer, payload.byteOffset, 4).getUint32(0);
}
