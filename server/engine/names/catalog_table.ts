// The catalog on disk: one row for each key, with columns for searching, paging and comparing.
//
// Invariants: a row's point and id follow from its key and version (catalog_entry.ts). Fingerprints
// and ranges use the index over (point, id). Rows are stored in key order, in which a new node
// copies them. A read that meets a damaged row throws (catalog_damage.ts).

import { decodePlain, encodePlain } from "../../../shared/base/plain_cbor.ts";
import type { Lineage, Slot } from "../../../shared/base/ids.ts";
import { slotCount } from "../../../shared/base/limits.ts";
import type { CatalogEntry, EntryMark } from "../../../shared/names/catalog_entry.ts";
import { CatalogSummary } from "../../../shared/names/catalog_summary.ts";
import { entryIdBytes, pointsOfRange, treeFanout } from "../../../shared/names/fingerprint_tree.ts";
import { afterPrefix } from "../../../shared/names/prefix_bounds.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { toHex } from "../../../shared/base/hash.ts";
import {
  type Ballot,
  type RecordKey,
  type RecordKind,
  versionsFlag,
} from "../../../shared/cluster/consensus/value.ts";
import { readInBackground } from "../../platform/disk/background_read.ts";
import type { Database, Migrations, SqlValue, Statement } from "../../platform/disk/database.ts";
import type { Tables } from "../../platform/disk/memory_tables.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import {
  type CatalogColumns,
  entrySumOf,
  isIntactEntry,
  type StoredEntry,
  sumOf,
} from "../cluster/consensus/row_sums.ts";
import { assertIntact } from "./catalog_damage.ts";

/** The columns that entryOf() needs. */
export const columns =
  "kind, name, version, n, stamp_ms, stamp_counter, deleted, recent, body, sum";
/** The catalog's columns in stored order, which a rescue needs to read raw database pages. */
export const allColumns = "kind, name, point, id, version, n, stamp_ms, stamp_counter, deleted, " +
  "recent, body, content, sum, content_sum";

/** The catalog's table, for openDatabase(). */
export const catalogMigrations: Migrations = {
  name: "catalog",
  steps: [
    `CREATE TABLE catalog (
       kind TEXT NOT NULL, name TEXT NOT NULL, point INTEGER NOT NULL, id BLOB NOT NULL,
       version BLOB NOT NULL, n INTEGER NOT NULL, stamp_ms INTEGER NOT NULL,
       stamp_counter INTEGER NOT NULL, deleted INTEGER NOT NULL, recent BLOB NOT NULL,
       body BLOB NOT NULL, complete INTEGER NOT NULL,
       PRIMARY KEY (kind, name)
     ) WITHOUT ROWID;
     CREATE INDEX catalog_point ON catalog (point, id);
     CREATE INDEX catalog_incomplete ON catalog (kind, name) WHERE complete = 0;
     CREATE TABLE catalog_compared (one INTEGER PRIMARY KEY CHECK (one = 1), at INTEGER NOT NULL);
     CREATE TABLE catalog_lineage (
       one INTEGER PRIMARY KEY CHECK (one = 1), lineage TEXT NOT NULL
     );`,
    "CREATE TABLE catalog_rebuilding (one INTEGER PRIMARY KEY CHECK (one = 1))",
    `CREATE INDEX catalog_names ON catalog (kind, name) WHERE deleted = 0;
     CREATE INDEX catalog_deleted ON catalog (stamp_ms) WHERE deleted = 1;`,
    "DROP INDEX catalog_incomplete; ALTER TABLE catalog DROP COLUMN complete;",
    `ALTER TABLE catalog ADD COLUMN content BLOB;
     CREATE INDEX catalog_content ON catalog (kind, name) WHERE content IS NOT NULL;`,
  ],
  columns: { catalog: ["sum", "content_sum"] },
  // catalog_rebuild.ts uses `catalog_old`. Triggers ignore inserts while `catalog_refill` has a
  // row.
  additions: `CREATE TABLE IF NOT EXISTS catalog_renewal (
    one INTEGER PRIMARY KEY CHECK (one = 1), at INTEGER NOT NULL, stopped_at INTEGER
  );
  CREATE TABLE IF NOT EXISTS catalog_old (${allColumns}, replaced_by);
  CREATE TABLE IF NOT EXISTS overwritten (
    key BLOB NOT NULL, value BLOB NOT NULL, sum INTEGER, doubted_at INTEGER
  );
  CREATE TABLE IF NOT EXISTS rollback_noticed (
    one INTEGER PRIMARY KEY CHECK (one = 1), at INTEGER NOT NULL
  );
  CREATE TEMP TABLE catalog_refill (one)`,
};

/** When an outdated catalog was last put back into use. Times are in ms since the epoch. */
export interface Renewal {
  readonly at: number;
  /** The pool's last comparison before all its nodes stopped; null if the catalog was emptied. */
  readonly stoppedAt: number | null;
}

/** A row of the table. */
export interface Row extends StoredEntry {
  readonly kind: RecordKind;
}

const keysPerPage = 500;
/** So many rows are counted in about a millisecond. */
const rowsInTurn = 2_000;
const inKeyRange = "(kind, name) > (?1, ?2) AND (kind, name) <= (?3, ?4)";
/** After a range with more marks than these, other work gets a turn. */
const markBytesInTurn = 16_384;

/** As hasVersions() of value.ts. */
const hasVersions = `substr(body, 2, 3) IS x'${toHex(Uint8Array.from(versionsFlag))}'`;
/** Whether a row never expires, even if damage hides that (entrySumOf()). */
export const isKept = `(deleted = 0 OR ${hasVersions} OR ifnull(sum & 1, 0))`;
/** The entry under a key with its content, tombstones included. */
export function readEntry(database: Tables, key: RecordKey): CatalogEntry | undefined {
  const row = database.readOne<Row>(
    `SELECT ${columns}, content, content_sum FROM catalog WHERE kind = ? AND name = ?`,
    key.kind,
    key.name,
  );
  return row && entryOf(row);
}

/** All entries of a kind with a prefix, tombstones included. Only for a small table. */
export function readBelow(database: Tables, kind: RecordKind, prefix: string): CatalogEntry[] {
  const sql = `SELECT ${columns} FROM catalog WHERE kind = ? AND name >= ? AND name < ?`;
  return database.read<Row>(sql, kind, prefix, afterPrefix(prefix)).map(entryOf);
}

/** Marks of the points [from, to), in order. */
export function readMarks(database: Tables, range: { from: number; to: number }): EntryMark[] {
  return database.read<EntryMark>(
    "SELECT point, id FROM catalog WHERE point >= ? AND point < ? ORDER BY point, id",
    range.from,
    range.to,
  );
}

/**
 * Reads the IDs of the entries in a range on a reader thread. They are concatenated in SQL, because
 * creating a JavaScript object for each row would cost far more than reading it.
 */
export async function readEntryIds(
  database: Tables,
  range: { from: number; to: number },
): Promise<Uint8Array> {
  const [row] = await database.readAsync<{ ids: Uint8Array | null }>(
    "SELECT unhex(group_concat(hex(id), '')) AS ids FROM catalog WHERE point >= ? AND point < ?",
    range.from,
    range.to,
  );
  return row?.ids ?? new Uint8Array();
}

/**
 * A request for a page of catalog entries in key order. With `within`, the page ends at the last
 * name that has the given prefix.
 */
export interface KeyPage {
  readonly after: RecordKey | null;
  readonly limit: number;
  readonly within?: { readonly kind: RecordKind; readonly prefix: string } | undefined;
}

/** Entries of all kinds after a key, tombstones included, in order of the keys. */
export function readAfter(database: Tables, { after, limit, within }: KeyPage): CatalogEntry[] {
  const rows = database.read<Row>(
    `SELECT ${columns} FROM catalog WHERE ${inKeyRange} ORDER BY kind, name LIMIT ?5`,
    after?.kind ?? "",
    after?.name ?? "",
    within?.kind ?? afterPrefix(""),
    afterPrefix(within?.prefix ?? ""),
    limit,
  );
  return rows.map(entryOf);
}

/** Live keys by name. Those without a content may have their values in blocks. */
export function readKeys(
  database: Database,
  { after, limit }: { readonly after: string; readonly limit: number },
): { readonly name: string; readonly hasContent: boolean }[] {
  const rows = database.read<{ readonly name: string; readonly has: number }>(
    `SELECT name, content IS NOT NULL AS has FROM catalog INDEXED BY catalog_names
       WHERE kind = 'key' AND name > ? AND deleted = 0 ORDER BY name LIMIT ?`,
    after,
    limit,
  );
  return rows.map(({ name, has }) => ({ name, hasContent: has === 1 }));
}

/** All entries of a slot with their contents. Their points begin with the slot's bits. */
export function readSlot(database: Database, slot: Slot): CatalogEntry[] {
  const arc = 2 ** 48 / slotCount;
  return database.read<Row>(
    `SELECT ${columns}, content, content_sum FROM catalog WHERE point >= ? AND point < ?`,
    slot * arc,
    (slot + 1) * arc,
  ).map(entryOf);
}

/** The entry with a mark, unless it has another version now. */
export function readMarked(database: Tables, mark: EntryMark): CatalogEntry | undefined {
  const row = database.readOne<Row>(
    `SELECT ${columns} FROM catalog WHERE point = ? AND id = ?`,
    mark.point,
    mark.id,
  );
  return row && entryOf(row);
}

/** Adds up all rows. SQLite packs their marks, since an object for each costs ten times more. */
export async function readSummary(database: Database): Promise<CatalogSummary> {
  const summary = new CatalogSummary();
  const sql = `SELECT unhex(group_concat(printf('%04x', point >> 32) || hex(id), '')) AS marks
    FROM catalog INDEXED BY catalog_point WHERE point >= ? AND point < ?`;
  for (let index = 0; index < treeFanout ** 2; index++) {
    const { from, to } = pointsOfRange({ depth: 2, index });
    const marks = database.readOne<{ marks: Uint8Array | null }>(sql, from, to)?.marks ?? [];
    for (let at = 0; at < marks.length; at += 2 + entryIdBytes) {
      // The tree needs only the first 16 bits of a point.
      const point = ((marks[at] ?? 0) * 256 + (marks[at + 1] ?? 0)) * 2 ** 32;
      summary.tree.add(point, (marks as Uint8Array).subarray(at + 2, at + 2 + entryIdBytes));
    }
    if (marks.length > markBytesInTurn) await nextTurn();
  }
  const live = "catalog INDEXED BY catalog_names WHERE deleted = 0 AND";
  for await (const range of keyRanges(database, live)) {
    const counts = database.read<{ kind: RecordKind; count: number }>(
      `SELECT kind, count(*) AS count FROM ${live} ${inKeyRange} GROUP BY kind`,
      ...range,
    );
    for (const { kind, count } of counts) summary.addLive(kind, count);
  }
  return summary;
}

/**
 * Splits all keys into ranges for `inKeyRange`, and gives other work a turn between them.
 * @param rows the SQL between FROM and a condition on the key
 */
async function* keyRanges(database: Database, rows: string): AsyncGenerator<readonly string[]> {
  const sql = `SELECT kind, name FROM ${rows} (kind, name) > (?, ?)
    ORDER BY kind, name LIMIT 1 OFFSET ${rowsInTurn - 1}`;
  for (let after = ["", ""];; await nextTurn()) {
    const last = database.readOne<RecordKey>(sql, ...after);
    if (last === undefined) return yield [...after, afterPrefix(""), ""];
    yield [...after, last.kind, last.name];
    after = [last.kind, last.name];
  }
}

/** The keys of all entries. Each page is read when it is asked for. */
export function* keyPages(database: Database): Generator<readonly RecordKey[]> {
  const sql =
    "SELECT kind, name FROM catalog WHERE (kind, name) > (?, ?) ORDER BY kind, name LIMIT ?";
  let page = database.read<RecordKey>(sql, "", "", keysPerPage);
  for (let last = page.at(-1); last !== undefined; last = page.at(-1)) {
    yield page;
    if (page.length < keysPerPage) return;
    const params: SqlValue[] = [last.kind, last.name, keysPerPage];
    page = yield* readInBackground<RecordKey>(database, { sql, params });
  }
}

/** The columns of an entry, in the order of `columns`. */
export function rowOf({ key, value }: CatalogEntry): CatalogColumns {
  return {
    kind: key.kind,
    name: key.name,
    version: encodePlain(value.version),
    n: value.n,
    stamp_ms: value.stamp[0],
    stamp_counter: value.stamp[1],
    deleted: value.deleted ? 1 : 0,
    recent: encodePlain(value.recent),
    body: value.body,
  };
}

/** Writes an entry over whatever its key holds. */
export function putEntry(entry: CatalogEntry, mark: EntryMark, hasSums = false): Statement {
  const row = rowOf(entry);
  return {
    sql: `INSERT OR REPLACE INTO catalog (point, id, ${columns})
            VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
    params: [mark.point, mark.id, ...Object.values(row), hasSums ? entrySumOf(row) : null],
  };
}

/**
 * Adds the content of an entry, unless the key has another version by now. It writes the row in any
 * case, so that everything before is on disk with it.
 */
export function putContent(
  { key, value: { content } }: CatalogEntry,
  { id }: EntryMark,
  hasSums = false,
): Statement {
  const sum = hasSums && content ? sumOf(registerKey(key), content) : null;
  const isNew = "id = ?1 AND ?2 IS NOT NULL";
  return {
    sql: `UPDATE catalog SET content = iif(${isNew}, ?2, content),
            content_sum = iif(${isNew}, ?3, content_sum) WHERE kind = ?4 AND name = ?5`,
    params: [id, content ?? null, sum, key.kind, key.name],
  };
}

/** Whether any entry has a content. */
export function hasContents(database: Database): boolean {
  const sql = "SELECT 1 AS one FROM catalog WHERE content IS NOT NULL LIMIT 1";
  return database.readOne(sql) !== undefined;
}

/** Drops the contents of the first `limit` entries that have one. */
export function dropContents(limit: number): Statement {
  const some = "SELECT kind, name FROM catalog WHERE content IS NOT NULL LIMIT ?";
  const sql =
    `UPDATE catalog SET content = NULL, content_sum = NULL WHERE (kind, name) IN (${some})`;
  return { sql, params: [limit] };
}

/** Removes an entry by its mark (an old tombstone). */
export function dropEntry(mark: EntryMark): Statement {
  return {
    sql: "DELETE FROM catalog WHERE point = ? AND id = ?",
    params: [mark.point, mark.id],
  };
}

/** Marks of tombstones older than a wall time. */
export function readOldTombstones(
  database: Database,
  { beforeMs, limit }: { beforeMs: number; limit: number },
): (EntryMark & RecordKey)[] {
  return database.read<Row & EntryMark>(
    `SELECT point, id, ${columns} FROM catalog
       WHERE deleted = 1 AND stamp_ms < ? AND NOT ${isKept} LIMIT ?`,
    beforeMs,
    limit,
  ).filter(isIntactEntry).map(({ point, id, kind, name }) => ({ point, id, kind, name }));
}

/** Entries that may have been live between two wall times, also if changed or deleted since. */
export async function countKeptSince(
  database: Database,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  signal?: AbortSignal,
): Promise<number> {
  const sql = `SELECT count(*) AS count FROM catalog WHERE ${inKeyRange}
    AND iif(stamp_ms > ?6, n > 1, deleted = 0 OR stamp_ms > ?5 OR ${hasVersions})`;
  let kept = 0;
  for await (const range of keyRanges(database, "catalog WHERE")) {
    signal?.throwIfAborted();
    kept += database.readOne<{ count: number }>(sql, ...range, fromMs, toMs)?.count ?? 0;
  }
  return kept;
}

/** The latest stamp of all entries, in ms since the epoch; -1 without an entry. */
export function readLatestStampMs(database: Database): number {
  const sql = "SELECT max(stamp_ms) AS ms FROM catalog";
  return database.readOne<{ ms: number | null }>(sql)?.ms ?? -1;
}

/** When the last whole comparison with another node ended, ms since the epoch; undefined: never. */
export function readComparedAt(database: Database): number | undefined {
  return database.readMemoized<{ at: number }>("SELECT at FROM catalog_compared")[0]?.at;
}

/** Stores the time of a whole comparison. */
export function putComparedAt(at: number): Statement {
  return { sql: "INSERT OR REPLACE INTO catalog_compared (one, at) VALUES (1, ?)", params: [at] };
}

/** The last renewal; undefined if the catalog has never been outdated. */
export function readRenewal(database: Database): Renewal | undefined {
  const sql = "SELECT at, stopped_at AS stoppedAt FROM catalog_renewal";
  return database.readMemoized<Renewal>(sql)[0];
}

/** Stores a renewal. */
export function putRenewal({ at, stoppedAt }: Renewal): Statement {
  const sql = "INSERT OR REPLACE INTO catalog_renewal (one, at, stopped_at) VALUES (1, ?, ?)";
  return { sql, params: [at, stoppedAt] };
}

/** The lineage whose records the catalog copies; undefined before the first. */
export function readCatalogLineage(database: Database): Lineage | undefined {
  return database.readMemoized<{ lineage: Lineage }>("SELECT lineage FROM catalog_lineage")[0]
    ?.lineage;
}

/** Stores whose records the catalog copies from now on. */
export function putCatalogLineage(lineage: Lineage): Statement {
  return {
    sql: "INSERT OR REPLACE INTO catalog_lineage (one, lineage) VALUES (1, ?)",
    params: [lineage],
  };
}

/** Empties the catalog: another lineage, or copies that are too old. */
export const clearCatalog: readonly Statement[] = [
  { sql: "DELETE FROM catalog", params: [] },
  { sql: "DELETE FROM overwritten", params: [] },
  { sql: "INSERT OR IGNORE INTO catalog_rebuilding (one) VALUES (1)", params: [] },
];

/** Whether the catalog was emptied, and not yet compared with all registers since. */
export function readRebuilding(database: Database): boolean {
  return database.readMemoized("SELECT one FROM catalog_rebuilding").length > 0;
}

/** Notes that the catalog has everything again that this node's registers have. */
export const endRebuilding: Statement = { sql: "DELETE FROM catalog_rebuilding", params: [] };

/** Versions are decoded when somebody asks for them: lists of a thousand names do not. */
export function entryOf(row: Row): CatalogEntry {
  assertIntact(row);
  const { content = null } = row;
  let version: Ballot | undefined;
  let recent: Ballot[] | undefined;
  return {
    key: { kind: row.kind, name: row.name },
    value: {
      get version() {
        return version ??= decodePlain(row.version) as Ballot;
      },
      n: row.n,
      stamp: [row.stamp_ms, row.stamp_counter],
      deleted: row.deleted === 1,
      get recent() {
        return recent ??= decodePlain(row.recent) as Ballot[];
      },
      body: row.body,
      ...(content === null ? {} : { content }),
    },
  };
}
