// The read side of the block store (block_files.ts): whole blocks, ranges and batches of small
// blocks, with their checksums. It tells a damaged block from a failed disk.

import { Buffer } from "node:buffer";
import { messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { spansOf } from "../../../../shared/base/spans.ts";
import type { BlockAtPlace, NewBlock, ReadOptions } from "../../../../shared/blocks/block_store.ts";
import type { BlockPart } from "../../../../shared/peer/block_message.ts";
import { type BlockRow, hasSumsAt, placeOfListed, putSums, putSumsAt } from "./block_index.ts";
import {
  type LeafRange,
  makeSums,
  matchesSums,
  needsSums,
  piecesAround,
  stepOfSums,
} from "./block_sums.ts";
import type { CompactionParts } from "./compaction.ts";
import { isOutOfHandles, isUnreadable } from "../../../platform/disk/disk_errors.ts";
import { explainDiskError } from "../../../platform/disk/disk_failure.ts";
import { readSmallBlock } from "./loose_blocks.ts";
import { offsetOf, parseHeader, recordHeaderBytes, segmentOf } from "./segment_format.ts";
import { matches } from "./verified_store.ts";

/** Blocks that are read together share a buffer, so the unused bytes between them are limited. */
const smallSpans = { gapBytesMax: 8 * KiB, bytesMax: 512 * KiB };

interface ReadParts extends CompactionParts {
  readonly release?: ((bytes: Uint8Array) => void) | undefined;
}

/** A block's unverified bytes; undefined if the store lacks it. @throws {SkyringError} corrupt */
export async function getBytes(
  parts: ReadParts,
  cid: Cid,
  how?: ReadOptions,
): Promise<Uint8Array | undefined> {
  let row = await parts.index.load(cid);
  while (row !== undefined) {
    const bytes = await readRow(parts, cid, { ...row, ...how });
    if (bytes !== undefined) return bytes;
    // The block was moved, removed or lost during the read. Its present row tells which.
    const again = parts.index.find(cid);
    if (again?.place === row.place) {
      // Somebody removed or cut this file, so blocks that are appended to it would be lost, too.
      if (segmentOf(row.place) === parts.writer.end.segment) parts.writer.leaveSegment();
      throw await missing(parts, cid);
    }
    row = again;
  }
  return undefined;
}

/** See BlockFiles.getSummed(). */
export async function getSummed(
  parts: ReadParts,
  leaf: LeafRange | Pick<LeafRange, "cid">,
): Promise<Uint8Array | undefined> {
  const { cid } = leaf;
  const row = await parts.database.whenCached(() => parts.index.findSummed(cid));
  if (row === undefined) return undefined;
  const { sums, bytes: size } = row;
  const range = "size" in leaf ? leaf : { size, from: 0, to: size };
  if (range.size !== size) return undefined;
  const { from, to } = piecesAround(range, stepOfSums(sums, size));
  const pieces = await undefinedIf("corrupt", readPart(parts, row, { cid, from, to }));
  if (pieces === undefined || !matchesSums(pieces, { sums, size, from })) return undefined;
  return pieces.subarray(range.from - from, range.to - from);
}

/** See BlockFiles.getSmall(). */
export async function getSmall(
  parts: ReadParts,
  cids: readonly Cid[],
  bytesMax: number,
): Promise<Map<Cid, Uint8Array>> {
  const placed = await parts.index.loadPlaces([...new Set(cids)]);
  // Only in a segment is a place an offset.
  const small = placed.filter(({ bytes, place }) => bytes <= bytesMax && segmentOf(place) > 0);
  const found = new Map<Cid, Uint8Array>();
  const extents = small.map(({ cid, bytes, place }) => (
    { cid, place, file: segmentOf(place), offset: offsetOf(place), length: bytes }
  ));
  await Promise.all(
    spansOf(extents, smallSpans).map(async ({ start, end, members }) => {
      const [{ cid, place }] = members;
      const span = await undefinedIf("corrupt", readRow(parts, cid, { place, bytes: end - start }));
      for (const { cid, offset, length } of members) {
        const bytes = span?.subarray(offset - start, offset - start + length);
        if (bytes !== undefined && matches(cid, bytes)) found.set(cid, bytes);
      }
    }),
  );
  return found;
}

/** Takes the block's size from its record's header, which is on the disk just before it. */
export async function readInPlace(
  parts: ReadParts,
  block: BlockAtPlace,
): Promise<Uint8Array | undefined> {
  const { paths, reader } = parts;
  const place = placeOfListed(block);
  if (segmentOf(place) < 1) return undefined;
  const path = paths.segment(segmentOf(place));
  const start = await reader.read(
    { path, offset: offsetOf(place), bytes: recordHeaderBytes },
    true,
  );
  const size = start && parseHeader(start)?.bytes;
  if (size === undefined) return undefined;
  const bytes = await readRow(parts, block.cid, { place, bytes: size, fromDisk: true });
  return bytes !== undefined && matches(block.cid, bytes) ? bytes : undefined;
}

/** Hashes a listed block on the disk. @returns its size; undefined if it is not intact there */
export async function verifyInPlace(
  parts: ReadParts,
  block: BlockAtPlace,
): Promise<number | undefined> {
  const bytes = await readInPlace(parts, block);
  if (bytes === undefined) return undefined;
  const size = bytes.length;
  // The block is intact even if this fails. The database itself reports a failed disk.
  await addMissingSums(parts, { cid: block.cid, place: placeOfListed(block), bytes }).catch(() =>
    undefined
  );
  parts.release?.(bytes);
  return size;
}

/** Stores the checksums of a verified leaf that has none, as after an upgrade or a rebuild. */
async function addMissingSums(
  { database, space }: ReadParts,
  { cid, place, bytes }: Omit<NewBlock, "kind"> & Pick<BlockRow, "place">,
): Promise<void> {
  if (!needsSums(cid, bytes.length) || space.isDiskFull()) return;
  if (await database.whenCached(() => hasSumsAt(database, place))) return;
  const sums = makeSums(cid, bytes);
  if (sums) await database.write([putSumsAt({ cid, place }, sums)], { synced: false });
}

/** Gives checksums to a block of an earlier release or of a recovery, and replaces damaged ones. */
export function noteHashed({ index, database }: ReadParts, cid: Cid, bytes: Uint8Array): void {
  const sums = makeSums(cid, bytes);
  if (sums === undefined) return;
  const save = async () => {
    const known = (await database.whenCached(() => index.findSummed(cid)))?.sums;
    if (known !== undefined && Buffer.compare(known, sums) === 0) return;
    await database.write([putSums(cid, sums)], { synced: false });
  };
  // If this fails, the next read hashes again. The database itself reports a failed disk.
  save().catch(() => undefined);
}

/** Unverified bytes of a range; undefined if the block is not in a segment, or is shorter. */
export function readPart(
  parts: ReadParts,
  row: Pick<BlockRow, "bytes" | "place"> | undefined,
  { cid, from, to }: BlockPart,
): Promise<Uint8Array | undefined> {
  // Only in a segment is a place an offset.
  if (row === undefined || segmentOf(row.place) < 1 || to > row.bytes) {
    return Promise.resolve(undefined);
  }
  return readRow(parts, cid, { bytes: to - from, place: row.place + BigInt(from) });
}

async function readRow(
  { database, paths, reader }: ReadParts,
  cid: Cid,
  { bytes, place, fromDisk }: Pick<BlockRow, "bytes" | "place"> & ReadOptions,
): Promise<Uint8Array | undefined> {
  if (place < 0n) return readSmallBlock(database, place);
  const segment = segmentOf(place);
  const range = segment > 0
    ? { path: paths.segment(segment), offset: offsetOf(place) + recordHeaderBytes, bytes }
    : { path: paths.loose(offsetOf(place), cid), offset: 0, bytes };
  try {
    return await reader.read(range, fromDisk);
  } catch (thrown) {
    throw readError(thrown, { cid, path: range.path });
  }
}

/** Missing bytes concern one block. A missing folder (unmounted) means that the disk failed. */
async function missing({ paths }: ReadParts, cid: Cid): Promise<SkyringError> {
  try {
    await Deno.stat(paths.segments);
    return corrupt(cid, "its bytes are missing");
  } catch (cause) {
    const options = { data: { file: paths.root }, cause };
    return new SkyringError(
      "disk_failed",
      `Cannot read blocks: ${paths.root} is gone. Check that its disk is connected and mounted`,
      options,
    );
  }
}

/** `corrupt` leads to the removal of the block, so it is only for errors in its own bytes. */
function readError(
  thrown: unknown,
  { cid, path }: { readonly cid: Cid; readonly path: string },
): SkyringError {
  const state = `${path}: ${explainDiskError(thrown) ?? messageOf(thrown)}`;
  if (thrown instanceof SkyringError || isUnreadable(thrown)) return corrupt(cid, state, thrown);
  const options = { data: { cid }, cause: thrown, retriable: isOutOfHandles(thrown) };
  const code = options.retriable ? "busy" : "disk_failed";
  return new SkyringError(code, `Cannot read block ${cid}: ${state}`, options);
}

function corrupt(cid: Cid, state: string, cause?: unknown): SkyringError {
  return new SkyringError("corrupt", `Cannot read block ${cid}: ${state}`, {
    data: { cid },
    cause,
  });
}
