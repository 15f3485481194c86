// The list of a full segment's records, so that a rebuild or rescue need not seek to each header.
// It is a file of its own, because a block at the end of a segment could imitate a footer.
//
//   for each record: its header | u8 shard point, or 0
//   then: f64 the segment's modification time in seconds | u32 CRC-32 of all before
//
// Lists are optional and never synced. One counts only while its segment has the same length,
// modification time and last header. Otherwise the caller reads the segment itself.
//
// Invariant: a list is written only after all its records were synced, so none of them is torn.

import { Buffer } from "node:buffer";
import { basename, dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import { syncGroupBytesMax } from "../../../../shared/base/disk_limits.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { readAt, removeIfThere } from "../../../platform/disk/durable_file.ts";
import { type FoundRecord, headerFor, parseHeader, recordHeaderBytes } from "./segment_format.ts";

/** With more records, the headers are so close together that reading them needs no seeks. */
export const listedRecordsMax = 4_096;
/** A shorter segment is read about as fast as the end of any other. */
const listedBytesMin = syncGroupBytesMax;
const entryBytes = recordHeaderBytes + 1;
const trailerBytes = 12;

/** A block of `bytes` bytes. Only a shard has a point. */
export interface ListEntry {
  readonly cid: Cid;
  readonly bytes: number;
  readonly point?: number | undefined;
}

/** Saves the list of a closed segment, if `entries` are all its records. @throws never */
export async function writeSegmentList(
  segment: string,
  entries: readonly ListEntry[],
): Promise<void> {
  const size = entries.reduce((sum, { bytes }) => sum + recordHeaderBytes + bytes, 0);
  if (size < listedBytesMin) return;
  try {
    const info = await Deno.stat(segment);
    if (info.size !== size) return;
    const list = Buffer.alloc(entries.length * entryBytes + trailerBytes);
    for (const [at, entry] of entries.entries()) {
      list.set(headerFor(entry), at * entryBytes);
      list[at * entryBytes + recordHeaderBytes] = entry.point ?? 0;
    }
    list.writeDoubleBE(modifiedSeconds(info), list.length - trailerBytes);
    list.writeUInt32BE(crc32(list.subarray(0, -4)), list.length - 4);
    await Deno.mkdir(dirname(listPath(segment)), { recursive: true });
    await Deno.writeFile(listPath(segment), list);
  } catch {
    // The segment is complete without a list, and the next block reports a failed disk.
  }
}

/** The records of an open segment; undefined without a valid list. @throws never */
export function readSegmentList(
  segment: string,
  file: Deno.FsFile,
): (FoundRecord & ListEntry)[] | undefined {
  try {
    const info = file.statSync();
    if (info.size < listedBytesMin) return undefined;
    const list = Buffer.from(Deno.readFileSync(listPath(segment)));
    if (list.readUInt32BE(list.length - 4) !== crc32(list.subarray(0, -4))) return undefined;
    if (list.readDoubleBE(list.length - trailerBytes) !== modifiedSeconds(info)) return undefined;
    const records: (FoundRecord & ListEntry)[] = [];
    for (let at = 0; at < list.length - trailerBytes; at += entryBytes) {
      const header = parseHeader(list.subarray(at, at + recordHeaderBytes));
      if (header === undefined) return undefined;
      const offset = records.at(-1)?.end ?? 0;
      const end = offset + recordHeaderBytes + header.bytes;
      records.push({ ...header, offset, end, point: list[at + recordHeaderBytes] });
    }
    const last = records.at(-1);
    if (last?.end !== info.size) return undefined;
    const stored = parseHeader(readAt(file, last.offset, recordHeaderBytes));
    return stored?.cid === last.cid ? records : undefined;
  } catch {
    return undefined; // missing, cut short or unreadable
  }
}

/** Removes the list of a segment, if it has one. @throws disk errors */
export async function removeSegmentList(segment: string): Promise<void> {
  await removeIfThere(listPath(segment));
}

/** The suffix keeps `rescue` from taking the list for a segment. */
function listPath(segment: string): string {
  return join(dirname(segment), "..", "lists", `${basename(segment)}.list`);
}

/** Whole seconds survive a move to most other file systems. */
function modifiedSeconds({ mtime }: Deno.FileInfo): number {
  return Math.floor((mtime?.getTime() ?? NaN) / 1_000);
}
