// Fills a large reference table by an external merge sort. Inserting uses in file order would cost
// a hard disk one seek for each.
//
//   walk each file -> staged_uses, in short sorted runs -> merge all runs by slot -> uses
//
// Each step of the merge is one transaction that also deletes its rows from the runs. So it resumes
// after a restart, and `uses` grows into the freed pages. The last step drops the staging tables.
//
// Invariants: the reference table is incomplete while the staging tables exist. A staged use
// already has its prefix (root_prefixes.ts). No new root gets the number of one with staged uses.

import { slotCount } from "../../../../../shared/base/limits.ts";
import type { SqlValue, Statement } from "../../../../platform/disk/database.ts";
import type { Tables } from "../../../../platform/disk/memory_tables.ts";
import { addPrefixSql, exists, prefixTriggerSql } from "./root_prefixes.ts";

/** A run takes 1 MiB, so that it stays in SQLite's cache while it is written. */
const usesPerRun = 16_384;

const creation = [
  `CREATE TABLE staged_uses (
     slot INTEGER, block BLOB, replicas INTEGER, root INTEGER, need INTEGER, bytes INTEGER,
     run INTEGER, PRIMARY KEY (run, slot, block, root)
   ) WITHOUT ROWID`,
  "CREATE TABLE staged_totals (uses INTEGER, last_root INTEGER)",
  "INSERT INTO staged_totals VALUES (0, 0)",
  `CREATE TRIGGER use_staged AFTER INSERT ON staged_uses BEGIN
     UPDATE staged_totals SET uses = uses + 1, last_root = max(last_root, new.root);
     ${addPrefixSql};
   END`,
];
const removal = ["DROP TABLE staged_uses", "DROP TABLE staged_totals"];
const lastRun = `SELECT uses / ${usesPerRun} FROM staged_totals`;
const runs = `WITH RECURSIVE runs (id) AS (
    ${lastRun} UNION ALL SELECT id - 1 FROM runs WHERE id > 0
  ) SELECT id FROM runs`;
/** Each step takes as many slots as hold about one run's worth of uses. NULL if none is left. */
const endOfStep = `SELECT min((SELECT min(slot) FROM staged_uses WHERE run = id))
  + max(1, ${slotCount} / count(*)) AS slot FROM (${runs})`;
const rowsOfStep = `FROM staged_uses WHERE run IN (${runs}) AND slot < ?`;
const copyStep = `INSERT INTO uses SELECT slot, block, replicas, root, need, bytes ${rowsOfStep}
  AND EXISTS (SELECT 1 FROM roots WHERE roots.root = staged_uses.root)
  ORDER BY slot, block ON CONFLICT DO NOTHING`;

/** Stages one use. Its parameters are the columns of `uses`. */
export const stageUseSql =
  `INSERT INTO staged_uses VALUES (?, ?, ?, ?, ?, ?, (${lastRun})) ON CONFLICT DO NOTHING`;

/** Selects the highest root number that a staged use has had, even if that root was dropped. */
export const lastStagedRootSql = "SELECT last_root AS value FROM staged_totals";

/** Whether uses may be waiting for the merge. */
export function hasStagingTables(tables: Tables): boolean {
  return exists(tables, "staged_uses");
}

/** Call it only after the migration to prefixes, because staging a use adds its prefix. */
export function createStagingTables(tables: Tables): Promise<void> {
  return tables.write(creation.map((sql) => statement(sql)), { synced: false });
}

/** Runs one step of the merge. @returns the share that is done; undefined at the end */
export async function mergeStagedUses(tables: Tables): Promise<number | undefined> {
  const [end] = await tables.readAsync<{ slot: number | null }>(endOfStep);
  if (!end?.slot) {
    await tables.write(removal.map((sql) => statement(sql)), { synced: false });
    return undefined;
  }
  await tables.write([
    // In slot order, this trigger would seek for each use, only to find that its prefix exists.
    statement("DROP TRIGGER prefix_added"),
    statement(copyStep, end.slot),
    statement(prefixTriggerSql),
    statement(`DELETE ${rowsOfStep}`, end.slot),
  ], { synced: false });
  return Math.min(1, end.slot / slotCount);
}

function statement(sql: string, ...params: SqlValue[]): Statement {
  return { sql, params };
}
