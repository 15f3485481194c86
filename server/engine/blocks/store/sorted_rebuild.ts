// Fills an empty block index without a seek per block. Segments yield their blocks in the order of
// the disk, but the index is ordered by CID, so SQLite first sorts them in temporary files.
//
//   each segment -> appended to `found_blocks` -> one transaction: sort, insert, index by place
//
// Invariant: the index stays empty until that transaction. After a crash, the rebuild resumes at
// the last segment in `found_blocks`. Other releases ignore that table.

import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Database, Statement } from "../../../platform/disk/database.ts";
import { type BlockEntry, countPoints, createPlaceIndex, placeBlock } from "./block_index.ts";
import { recordHeaderBytes } from "./segment_format.ts";

export interface SortedRebuild {
  readonly database: Database;
  /** Closed segments, lowest first. */
  readonly segments: readonly number[];
  readonly entriesOf: (segment: number) => Iterable<BlockEntry>;
  readonly onProgress: (progress: string) => void;
}

const entriesAtOnce = 2_000;
/** A row in a temporary file, and its two index entries in both the log and the database. */
const sortBytesPerBlock = 512;
/** A full segment of the largest leaves has this many. */
const blocksPerSegmentMin = 127;
const dropFound = { sql: "DROP TABLE found_blocks", params: [] };
const createFound = `CREATE TABLE IF NOT EXISTS found_blocks (
  cid TEXT, bytes INTEGER, kind INTEGER, place INTEGER PRIMARY KEY, touched_at INTEGER,
  verified_at INTEGER
) STRICT`;
const addFound = "INSERT OR REPLACE INTO found_blocks VALUES (?, ?, ?, ?, ?, ?)";

/**
 * Enters the blocks of the segments, and advances `indexed`. If the disk has no space for sorting,
 * the index stays empty. Call discardFoundBlocks() afterwards.
 * @throws as Database and `entriesOf`
 */
export async function rebuildSorted(rebuild: SortedRebuild): Promise<void> {
  const { database, segments, onProgress } = rebuild;
  let bytes = segments.length * blocksPerSegmentMin * sortBytesPerBlock;
  try {
    // An empty transaction fails now if there is no space, and not after hours of reading.
    await database.writeLarge([], { bytes });
    bytes = await findBlocks(rebuild) * sortBytesPerBlock;
    if (bytes > 0) await enterFound(rebuild, bytes);
  } catch (error) {
    if (!hasCode(error, "metadata_full")) throw error;
    onProgress(
      `sorting needs over ${formatSize(bytes)} of free space beside the database; ` +
        "continuing unsorted, which can take a hard disk two hours per terabyte",
    );
  }
}

/** Frees the rows that a rebuild has left, if there are any. @throws as Database */
export async function discardFoundBlocks(database: Database): Promise<void> {
  if (!database.readOne("SELECT 1 FROM sqlite_schema WHERE name = 'found_blocks'")) return;
  await undefinedIf("metadata_full", database.write([dropFound]));
}

/** @returns how many records this and earlier attempts have found */
async function findBlocks({ database, segments, entriesOf }: SortedRebuild): Promise<number> {
  const numberOf = async (sql: string): Promise<number> =>
    (await database.readAsync<{ value: number | null }>(sql))[0]?.value ?? 0;
  await database.write([{ sql: createFound, params: [] }]);
  const from = await numberOf("SELECT max(place) >> 32 AS value FROM found_blocks");
  const rows: Statement[] = [];
  for (const segment of segments.filter((id) => id >= from)) {
    for (const entry of entriesOf(segment)) {
      rows.push(...countPoints([entry]), { ...placeBlock(entry), sql: addFound });
      if (rows.length >= entriesAtOnce) await database.write(rows.splice(0), { synced: false });
    }
  }
  await database.write(rows);
  return await numberOf("SELECT count(*) AS value FROM found_blocks");
}

async function enterFound({ database, onProgress }: SortedRebuild, bytes: number): Promise<void> {
  onProgress("all segments read; sorting their blocks");
  const lastEnd = `SELECT place + ${recordHeaderBytes} + bytes FROM found_blocks`;
  await database.writeLarge([
    // This comes first, or its trigger would seek to the last block of every segment.
    `UPDATE indexed SET place = (${lastEnd} ORDER BY place DESC LIMIT 1)`,
    "DROP INDEX blocks_by_place",
    // Of two records of one block, the later counts. SQLite takes all columns from that row.
    `INSERT INTO blocks SELECT cid, bytes, kind, max(place), touched_at, verified_at
      FROM found_blocks GROUP BY cid ORDER BY cid`,
    createPlaceIndex,
    `INSERT OR REPLACE INTO segment_ends
      SELECT id, (${lastEnd} WHERE place < (id + 1) << 32 ORDER BY place DESC LIMIT 1) - (id << 32)
      FROM segments WHERE used > 0`,
  ], { bytes });
}
