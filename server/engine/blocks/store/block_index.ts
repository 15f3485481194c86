// The rows of the block store: which blocks it holds, how large they are, where they lie, and since
// when. New and recently used rows are also in memory (buffered_index.ts).
//
//   blocks.place: segment and offset in one number (segment_format.ts); places below the first
//   segment belong to loose blocks of earlier versions (loose_blocks.ts). It is read as
//   text, because a JavaScript number cannot hold every place
//   blocks.kind: 0 a leaf, 1 an inner block, from 2 on a shard at the point kind - 2. So shards
//   need no other schema, and a folder without them opens in a release that knows none
//   leaf_sums, segment_ends, doomed_lists: kept by triggers, so even a write by 0.8.0 updated them
//
// Invariants: triggers update the totals in the same transaction as the rows, so they are exact
// after any crash. Every record before `indexed.place` has been entered. So a removed block never
// counts as new.

import type {
  BlockAtPlace,
  BlockKind,
  HeldBlock,
  ScrubState,
} from "../../../../shared/blocks/block_store.ts";
import { blockTimeAheadMsMax } from "../../../../shared/base/disk_limits.ts";
import { isClockSet } from "../../../../shared/base/trusted_time.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { readInBackground } from "../../../platform/disk/background_read.ts";
import type { Database, Migrations, Statement } from "../../../platform/disk/database.ts";
import { placeAt } from "./segment_format.ts";

/**
 * The checksums of large leaves (block_sums.ts). They are keyed by place, so an upload appends them
 * and a download reads them in order. `tag`, the end of the CID, keeps a damaged place from passing
 * off another leaf. `block_sums` has the checksums that releases up to 0.8.0 stored by CID.
 */
const leafSumsSchema = `
  CREATE TABLE IF NOT EXISTS leaf_sums (
    place INTEGER PRIMARY KEY, tag TEXT NOT NULL, sums BLOB NOT NULL
  ) STRICT;
  CREATE TRIGGER IF NOT EXISTS leaf_sums_removed AFTER DELETE ON blocks BEGIN
    DELETE FROM leaf_sums WHERE place = old.place;
  END;
  CREATE TRIGGER IF NOT EXISTS leaf_sums_moved AFTER UPDATE OF place ON blocks
  WHEN new.place <> old.place BEGIN
    DELETE FROM leaf_sums WHERE place = new.place;
    UPDATE leaf_sums SET place = new.place WHERE place = old.place;
  END;`;

/**
 * For each closed segment, a length that covers all its blocks. A start compares it with the file,
 * which saves two seeks per segment. It stays valid because a closed segment gains no blocks.
 */
const segmentEndsSchema = `
  CREATE TABLE IF NOT EXISTS segment_ends (id INTEGER PRIMARY KEY, bytes INTEGER NOT NULL) STRICT;
  CREATE TRIGGER IF NOT EXISTS segments_closed AFTER UPDATE ON indexed
  WHEN new.place >> 32 > old.place >> 32 BEGIN
    INSERT OR REPLACE INTO segment_ends SELECT id, coalesce((
        SELECT place - (id << 32) + 48 + bytes FROM blocks
        WHERE place >= id << 32 AND place < (id + 1) << 32 ORDER BY place DESC LIMIT 1
      ), 0) FROM segments WHERE id >= max(1, old.place >> 32) AND id < new.place >> 32;
  END;
  CREATE TRIGGER IF NOT EXISTS segments_removed AFTER DELETE ON segments BEGIN
    DELETE FROM segment_ends WHERE id = old.id;
  END;`;

/** Removed segments that may still have a list (segment_list.ts), since 0.8.0 deletes none. */
const doomedListsSchema = `
  CREATE TABLE IF NOT EXISTS doomed_lists (id INTEGER PRIMARY KEY) STRICT;
  CREATE TRIGGER IF NOT EXISTS lists_doomed AFTER DELETE ON segments BEGIN
    INSERT OR IGNORE INTO doomed_lists VALUES (old.id);
  END;`;

/** Creates the index in disk order. A released migration uses this text, so do not change it. */
export const createPlaceIndex = "CREATE INDEX blocks_by_place ON blocks (place)";

/** The tables of the block store, for openDatabase(). */
export const blockMigrations: Migrations = {
  name: "blocks",
  steps: [
    `
    CREATE TABLE blocks (
      cid TEXT PRIMARY KEY, bytes INTEGER NOT NULL, kind INTEGER NOT NULL, place INTEGER NOT NULL,
      touched_at INTEGER NOT NULL, verified_at INTEGER NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE small_blocks (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
    CREATE TABLE doomed_files (
      cid TEXT NOT NULL, place INTEGER NOT NULL, PRIMARY KEY (cid, place)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE block_totals (
      kind INTEGER NOT NULL, in_file INTEGER NOT NULL, blocks INTEGER NOT NULL,
      bytes INTEGER NOT NULL, PRIMARY KEY (kind, in_file)
    ) STRICT, WITHOUT ROWID;
    INSERT INTO block_totals VALUES (0, 0, 0, 0), (0, 1, 0, 0), (1, 0, 0, 0), (1, 1, 0, 0);
    CREATE TRIGGER blocks_added AFTER INSERT ON blocks BEGIN
      UPDATE block_totals SET blocks = blocks + 1, bytes = bytes + new.bytes
        WHERE kind = new.kind AND in_file = (new.place > 0);
    END;
    CREATE TRIGGER blocks_removed AFTER DELETE ON blocks BEGIN
      UPDATE block_totals SET blocks = blocks - 1, bytes = bytes - old.bytes
        WHERE kind = old.kind AND in_file = (old.place > 0);
    END;`,
    `
    ${createPlaceIndex};
    CREATE TABLE indexed (place INTEGER NOT NULL) STRICT;
    INSERT INTO indexed VALUES (0);
    CREATE TABLE segments (id INTEGER PRIMARY KEY, used INTEGER NOT NULL) STRICT;
    INSERT INTO segments SELECT place >> 32, sum(bytes + 48) FROM blocks GROUP BY place >> 32;
    CREATE TRIGGER segments_filled AFTER INSERT ON blocks BEGIN
      INSERT INTO segments VALUES (new.place >> 32, new.bytes + 48)
        ON CONFLICT (id) DO UPDATE SET used = used + excluded.used;
    END;
    CREATE TRIGGER segments_freed AFTER DELETE ON blocks BEGIN
      UPDATE segments SET used = used - old.bytes - 48 WHERE id = old.place >> 32;
    END;
    CREATE TRIGGER blocks_moved AFTER UPDATE OF place ON blocks BEGIN
      UPDATE segments SET used = used - old.bytes - 48 WHERE id = old.place >> 32;
      INSERT INTO segments VALUES (new.place >> 32, new.bytes + 48)
        ON CONFLICT (id) DO UPDATE SET used = used + excluded.used;
    END;
    CREATE TRIGGER loose_removed AFTER DELETE ON blocks WHEN old.place >> 32 < 1 BEGIN
      DELETE FROM small_blocks WHERE id = -old.place;
      INSERT INTO doomed_files SELECT old.cid, old.place WHERE old.place > 0
        ON CONFLICT DO NOTHING;
    END;
    CREATE TRIGGER loose_moved AFTER UPDATE OF place ON blocks WHEN old.place >> 32 < 1 BEGIN
      DELETE FROM small_blocks WHERE id = -old.place;
      INSERT INTO doomed_files SELECT old.cid, old.place WHERE old.place > 0
        ON CONFLICT DO NOTHING;
      UPDATE block_totals SET blocks = blocks - 1, bytes = bytes - old.bytes
        WHERE kind = old.kind AND in_file = (old.place > 0);
      UPDATE block_totals SET blocks = blocks + 1, bytes = bytes + new.bytes
        WHERE kind = new.kind AND in_file = 1;
    END;`,
  ],
  additions: `
    CREATE TABLE IF NOT EXISTS block_sums (
      cid TEXT PRIMARY KEY, sums BLOB NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE TRIGGER IF NOT EXISTS sums_removed AFTER DELETE ON blocks BEGIN
      DELETE FROM block_sums WHERE cid = old.cid;
    END;
    CREATE TABLE IF NOT EXISTS scrub_state (
      id INTEGER PRIMARY KEY, began_at REAL NOT NULL, ended_at REAL NOT NULL,
      blocks INTEGER NOT NULL, blocks_left INTEGER NOT NULL, after_place TEXT
    ) STRICT;
    ${leafSumsSchema}
    ${segmentEndsSchema}
    ${doomedListsSchema}`,
};

/** Where the bytes of a held block lie. */
export interface BlockRow {
  readonly bytes: number;
  readonly kind: BlockKind;
  /** Only a shard has one. */
  readonly point?: number;
  /** Segment and offset, or where a loose block lies. */
  readonly place: bigint;
}

/** The row of a leaf that has checksums. */
export interface SummedRow extends Pick<BlockRow, "bytes" | "place"> {
  readonly sums: Uint8Array;
}

/** Held bytes by kind. `small` are loose blocks inside the database. */
export interface BlockTotals {
  readonly blocks: number;
  readonly leafBytes: number;
  readonly innerBytes: number;
  readonly smallBytes: number;
  readonly smallLeafBytes: number;
}

/** A new row of a block. */
export interface BlockEntry extends BlockRow {
  readonly cid: Cid;
  readonly touchedAt: number;
  readonly verifiedAt: number;
}

const kinds: readonly BlockKind[] = ["leaf", "inner"];
const kindOf = (number: number): BlockKind => kinds[number] ?? "leaf";
const pointIn = (number: number): Pick<BlockRow, "point"> =>
  number < kinds.length ? {} : { point: number - kinds.length };
const numberOf = ({ kind, point }: BlockRow): number =>
  point === undefined ? kinds.indexOf(kind) : kinds.length + point;

/** The row of a block, or undefined when the store does not hold it. @throws as Database.read() */
export function findBlock(database: Database, cid: Cid): BlockRow | undefined {
  const row = database.readOne<{ bytes: number; kind: number; placeText: string }>(
    "SELECT bytes, kind, CAST(place AS TEXT) AS placeText FROM blocks WHERE cid = ?",
    cid,
  );
  if (row === undefined) return undefined;
  const { bytes, kind, placeText } = row;
  return { bytes, kind: kindOf(kind), place: BigInt(placeText), ...pointIn(kind) };
}

/** Where a block is stored. */
export type PlacedBlock = Pick<BlockEntry, "cid" | "bytes" | "place">;

/** Looks up many blocks with one query, on another thread. @throws as Database.read() */
export async function loadPlaces(database: Database, cids: readonly Cid[]): Promise<PlacedBlock[]> {
  const rows = await database.readAsync<{ cid: Cid; bytes: number; placeText: string }>(
    `SELECT cid, bytes, CAST(place AS TEXT) AS placeText FROM blocks
      WHERE cid IN (SELECT value FROM json_each(?))`,
    JSON.stringify(cids),
  );
  return rows.map(({ cid, bytes, placeText }) => ({ cid, bytes, place: BigInt(placeText) }));
}

/** Undefined when the store lacks the block or its checksums. @throws as Database.read() */
export function findSummed(database: Database, cid: Cid): SummedRow | undefined {
  const row = database.readOne<{ bytes: number; placeText: string; sums: Uint8Array | null }>(
    `SELECT bytes, CAST(place AS TEXT) AS placeText, coalesce(
        (SELECT sums FROM leaf_sums WHERE place = blocks.place AND tag = substr(blocks.cid, -8)),
        (SELECT sums FROM block_sums WHERE cid = blocks.cid)
      ) AS sums FROM blocks WHERE cid = ?`,
    cid,
  );
  if (row === undefined || row.sums === null) return undefined;
  return { bytes: row.bytes, place: BigInt(row.placeText), sums: row.sums };
}

/** Sets the checksums of a block, unless it has been removed meanwhile. @throws never */
export function putSums(cid: Cid, sums: Uint8Array): Statement {
  const sql = `INSERT OR REPLACE INTO leaf_sums
    SELECT place, substr(cid, -8), ? FROM blocks WHERE cid = ? AND place >> 32 > 0`;
  return { sql, params: [sums, cid] };
}

/** Whether the leaf at a place has checksums. @throws as Database.read() */
export function hasSumsAt(database: Database, place: bigint): boolean {
  return database.readOne("SELECT 1 FROM leaf_sums WHERE place = ?", place) !== undefined;
}

/** As putSums(), unless the block has moved. It needs no seek to the block's row. @throws never */
export function putSumsAt(block: Pick<BlockEntry, "cid" | "place">, sums: Uint8Array): Statement {
  const sql = `INSERT OR REPLACE INTO leaf_sums SELECT place, substr(cid, -8), ?
    FROM blocks INDEXED BY blocks_by_place WHERE place = ? AND cid = ?`;
  return { sql, params: [sums, block.place, block.cid] };
}

/** Sums over all held blocks. @throws as Database.read() */
export function readTotals(database: Database): BlockTotals {
  const rows = database.read<{ kind: number; in_file: number; blocks: number; bytes: number }>(
    "SELECT kind, in_file, blocks, bytes FROM block_totals",
  );
  let [blocks, leafBytes, innerBytes, smallBytes, smallLeafBytes] = [0, 0, 0, 0, 0];
  for (const row of rows) {
    const leaf = kindOf(row.kind) === "leaf";
    blocks += row.blocks;
    if (leaf) leafBytes += row.bytes;
    else innerBytes += row.bytes;
    if (row.in_file === 0) smallBytes += row.bytes;
    if (row.in_file === 0 && leaf) smallLeafBytes += row.bytes;
  }
  return { blocks, leafBytes, innerBytes, smallBytes, smallLeafBytes };
}

type HeldRow = Omit<HeldBlock, "kind" | "point"> & { readonly kind: number };
const heldColumns = "cid, bytes, kind, touched_at AS touchedAt, verified_at AS verifiedAt";

/** Blocks after a CID, in text order. @throws as Database.read() */
export function listBlocks(
  database: Database,
  page: { readonly after: Cid | undefined; readonly limit: number },
): readonly HeldBlock[] {
  return database.read<HeldRow>(
    `SELECT ${heldColumns} FROM blocks WHERE cid > ? ORDER BY cid LIMIT ?`,
    page.after ?? "",
    page.limit,
  ).map(heldOf);
}

/**
 * Blocks in the order of the disk. Loose blocks may share a place. This reads only the index, since
 * any other column would cost a seek per block. @throws as Database.read()
 */
export function listBlocksByPlace(
  database: Database,
  page: { readonly after: string | undefined; readonly limit: number },
): readonly BlockAtPlace[] {
  const [place = "", cid = ""] = page.after?.split(" ") ?? [`${-Number.MAX_SAFE_INTEGER}`];
  return database.read<{ cid: Cid; placeText: string }>(
    `SELECT cid, CAST(place AS TEXT) AS placeText FROM blocks INDEXED BY blocks_by_place
      WHERE (place, cid) > (?, ?) ORDER BY place, cid LIMIT ?`,
    BigInt(place),
    cid,
    page.limit,
  ).map((row) => ({ cid: row.cid, place: `${row.placeText} ${row.cid}` }));
}

/** The segment and offset of a block from listBlocksByPlace(). */
export function placeOfListed({ place }: BlockAtPlace): bigint {
  return BigInt(place.slice(0, place.indexOf(" ")));
}

/** As VerifiableStore.scrubState(). @throws as Database.read() */
export function readScrubState(database: Database): ScrubState | undefined {
  return database.readOne(
    `SELECT began_at AS beganAt, ended_at AS endedAt, blocks, blocks_left AS blocksLeft,
      after_place AS "after" FROM scrub_state`,
  );
}

/** Replaces the scrubber's state. @throws never */
export function putScrubState(
  { beganAt, endedAt, blocks, blocksLeft, after }: ScrubState,
): Statement {
  const sql = "INSERT OR REPLACE INTO scrub_state VALUES (1, ?, ?, ?, ?, ?)";
  return { sql, params: [beganAt, endedAt, blocks, blocksLeft, after] };
}

/** Makes the scrubber judge by the blocks' own verification times again. */
export const deleteScrubState: Statement = { sql: "DELETE FROM scrub_state", params: [] };

function heldOf({ cid, bytes, kind, touchedAt, verifiedAt }: HeldRow): HeldBlock {
  return { cid, bytes, kind: kindOf(kind), touchedAt, verifiedAt, ...pointIn(kind) };
}

/**
 * Yields the CIDs of all stored blocks in pages. Pages after the first are read on a background
 * thread. @throws as Database.read()
 */
export function* cidPages(database: Database): Generator<readonly Cid[]> {
  const [sql, limit] = ["SELECT cid FROM blocks WHERE cid > ? ORDER BY cid LIMIT ?", 500];
  for (let page = database.read<{ cid: Cid }>(sql, "", limit);;) {
    yield page.map(({ cid }) => cid);
    const last = page[limit - 1];
    if (last === undefined) return;
    page = yield* readInBackground(database, { sql, params: [last.cid, limit] });
  }
}

/** Enters a block, or updates the place of a known one. @throws never */
export function placeBlock(entry: BlockEntry): Statement {
  const kind = numberOf(entry);
  return {
    sql: `INSERT INTO blocks VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (cid) DO UPDATE
      SET place = excluded.place, verified_at = max(verified_at, excluded.verified_at)`,
    params: [entry.cid, entry.bytes, kind, entry.place, entry.touchedAt, entry.verifiedAt],
  };
}

/** Gives the points of these shards their sums. It must run before their rows are entered. */
export function countPoints(entries: readonly BlockRow[]): Statement[] {
  const numbers = new Set(entries.filter(({ point }) => point !== undefined).map(numberOf));
  const sql = "INSERT INTO block_totals VALUES (?, 1, 0, 0) ON CONFLICT DO NOTHING";
  return [...numbers].map((number) => ({ sql, params: [number] }));
}

/** As placeBlock(), where the row may be that of another shard with the same id. */
export function replaceBlock(entry: BlockEntry): Statement[] {
  if (entry.point === undefined) return [placeBlock(entry)];
  const sql = "DELETE FROM blocks WHERE cid = ? AND (kind <> ? OR bytes <> ?)";
  return [{ sql, params: [entry.cid, numberOf(entry), entry.bytes] }, placeBlock(entry)];
}

/** Enters a block unless it has a row already. @throws never */
export function addBlock(entry: BlockEntry): Statement {
  const sql = "INSERT INTO blocks VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING";
  return { ...placeBlock(entry), sql };
}

/**
 * Removes the row of a block, unless its lease was renewed at or after a time. The transaction
 * decides this when it runs, so it sees all renewals queued before it. @throws never
 */
export function deleteBlock(cid: Cid, touchedBefore = Number.MAX_SAFE_INTEGER): Statement {
  const sql = "DELETE FROM blocks WHERE cid = ? AND touched_at < ?";
  return { sql, params: [cid, touchedBefore] };
}

/** Removes the rows of a segment whose records do not end within `size` bytes. */
export function deleteBlocksBeyond(
  { segment, size }: { readonly segment: number; readonly size: number },
): Statement {
  return {
    sql: "DELETE FROM blocks WHERE place >= ? AND place < ? AND place + 48 + bytes > ?",
    params: [placeAt(segment, 0), placeAt(segment + 1, 0), placeAt(segment, size)],
  };
}

/** Notes that every record before this place has been entered. @throws never */
export function markIndexed(place: bigint): Statement {
  return { sql: "UPDATE indexed SET place = ?", params: [place] };
}

/** The first place whose record may be missing in the index; 0 in a new database. */
export function readIndexed(database: Database): bigint {
  const sql = "SELECT CAST(place AS TEXT) AS placeText FROM indexed";
  return BigInt(database.readOne<{ placeText: string }>(sql)?.placeText ?? 0);
}

/** The last blocks of a segment, in reverse order. @throws as Database.read() */
export function lastBlocks(
  database: Database,
  { segment, limit }: { readonly segment: number; readonly limit: number },
): readonly { readonly cid: Cid; readonly bytes: number; readonly place: bigint }[] {
  const rows = database.read<{ cid: Cid; bytes: number; placeText: string }>(
    `SELECT cid, bytes, CAST(place AS TEXT) AS placeText FROM blocks WHERE place >= ? AND place < ?
      ORDER BY place DESC LIMIT ?`,
    placeAt(segment, 0),
    placeAt(segment + 1, 0),
    limit,
  );
  return rows.map(({ cid, bytes, placeText }) => ({ cid, bytes, place: BigInt(placeText) }));
}

/** Renews the leases of blocks, and ignores blocks that are not held. @throws never */
export function touchBlocks(cids: readonly Cid[], at: number): Statement {
  return {
    sql: `UPDATE blocks SET touched_at = max(touched_at, ?)
      WHERE cid IN (SELECT value FROM json_each(?))`,
    params: [at, JSON.stringify(cids)],
  };
}

/** Whether a clock that was ahead has dated a block's lease. @throws as Database.read() */
export function hasFutureLease(
  database: Database,
  { cid, now }: { readonly cid: Cid; readonly now: number },
): boolean {
  const sql = "SELECT 1 FROM blocks WHERE cid = ? AND touched_at > ?";
  return isClockSet(now) && database.readOne(sql, cid, now + blockTimeAheadMsMax) !== undefined;
}

/** Dates a block's lease, even if that shortens it. @throws never */
export function resetLease(cid: Cid, at: number): Statement {
  return { sql: "UPDATE blocks SET touched_at = ? WHERE cid = ?", params: [at, cid] };
}

/** Notes that blocks were read back and are correct. @throws never */
export function verifyBlocks(cids: readonly Cid[], at: number): Statement {
  return {
    sql: "UPDATE blocks SET verified_at = ? WHERE cid IN (SELECT value FROM json_each(?))",
    params: [at, JSON.stringify(cids)],
  };
}
