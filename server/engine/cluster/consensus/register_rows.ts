// Register rows in SQLite, for the consensus machine. The machine must see its own last step, so
// reads also show rows and floors whose transaction is not committed yet. The end of a chain hides
// its rows at once. Installed and dropped slots show only when committed: the machine does not read
// them before. The last rows are also kept in memory (row_cache.ts).
//
// Keys are UTF-8 blobs, since they contain NUL. The bytes of ballots sort like ballots, so that one
// statement can keep the greater of two.

import { Buffer } from "node:buffer";
import { BusyMap } from "../../../../shared/base/busy_map.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { asSlot, type Slot } from "../../../../shared/base/ids.ts";
import type {
  ConsensusWrite,
  RegisterRow,
  RegisterRows,
  RemovableQuery,
  RemovableRow,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import { type KeyPages, TableFilter } from "../../../../shared/base/table_filter.ts";
import type { Ballot } from "../../../../shared/cluster/consensus/value.ts";
import { readInBackground } from "../../../platform/disk/background_read.ts";
import type { Database, SqlValue } from "../../../platform/disk/database.ts";
import { ballotOf } from "./ballot_bytes.ts";
import { ringPlacement } from "./ring_placement.ts";
import { RowCache } from "./row_cache.ts";
import {
  lostRow,
  registerColumns,
  registerOf,
  type StoredRegister,
  watchSums,
} from "./row_sums.ts";
import { WrittenRows } from "./written_rows.ts";

/** The rows on disk, with uncommitted writes on top. */
export interface RegisterTable {
  readonly rows: RegisterRows;
  /** Notes every write that show() gets. */
  readonly written: WrittenRows;
  /** Whether new rows get checksums. */
  readonly hasSums: () => boolean;
  /** Whether the key's row, or the floor that applies without one, can be read without a query. */
  isInMemory(key: string): boolean;
  /** Makes the next read of a key check its row on disk. */
  uncache(key: string): void;
  /** Shows the rows and floors of a transaction until `settled` gets its number. */
  show(writes: readonly ConsensusWrite[], transaction: number): void;
  /** All transactions up to this one are committed. */
  settled(transaction: number): void;
}

interface Pending<Shown> {
  readonly slot: Slot;
  readonly shown: Shown;
  readonly transaction: number;
}

/** An uncommitted row; undefined is shown for one that is being deleted. */
type PendingRow = Pending<RegisterRow | undefined> & { readonly key: string };

interface Overlay {
  /** The last uncommitted write of each key, and of each slot's floor. */
  readonly rows: BusyMap<string, PendingRow>;
  readonly newFloors: Map<Slot, Pending<Ballot>>;
  /** Committed rows by key. */
  readonly recent: RowCache;
  /** Keys of all rows, staged ones included. */
  readonly known: TableFilter;
  /** All committed floors. There is one per slot at most, and each vote on a new key needs it. */
  floors: Map<Slot, Ballot> | undefined;
  /** The last transaction that changes whole slots: no row is kept before it is committed. */
  sweptBy: number;
  committed: number;
  /** The uncommitted transaction that ends a chain. Rows on disk are hidden until then. */
  endedBy: number | undefined;
}

/** How many keys each query reads when loading the keys of all consensus registers on disk. */
const keysPerRead = 500;

/**
 * The `tomb_ms` of a row without a value. It puts the row into the index of tombstones, because
 * building another index would read the whole table at startup. As a time, it never expires.
 */
export const emptyRowMark = Number.MAX_SAFE_INTEGER;

interface KeyedRow extends StoredRegister {
  readonly key: Uint8Array;
}

interface IndexEntry {
  readonly slot: number;
  readonly key: Uint8Array;
}

/**
 * The rows of a database. `onDamage` gets the key of each damaged row that is read.
 * @throws {SkyringError} in reads: corrupt
 */
export function createRegisterTable(
  database: Database,
  onDamage: (key: string) => void = () => {},
): RegisterTable {
  const overlay: Overlay = {
    rows: new BusyMap(),
    newFloors: new Map(),
    endedBy: undefined,
    recent: new RowCache(),
    known: new TableFilter(keyPages(database)),
    floors: undefined,
    sweptBy: 0,
    committed: 0,
  };
  const written = new WrittenRows();
  return {
    rows: shownRows(database, overlay, onDamage),
    hasSums: watchSums(database),
    written,
    uncache(key) {
      overlay.recent.delete(key);
      overlay.known.add(key);
    },
    isInMemory(key) {
      const pending = overlay.rows.get(key);
      if (pending !== undefined) return pending.shown !== undefined;
      return overlay.recent.has(key) || overlay.floors !== undefined && !overlay.known.mayHave(key);
    },
    show(writes, transaction) {
      written.note(writes);
      for (const write of writes) {
        if (write.kind === "row") {
          const { slot, row } = write;
          overlay.known.add(row.key);
          overlay.rows.set(row.key, { slot, key: row.key, shown: row, transaction });
        } else if (write.kind === "drop row") {
          const { slot, key } = write;
          overlay.rows.set(key, { slot, key, shown: undefined, transaction });
        } else if (write.kind === "floor") {
          overlay.newFloors.set(write.slot, { slot: write.slot, shown: write.floor, transaction });
        } else if (write.kind === "stage") {
          for (const { key } of write.rows) overlay.known.add(key);
        } else if (["install", "drop slot", "end"].includes(write.kind)) {
          overlay.recent.clear();
          overlay.floors = undefined;
          overlay.sweptBy = transaction;
          if (write.kind !== "end") continue;
          overlay.rows.takeAll();
          overlay.newFloors.clear();
          overlay.endedBy = transaction;
        }
      }
    },
    settled(transaction) {
      overlay.committed = transaction;
      if ((overlay.endedBy ?? Infinity) <= transaction) overlay.endedBy = undefined;
      for (const row of overlay.rows.items()) {
        if (row.transaction > transaction) continue;
        overlay.rows.take(row.key);
        if (row.shown === undefined) overlay.recent.delete(row.key);
        else if (row.transaction > overlay.sweptBy) keep(overlay, row.shown);
      }
      for (const floor of overlay.newFloors.values()) {
        if (floor.transaction > transaction) continue;
        overlay.newFloors.delete(floor.slot);
        overlay.floors?.set(floor.slot, floor.shown);
      }
    },
  };
}

/** The keys of all rows on disk. Staged rows come first, since they move to the others. */
function* keyPages(database: Database): KeyPages {
  let keys: string[] = [];
  let isFirstPage = true;
  for (const table of ["register_stage", "register_row"]) {
    const sql = `SELECT slot, key FROM ${table} WHERE ${beyond(">")} ORDER BY slot, key LIMIT ?3`;
    let last: IndexEntry = { slot: -1, key: new Uint8Array(0) };
    while (true) {
      const params: SqlValue[] = [last.slot, last.key, keysPerRead];
      const rows: IndexEntry[] = isFirstPage
        ? database.read(sql, ...params)
        : yield* readInBackground(database, { sql, params });
      // A misled search for the page's start skips entries, and the damaged one too.
      if (last.slot >= 0 && table === "register_row" && isNextToDamage(database, last)) {
        return "damaged";
      }
      for (last of rows) {
        const key = keyText(last.key);
        if (ringPlacement.slotOf(key) !== last.slot) return "damaged";
        keys.push(key);
      }
      if (rows.length < keysPerRead) break;
      yield keys;
      [keys, isFirstPage] = [[], false];
    }
  }
  yield keys;
}

/**
 * Whether a search that missed a key may have been misled by a damaged index entry. Such a search
 * always ends next to that entry, whose key then no longer hashes to its slot.
 */
function isNextToDamage(database: Database, { slot, key }: IndexEntry): boolean {
  const select = "SELECT * FROM (SELECT slot, key FROM register_row WHERE";
  const sql = `${select} ${beyond(">")} ORDER BY slot, key LIMIT 1)
    UNION ALL ${select} ${beyond("<")} ORDER BY slot DESC, key DESC LIMIT 1)`;
  return database.read<IndexEntry>(sql, slot, key)
    .some((entry) => ringPlacement.slotOf(keyText(entry.key)) !== entry.slot);
}

/**
 * The condition for the index entries on one side of (?1, ?2). An entry with a damaged header reads
 * as NULL, so a plain comparison would hide it.
 */
function beyond(side: "<" | ">"): string {
  return `slot ${side}= ?1 AND ((slot, key) ${side} (?1, ?2)) IS NOT FALSE`;
}

/** Keeps a committed row in memory. */
function keep({ recent, sweptBy, committed }: Overlay, row: RegisterRow): void {
  if (sweptBy <= committed) recent.set(row);
}

function shownRows(
  database: Database,
  overlay: Overlay,
  onDamage: (key: string) => void,
): RegisterRows {
  const columns = `${registerColumns} FROM register_row`;
  const rowOf = (stored: StoredRegister, key: string) => {
    const row = registerOf(stored, key);
    if (row.damage !== undefined) onDamage(key);
    return row;
  };
  const read = <Row>(sql: string, ...params: SqlValue[]): Row[] =>
    overlay.endedBy === undefined ? database.read<Row>(sql, ...params) : [];
  const floors = (where = "", ...params: SqlValue[]) =>
    new Map(
      read<{ slot: Slot; floor: Uint8Array }>(
        `SELECT slot, floor FROM register_floor ${where}`,
        ...params,
      ).map(({ slot, floor }) => [slot, ballotOf(floor)]),
    );
  return {
    get(slot, key) {
      const over = overlay.rows.get(key);
      if (over !== undefined) return over.shown;
      if (overlay.endedBy !== undefined || !overlay.known.mayHave(key)) return undefined;
      const recent = overlay.recent.get(key);
      if (recent !== undefined) return recent;
      const sql = `SELECT ${columns} WHERE slot = ? AND key = ?`;
      const stored = database.readOne<StoredRegister>(sql, slot, keyBytes(key));
      if (stored === undefined) {
        if (!isNextToDamage(database, { slot, key: keyBytes(key) })) return undefined;
        onDamage(key);
        return lostRow(key);
      }
      const row = rowOf(stored, key);
      if (row.damage === undefined) keep(overlay, row);
      return row;
    },
    scan(slot, { after, limit }) {
      const where = "WHERE slot = ? AND key > ? ORDER BY key LIMIT ?";
      const over = overlay.rows.items().filter((row) => row.slot === slot);
      const rows: RegisterRow[] = [];
      // Rows that are being deleted shorten a page. It must not look like the last one.
      for (let from = after;;) {
        const sql = `SELECT key, ${columns} ${where}`;
        const stored = read<KeyedRow>(sql, slot, keyBytes(from), limit)
          .map((row) => rowOf(row, keyText(row.key)));
        const last = stored.length < limit ? undefined : stored[stored.length - 1]?.key;
        rows.push(...merged(stored, { over, after: from, last }));
        if (last === undefined || rows.length >= limit) return rows.slice(0, limit);
        from = last;
      }
    },
    occupied(slots) {
      const sql = `SELECT asked.value AS slot FROM json_each(?) AS asked
                   WHERE EXISTS (SELECT 1 FROM register_row WHERE slot = asked.value)`;
      const stored = read<{ slot: number }>(sql, JSON.stringify(slots));
      const all = [...stored, ...overlay.rows.items(), ...overlay.newFloors.values()];
      return new Set(all.map(({ slot }) => asSlot(slot)));
    },
    empty() {
      return overlay.rows.items().every(({ shown }) => shown === undefined) &&
        read("SELECT 1 AS one FROM register_row LIMIT 1").length === 0;
    },
    offers: () =>
      overlay.endedBy !== undefined ||
      database.readMemoized("SELECT 1 AS one FROM offer LIMIT 1").length > 0,
    floor(slot) {
      const over = overlay.newFloors.get(slot);
      if (over !== undefined) return over.shown;
      const isSwept = overlay.sweptBy > overlay.committed;
      const all = isSwept ? floors("WHERE slot = ?", slot) : overlay.floors ??= floors();
      return all.get(slot) ?? null;
    },
    removable: (query) => overlay.endedBy === undefined ? readRemovable(database, query) : [],
  };
}

function readRemovable(
  database: Database,
  { beforeMs, after = [0, 0], limit }: RemovableQuery,
): RemovableRow[] {
  type Found = { slot: number; key: Uint8Array; ms: number; rowid: number };
  const select = `SELECT slot, key, iif(tomb_ms = ${emptyRowMark}, 0, tomb_ms) AS ms, rowid
                  FROM register_row`;
  const [afterMs, afterRow] = after;
  const empty = afterMs > 0 ? [] : database.read<Found>(
    `${select} WHERE tomb_ms = ${emptyRowMark} AND rowid > ? ORDER BY rowid LIMIT ?`,
    afterRow,
    limit,
  );
  const tombstones = database.read<Found>(
    `${select} WHERE tomb_ms >= ?1 AND (tomb_ms > ?1 OR rowid > ?2) AND tomb_ms < ?3
     ORDER BY tomb_ms, rowid LIMIT ?4`,
    afterMs,
    afterRow,
    Math.floor(beforeMs),
    limit - empty.length,
  );
  return [...empty, ...tombstones].map(({ slot, key, ms, rowid }) => (
    { slot: asSlot(slot), key: keyText(key), position: [ms, rowid] }
  ));
}

/** Stored rows with keys in (after, last], changed by the uncommitted ones. */
function merged(
  stored: readonly RegisterRow[],
  { over, after, last }: {
    readonly over: readonly PendingRow[];
    readonly after: string;
    readonly last: string | undefined;
  },
): RegisterRow[] {
  if (over.length === 0) return [...stored];
  const rows = new Map(stored.map((row) => [row.key, row]));
  for (const { key, shown } of over) {
    if (compareKeys(key, after) <= 0) continue;
    if (last !== undefined && compareKeys(key, last) > 0) continue;
    if (shown === undefined) rows.delete(key);
    else rows.set(key, shown);
  }
  return [...rows.values()].sort((left, right) => compareKeys(left.key, right.key));
}

/** A key as the tables store it. @throws never */
export function keyBytes(key: string): Uint8Array {
  return utf8Of(key);
}

/** Decodes a stored register key. The result is empty if damage has changed the column's type. */
export function keyText(bytes: Uint8Array): string {
  if (!(bytes instanceof Uint8Array)) return "";
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}

function compareKeys(left: string, right: string): number {
  return Buffer.compare(keyBytes(left), keyBytes(right));
}
