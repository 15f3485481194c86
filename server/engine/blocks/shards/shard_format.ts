// The bytes of a shard, on a disk and on a line:
//
//   u32 CRC-32 of the leaf's digest and all that follows | u8 point | u8 need | u32 size of the
//   leaf | value
//
// The CRC finds damage, and a shard that lies under the id of another leaf. Only the CID of the
// decoded leaf proves that the value is right.

import { crc32 } from "node:zlib";
import { needMax } from "../../../../shared/base/code_limits.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { blockBytesMax, chunkBytesLarge } from "../../../../shared/base/limits.ts";
import { digestOf } from "../../../../shared/blocks/cid.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";

/** Bytes of a shard before its value. */
export const shardHeaderBytes = 10;

const [pointAt, needAt, sizeAt] = [4, 5, 6];
/** Values are padded to whole cache lines. */
const columnBytes = 64;

/** Bytes of the value of each shard of a leaf. */
export function valueBytesOf(leafBytes: number, need: number): number {
  return Math.max(1, Math.ceil(leafBytes / need / columnBytes)) * columnBytes;
}

/** Bytes that one holder stores for a leaf: a shard, or with a `need` of 1 the leaf itself. */
export function storedBytesOf(leafBytes: number, need: number): number {
  return need === 1 ? leafBytes : shardHeaderBytes + valueBytesOf(leafBytes, need);
}

/** The sizes in which a leaf is stored: whole, and as a shard of each code. */
export function storedSizesOf(leafBytes: number): number[] {
  return Array.from({ length: needMax }, (_, at) => storedBytesOf(leafBytes, at + 1));
}

/** Whether a block of this size is a full leaf of a large file, or a shard of one. */
export function isOfLargeLeaf(bytes: number): boolean {
  const need = Math.max(1, Math.round(chunkBytesLarge / bytes));
  return need <= needMax && bytes === storedBytesOf(chunkBytesLarge, need);
}

/** The point of a shard, 0 to 255. The first bytes of the shard are enough. */
export function pointOfShard(shard: Uint8Array): number {
  return shard[pointAt] ?? 0;
}

/** The size of the leaf that an intact shard belongs to. */
export function leafBytesOfShard(shard: Uint8Array): number {
  return viewOf(shard).getUint32(sizeAt);
}

/** Writes the header of a shard whose value is in place. */
export function sealShard(
  shard: Uint8Array,
  { id, point, leafBytes }: {
    readonly id: Cid;
    readonly point: number;
    readonly leafBytes: number;
  },
): void {
  const view = viewOf(shard);
  view.setUint8(pointAt, point);
  view.setUint8(needAt, needOf(id));
  view.setUint32(sizeAt, leafBytes);
  view.setUint32(0, checksumOf(id, shard));
}

/** Whether bytes are a well-formed shard of this id, with the right CRC. */
export function isIntactShard(id: Cid, shard: Uint8Array): boolean {
  if (shard.length < shardHeaderBytes || shard[needAt] !== needOf(id)) return false;
  const leafBytes = leafBytesOfShard(shard);
  return leafBytes <= blockBytesMax && shard.length === storedBytesOf(leafBytes, needOf(id)) &&
    viewOf(shard).getUint32(0) === checksumOf(id, shard);
}

function checksumOf(id: Cid, shard: Uint8Array): number {
  return crc32(shard.subarray(pointAt), crc32(digestOf(id)));
}

function viewOf(shard: Uint8Array): DataView {
  return new DataView(shard.buffer, shard.byteOffset, shard.length);
}
