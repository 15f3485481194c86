// Returns the space of removed blocks to the disk. It takes the segment with the fewest used bytes
// and moves a few blocks at a time from its end. Then it cuts the file after the last remaining
// block. This needs little free space, so it also works on a full disk.
//
// Invariants: old bytes go only after the new place and its row are on disk. A block moves in its
// own turn, so no removal or renewal is lost. Only verified bytes move. Compaction touches a
// segment only when all its records are entered (emptiestSegment).

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  appendBytesMax,
  segmentWasteShare,
  segmentWasteShareFull,
} from "../../../../shared/base/disk_limits.ts";
import { deleteSegment, type SegmentRow, usedOf } from "./segment_rows.ts";
import { lastBlocks } from "./block_index.ts";
import type { StoreDisk } from "./block_paths.ts";
import type { BlockReader } from "./block_reader.ts";
import type { BlockSpace } from "./block_space.ts";
import type { BufferedIndex } from "./buffered_index.ts";
import { freeAtOnce } from "../../../platform/disk/disk_space.ts";
import type { KeyedTurns } from "../../../platform/work/keyed_turns.ts";
import { removeLooseFiles, removeLooseFolders } from "./loose_blocks.ts";
import { offsetOf, recordHeaderBytes } from "./segment_format.ts";
import { removeSegmentList } from "./segment_list.ts";
import type { SegmentWriter } from "./segment_writer.ts";

/** The parts of the store that compaction needs. */
export interface CompactionParts extends StoreDisk {
  readonly index: BufferedIndex;
  readonly space: BlockSpace;
  readonly reader: BlockReader;
  readonly writer: SegmentWriter;
  readonly turns: KeyedTurns<Cid>;
  readonly segmentBytes: number;
  readonly emptiestSegment: () => Promise<SegmentRow | undefined>;
}

/** A block's verified bytes; undefined when it is not held, or bad and now in quarantine. */
export type ReadChecked = (cid: Cid) => Promise<Uint8Array | undefined>;

/** For each block this thread does one read and one hash. */
const blocksAtOnce = 64;

/**
 * Moves some blocks out of the segment with the most free space.
 * @returns bytes moved, or undefined when nothing is due or the disk is too full
 * @throws {SkyringError} disk_failed, busy; disk errors as they are
 */
export async function compact(
  parts: CompactionParts,
  read: ReadChecked,
): Promise<number | undefined> {
  const { database, writer, segmentBytes } = parts;
  const hasSpace = parts.space.pressure(segmentBytes) === "none";
  const share = hasSpace ? segmentWasteShare : segmentWasteShareFull;
  const wasteMax = share * segmentBytes;
  await database.preload([writer.end.segment], (id) => usedOf(database, id));
  const { segment, end } = writer.end;
  // Without room for rows, nothing can move. Segments without blocks can still make room.
  const mayMove = await isEntered(parts);
  if (mayMove && end - usedOf(database, segment) > wasteMax) writer.leaveSegment();
  const due = await parts.emptiestSegment();
  if (due === undefined || (due.id > 0 && segmentBytes - due.used <= wasteMax)) return undefined;
  let bytes = 0;
  const moves: Promise<boolean>[] = [];
  for (
    const block of await database.whenCached(() =>
      lastBlocks(database, { segment: due.id, limit: blocksAtOnce })
    )
  ) {
    bytes += block.bytes;
    if (bytes > appendBytesMax || !mayMove) break;
    moves.push(move(parts, { ...block, read }));
  }
  const hadRoom = (await Promise.all(moves)).every(Boolean);
  const areEntered = mayMove && await isEntered(parts);
  await giveBack(parts, due.id);
  return hadRoom && areEntered ? bytes : undefined;
}

/** Commits the rows that wait in memory. @returns false when the disk is too full for that */
async function isEntered({ index }: CompactionParts): Promise<boolean> {
  return await undefinedIf("metadata_full", index.enter().then(() => true)) ?? false;
}

/** Moves one block. @returns false when the disk is full even without the reserve */
async function move(
  { index, space, writer, turns, now }: CompactionParts,
  { cid, place, read }: { readonly cid: Cid; readonly place: bigint; readonly read: ReadChecked },
): Promise<boolean> {
  const bytes = await read(cid);
  if (bytes === undefined) return true;
  return await turns.run(cid, async () => {
    const row = index.find(cid);
    if (row?.place !== place) return true;
    const block = { cid, bytes, kind: row.kind, at: now(), moved: true };
    if (await writer.write(block)) return true;
    await space.noteDiskFull();
    return await writer.write(block);
  });
}

/** Cuts a segment after its last block, or removes an empty segment. */
async function giveBack(parts: CompactionParts, segment: number): Promise<void> {
  const { database, paths, reader, space } = parts;
  const last = lastBlocks(database, { segment, limit: 1 })[0];
  if (segment === 0 && last === undefined) {
    await removeLooseFolders(parts).finally(() => parts.index.reread());
  } else if (segment < 1) await removeLooseFiles(parts);
  else if (last === undefined) {
    reader.forget(paths.segment(segment));
    await removeSegmentList(paths.segment(segment));
    await freeAtOnce(paths.segment(segment));
    // A file that came back after a power cut would bring its removed blocks back.
    await parts.writer.syncRemoval();
  } else {
    const end = offsetOf(last.place) + recordHeaderBytes + last.bytes;
    await Deno.truncate(paths.segment(segment), end);
  }
  if (last === undefined) await parts.index.change([], deleteSegment(segment));
  await space.recover(true);
}
