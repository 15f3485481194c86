// Compares the index with the segment files at a start. A block whose file is gone or too short
// loses its row, so that nobody counts it as a copy and repair fetches it again.
//
// The file may only have been moved, or its disk may not be mounted. If it comes back, the next
// start enters its blocks again (block_recovery.ts).

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Database, Statement } from "../../../platform/disk/database.ts";
import { ifExists } from "../../../platform/disk/disk_errors.ts";
import { nextTurn } from "../../../platform/work/clock.ts";
import { deleteSegment, listSegmentEnds, putSegmentEnd } from "./segment_rows.ts";
import { deleteBlocksBeyond, lastBlocks, readIndexed, readTotals } from "./block_index.ts";
import type { StoreDisk } from "./block_paths.ts";
import { offsetOf, recordHeaderBytes, segmentOf } from "./segment_format.ts";

const segmentsAtOnce = 256;

/**
 * Removes the rows of blocks that have no bytes. On a full disk they stay until they are read.
 * @returns how many blocks are gone @throws disk errors; as Database
 */
export async function dropMissingBlocks(
  { database, paths }: Omit<StoreDisk, "now">,
): Promise<number> {
  const before = readTotals(database).blocks;
  let page = listSegmentEnds(database, { after: 0, limit: segmentsAtOnce });
  for (let last = page.at(-1); last !== undefined; last = page.at(-1)) {
    const ends: Statement[] = [];
    for (const { id, bytes } of page) {
      // Nothing is served yet, and an asynchronous call takes eight times the CPU time.
      const size = ifExists(() => Deno.statSync(paths.segment(id)).size);
      if ((size ?? 0) >= (bytes ?? Infinity)) continue;
      // The recorded end is missing after an upgrade, and outdated if compaction has cut the file.
      const end = findEnd(database, id);
      if ((size ?? 0) < end) await dropBeyond(database, { segment: id, size });
      else if (id < segmentOf(readIndexed(database))) ends.push(putSegmentEnd({ id, bytes: end }));
    }
    if (ends.length > 0) {
      await undefinedIf("metadata_full", database.write(ends, { synced: false }));
    }
    if (page.length === segmentsAtOnce) await nextTurn();
    page = listSegmentEnds(database, { after: last.id, limit: segmentsAtOnce });
  }
  return before - readTotals(database).blocks;
}

/** Where the last block of a segment ends. On a large node, this takes two seeks. */
function findEnd(database: Database, segment: number): number {
  const [last] = lastBlocks(database, { segment, limit: 1 });
  return last === undefined ? 0 : offsetOf(last.place) + recordHeaderBytes + last.bytes;
}

async function dropBeyond(
  database: Database,
  { segment, size }: { readonly segment: number; readonly size: number | undefined },
): Promise<void> {
  const statements = [deleteBlocksBeyond({ segment, size: size ?? 0 })];
  // Without this row, compaction leaves the file alone if it comes back.
  if (size === undefined) statements.push(...deleteSegment(segment));
  await undefinedIf("metadata_full", database.write(statements));
}
