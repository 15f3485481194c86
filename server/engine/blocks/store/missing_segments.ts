// Compares the index with the segment files at a start. A block whose file is gone or too short
// loses its row, so that nobody counts it as a copy and repair fetches it again.
//
// The file may only have been moved, or its disk may not be mounted. If it comes back, the next
// start enters its blocks again (block_recovery.ts).

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { statIfThere } from "../../../platform/disk/durable_file.ts";
import {
  deleteBlocksBeyond,
  deleteSegment,
  lastBlocks,
  listSegments,
  readTotals,
} from "./block_index.ts";
import type { StoreDisk } from "./block_paths.ts";
import { offsetOf, recordHeaderBytes } from "./segment_format.ts";

/**
 * Removes the rows of blocks that have no bytes. On a full disk they stay until they are read.
 * @returns how many blocks are gone @throws disk errors; as Database
 */
export async function dropMissingBlocks(
  { database, paths }: Omit<StoreDisk, "now">,
): Promise<number> {
  const before = readTotals(database).blocks;
  for (const { id } of listSegments(database)) {
    const last = id < 1 ? undefined : lastBlocks(database, { segment: id, limit: 1 })[0];
    if (last === undefined) continue;
    const size = (await statIfThere(paths.segment(id)))?.size;
    if ((size ?? 0) >= offsetOf(last.place) + recordHeaderBytes + last.bytes) continue;
    const statements = [deleteBlocksBeyond({ segment: id, size: size ?? 0 })];
    // Without this row, compaction leaves the file alone if it comes back.
    if (size === undefined) statements.push(deleteSegment(id));
    await undefinedIf("metadata_full", database.write(statements));
  }
  return before - readTotals(database).blocks;
}
