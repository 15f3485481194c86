// Finds a changed value in the block index, which SQLite's quick check overlooks. A wrong CID hides
// an intact block, and a wrong size or place lets compaction cut it off. Every such value is stored
// twice: in the index by place, or as a part of the totals.
//
// A damaged index is never patched. It is emptied, and block_recovery.ts fills it from the
// segments.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { deleteScrubState, markIndexed } from "./block_index.ts";

const comparison = `SELECT
  (SELECT count(*), total(bytes), total(kind) FROM blocks) =
    (SELECT total(blocks), total(bytes), total(kind * blocks) FROM block_totals)
  AND (SELECT integrity_check FROM pragma_integrity_check('blocks')) = 'ok' AS isIntact`;

/** Whether the rows match their index and their totals. It reads them all. @throws as Database */
export function isIndexIntact(database: Database): boolean {
  return database.readOne<{ isIntact: number }>(comparison)?.isIntact === 1;
}

/**
 * Removes the rows of all blocks in segments. Those of loose blocks stay, since a small one has no
 * other record. On a full disk, nothing changes. @throws as Database
 */
export async function emptyIndex(database: Database): Promise<void> {
  // A DELETE would search the damaged trees for each row, so the table is created again.
  const schema = database.read<{ sql: string }>(
    "SELECT sql FROM sqlite_schema WHERE tbl_name = 'blocks' ORDER BY type <> 'table'",
  );
  const statements = [
    "CREATE TEMP TABLE loose AS SELECT * FROM blocks NOT INDEXED WHERE place >> 32 < 1",
    "DROP TABLE blocks",
    ...schema.map(({ sql }) => sql),
    "UPDATE block_totals SET blocks = 0, bytes = 0",
    "UPDATE segments SET used = 0",
    "DELETE FROM segments WHERE id > 0",
    // The rebuild reads the lists that the last statement has doomed.
    "DELETE FROM doomed_lists",
    "INSERT OR IGNORE INTO blocks SELECT * FROM loose",
    "DROP TABLE loose",
  ].map((sql) => ({ sql, params: [] }));
  const emptied = database.write([...statements, markIndexed(0n), deleteScrubState]);
  await undefinedIf("metadata_full", emptied);
}
