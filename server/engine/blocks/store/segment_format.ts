// The format of segments: files that hold many blocks, one record after the other. Each record
// names its block, so the index can be rebuilt from the segments alone.
//
//   "SkyB" | u32 bytes of the block | CID, 36 bytes | u32 CRC-32 of all before | the block
//
// A place is one number of 64 bits: the upper half is the segment, and the lower half is the offset
// of the record in it. Places below the first segment belong to loose blocks of earlier versions
// (loose_blocks.ts).
//
// Segment numbers only grow, because recovery relies on their order. There are 2^31 of them. So a
// place is a bigint: a JavaScript number would be exact only below segment 2^21.
//
// Invariant: the writer appends a group of records only after it has synced the one before. So
// after a crash, only the last `syncGroupBytesMax` bytes of a file can hold a header without its
// block.

import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import type { Cid } from "../../../../shared/base/ids.ts";
import { syncGroupBytesMax } from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { cidBytes, cidToBytes } from "../../../../shared/blocks/cid.ts";
import { parseBlockId } from "../../../../shared/blocks/shard_id.ts";
import { readAt } from "../../../platform/disk/durable_file.ts";
import { matches } from "./verified_store.ts";

/** The length of a record's header. The SQL of block_index.ts uses this number too. */
export const recordHeaderBytes = 48;

const magic = 0x536b7942;
const searchBytes = 1024 * 1024;
const crcAt = recordHeaderBytes - 4;

/** The segment of a place: 1 and up; 0 and below for loose blocks. @throws never */
export const segmentOf = (place: bigint): number => Number(place >> 32n);
/** The offset of a place's record in its segment. @throws never */
export const offsetOf = (place: bigint): number => Number(BigInt.asUintN(32, place));
/** The place at an offset of a segment. @throws never */
export const placeAt = (segment: number, offset: number): bigint =>
  (BigInt(segment) << 32n) + BigInt(offset);

/** The header of a block's record. @throws {AssertionError} when the CID is not canonical */
export function headerOf(block: { cid: Cid; bytes: Uint8Array }): Uint8Array {
  return headerFor({ cid: block.cid, bytes: block.bytes.length });
}

/** As headerOf(), for a block of which only the size is at hand. */
export function headerFor(block: Pick<FoundRecord, "cid" | "bytes">): Uint8Array {
  const header = Buffer.allocUnsafe(recordHeaderBytes);
  header.writeUInt32BE(magic, 0);
  header.writeUInt32BE(block.bytes, 4);
  header.set(cidToBytes(block.cid), 8);
  header.writeUInt32BE(crc32(header.subarray(0, crcAt)), crcAt);
  return header;
}

/** A record found in a segment; `end` is where the next one begins. */
export interface FoundRecord {
  readonly cid: Cid;
  readonly bytes: number;
  readonly offset: number;
  readonly end: number;
}

/**
 * Lists complete records of an open segment from an offset on. It reads headers, and blocks only
 * where one may be torn. It goes on after damage, since compaction deletes what has no row.
 * @throws disk errors
 */
export function* scanRecords(file: Deno.FsFile, from: number): Generator<FoundRecord> {
  const { size } = file.statSync();
  // After damage, a header may be part of a block that holds a segment itself.
  let isSure = true;
  for (let offset = from; offset + recordHeaderBytes <= size;) {
    const header = parseHeader(readAt(file, offset, recordHeaderBytes));
    const end = offset + recordHeaderBytes + (header?.bytes ?? 0);
    if (header !== undefined && end > size && isSure) return;
    const mayBeWrong: boolean = !isSure || offset >= size - syncGroupBytesMax;
    const isWhole: boolean = header !== undefined && end <= size &&
      (!mayBeWrong || matches(header.cid, readAt(file, end - header.bytes, header.bytes)));
    if (header !== undefined && isWhole) yield { ...header, offset, end };
    isSure &&= header !== undefined;
    offset = isSure || isWhole ? end : nextMagic(file, { from: offset + 1, size, read: readAt });
  }
}

/** Where the next header may begin; `size` when nowhere. @throws as `read` */
export function nextMagic(
  file: Deno.FsFile,
  { from, size, read }: {
    readonly from: number;
    readonly size: number;
    readonly read: (file: Deno.FsFile, offset: number, length: number) => Uint8Array;
  },
): number {
  // Small blocks lie close together, so the search begins with little.
  for (let [at, length] = [from, 4_096]; at < size; length = Math.min(searchBytes, 2 * length)) {
    const found = Buffer.from(read(file, at, Math.min(length + 3, size - at))).indexOf("SkyB");
    if (found >= 0) return at + found;
    at += length;
  }
  return size;
}

/** The block that a header announces; undefined for other bytes. */
export function parseHeader(header: Uint8Array): Pick<FoundRecord, "cid" | "bytes"> | undefined {
  const view = new DataView(header.buffer, header.byteOffset, header.length);
  const bytes = view.getUint32(4);
  if (view.getUint32(0) !== magic || bytes > blockBytesMax) return undefined;
  if (view.getUint32(crcAt) !== crc32(header.subarray(0, crcAt))) return undefined;
  const cid = parseBlockId(header.subarray(8, 8 + cidBytes));
  return cid && { cid, bytes };
}
