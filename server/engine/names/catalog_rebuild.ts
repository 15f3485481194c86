// Rebuilds a damaged catalog. A damaged key misleads the searches of a b-tree, even those for
// intact rows, so nothing is repaired in place:
//
//   catalog --scan--> catalog_old --check each row--> an empty catalog, with new indexes
//
// A row that cannot be restored leaves a gap (catalog_damage.ts). The damaged rows stay in
// `catalog_old` until every gap is filled.
//
// Invariant: one transaction replaces the rows, so a crash leaves the old catalog or the new one.

import { Buffer } from "node:buffer";
import { slotCount } from "../../../shared/base/limits.ts";
import { recordKeyOf, registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey } from "../../../shared/cluster/consensus/value.ts";
import { pointOf } from "../../../shared/names/catalog_entry.ts";
import { entryIdBytes } from "../../../shared/names/fingerprint_tree.ts";
import { flipsOf } from "../../../shared/names/record_copies.ts";
import type { Database, SqlValue, Statement } from "../../platform/disk/database.ts";
import { readRegister } from "../cluster/consensus/committed_rows.ts";
import { entrySumOf, isIntactEntry, sumOf } from "../cluster/consensus/row_sums.ts";
import {
  gapSum,
  hashedMark,
  hasId,
  hasOwnKey,
  hasVersionOf,
  isSound,
  type MarkedEntry,
  outvotedSum,
} from "./catalog_damage.ts";
import { allColumns, rowOf } from "./catalog_table.ts";

type OldRow = MarkedEntry & { readonly rowid: number; readonly keyBytes: Uint8Array };

const pageRows = 500;
const columnNames = allColumns.split(", ") as (keyof MarkedEntry)[];
const noBytes = new Uint8Array(0);
const statementOf = (sql: string, ...params: SqlValue[]): Statement => ({ sql, params });
const dropCopiedRows = statementOf("DELETE FROM catalog_old WHERE replaced_by IS NULL");

/** Without a condition, SQLite frees the pages of the table and its indexes without searching. */
const refill = [
  "INSERT INTO catalog_refill VALUES (1)",
  "DELETE FROM catalog",
  `INSERT INTO catalog (${allColumns})
     SELECT ${allColumns} FROM catalog_old WHERE replaced_by IS NULL ORDER BY rowid
     ON CONFLICT DO UPDATE SET (${allColumns}) = (${columnNames.map((one) => `excluded.${one}`)})
     WHERE (excluded.stamp_ms, excluded.stamp_counter) > (stamp_ms, stamp_counter)`,
  "DELETE FROM catalog_refill",
].map((sql) => statementOf(sql));

/**
 * Rebuilds the table, which nothing else may write meanwhile. `onKey` gets each key of the new one.
 * @returns the number of damaged rows @throws as Database.read() and write()
 */
export async function rebuildCatalog(
  database: Database,
  onKey: (key: RecordKey) => void,
): Promise<number> {
  const copy = `INSERT INTO catalog_old (${allColumns})
    SELECT ${allColumns} FROM catalog NOT INDEXED`;
  await database.write([dropCopiedRows, statementOf(copy)]);
  const newest = "SELECT ifnull(max(rowid), 0) AS end FROM catalog_old";
  const end = database.readOne<{ end: number }>(newest)?.end ?? 0;
  const pages = database.scan<OldRow>(
    `SELECT rowid, ${allColumns}, CAST(kind || char(0) || name AS BLOB) AS keyBytes
       FROM catalog_old WHERE rowid > ? AND rowid <= ? AND replaced_by IS NULL
       ORDER BY rowid LIMIT ?`,
    { after: [0, end], keyOf: ({ rowid }) => [rowid, end], pageRows },
  );
  let damaged = 0;
  for await (const rows of pages) {
    const statements = rows.flatMap((row) => {
      const next = isSound(row) ? row : replacementOf(database, row);
      onKey(next as RecordKey);
      if (next === row) return [];
      damaged++;
      return replace(row, next);
    });
    if (statements.length > 0) await database.write(statements, { synced: false });
  }
  await database.write([...refill, dropCopiedRows]);
  return damaged;
}

/** Whether the rows of a damaged catalog are still kept. */
export function hasOldCatalog(database: Database): boolean {
  return database.readMemoized("SELECT 1 AS one FROM catalog_old LIMIT 1").length > 0;
}

/** The first open gaps. If there are none, this drops the old rows. @throws as the database */
export async function findGaps(database: Database): Promise<RecordKey[]> {
  const gaps = await database.readAsync<RecordKey>(
    `SELECT kind, name FROM catalog
       WHERE point IN (SELECT replaced_by FROM catalog_old) AND sum < 0 LIMIT ${pageRows}`,
  );
  if (gaps.length === 0) await database.write([statementOf("DELETE FROM catalog_old")]);
  return gaps;
}

function replace({ rowid }: OldRow, next: MarkedEntry): Statement[] {
  const insert = `INSERT INTO catalog_old (${allColumns}) VALUES (${columnNames.map(() => "?")})`;
  return [
    statementOf("UPDATE catalog_old SET replaced_by = ? WHERE rowid = ?", next.point, rowid),
    statementOf(insert, ...columnNames.map((name) => next[name] ?? null)),
  ];
}

/** The row with its true key and marks, the same version from its register, or else a gap. */
function replacementOf(database: Database, old: OldRow): MarkedEntry {
  const key = hasOwnKey(old) ? old as RecordKey : findKey(database, old);
  // A gap with the record's ID would keep comparisons from fetching that record.
  if (key === undefined) {
    // Health can report a gap, and an admin can reset it, only under a valid key.
    const kind = recordKeyOf(`${old.kind}\0`)?.kind ?? "file";
    return gapOf({ ...old, kind, name: `${old.name}`, id: noBytes });
  }
  const row = { ...old, kind: key.kind, name: key.name, point: pointOf(key) };
  const mark = hashedMark(row);
  // Only a checksum can vouch for a version that does not match the ID.
  const isProven = row.sum === null ? isSound(row) : isIntactEntry(row);
  if (isProven && mark !== undefined) return { ...row, ...mark };
  const register = registerKey(key);
  const value = row.sum === outvotedSum ? undefined : readRegister(database, register);
  if (value === undefined || !hasVersionOf({ key, value }, row)) return gapOf(row);
  const content = row.content ? value.content : null;
  if (content === undefined) return gapOf(row);
  const restored = { ...row, ...rowOf({ key, value }), content };
  const sum = row.sum === null ? null : entrySumOf(restored);
  return { ...restored, sum, content_sum: sum && content && sumOf(register, content) };
}

/** A gap counts as a live name, so that listings meet it. Any other row of its key is newer. */
function gapOf(row: MarkedEntry): MarkedEntry {
  const hasWholeId = row.id instanceof Uint8Array && row.id.length === entryIdBytes;
  return {
    kind: row.kind,
    name: row.name,
    point: Number(row.point) || 0,
    id: hasWholeId ? row.id : new Uint8Array(entryIdBytes),
    version: hasId(row, hashedMark(row)) ? row.version : noBytes,
    n: 0,
    stamp_ms: 0,
    stamp_counter: 0,
    deleted: 0,
    recent: noBytes,
    body: noBytes,
    sum: row.sum === outvotedSum ? outvotedSum : gapSum,
    content: row.content ? noBytes : null,
  };
}

/** The key that hashes to a row's point: in the index, among the registers, or one bit away. */
function findKey(database: Database, { point, keyBytes }: OldRow): RecordKey | undefined {
  const copies = database.read<{ key: Uint8Array }>(
    `SELECT CAST(kind || char(0) || name AS BLOB) AS key
       FROM catalog INDEXED BY catalog_point WHERE point = ?
     UNION ALL SELECT key FROM register_row WHERE slot = ?`,
    point,
    Math.floor(point / (2 ** 48 / slotCount)),
  ).map(({ key }) => key);
  return [...copies, ...flipsOf(keyBytes ?? noBytes)].values()
    .map((bytes) => recordKeyOf(Buffer.from(bytes ?? noBytes).toString()))
    .find((key) => key !== undefined && pointOf(key) === point);
}
