// The tables of references (reference_file.ts).
//
//   roots       one row for each content of each record, with the mark of the record's version
//   uses        one row for each block of each root, in slot order (by root: root_prefixes.ts)
//   tally       how many different blocks of a slot want each number of copies
//   unused      held blocks that no root has, and since when
//   open_slots  slots in which blocks became missing or surplus since the last checkpoint
//   saved       the last checkpoint (reference_sweep.ts), and the positions of long passes
//
// Invariants: triggers keep `tally` exact, and keep used blocks out of `unused`. A root `is_whole`
// only while it has all its uses, which may be staged (staged_uses.ts). Commits are not synced: a
// crash may take the last ones back.

import { deflateSync, inflateSync } from "node:zlib";
import { hasCode, messageOf, SkyringError } from "../../../../../shared/base/errors.ts";
import type { Cid, Slot } from "../../../../../shared/base/ids.ts";
import { joined } from "../../../../../shared/base/bytes.ts";
import { cidBytes, cidToBytes } from "../../../../../shared/blocks/cid.ts";
import { needOf, parseBlockId } from "../../../../../shared/blocks/shard_id.ts";
import type { EntryMark } from "../../../../../shared/names/catalog_entry.ts";
import type { Form } from "../../../../../shared/upkeep/replication/shard_rule.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import type { Migrations, SqlValue, Statement } from "../../../../platform/disk/database.ts";
import { readInterruption } from "../../../../platform/disk/database_reader.ts";
import type { Tables } from "../../../../platform/disk/memory_tables.ts";
import type { ReferenceFile } from "./reference_file.ts";
import { haveCidsMax } from "../../../../../shared/base/limits.ts";
import { blocksByPrefixSql, hasPrefixes, migrateToPrefixes } from "./root_prefixes.ts";
import {
  createStagingTables,
  hasStagingTables,
  lastStagedRootSql,
  mergeStagedUses,
  stageUseSql,
} from "./staged_uses.ts";

const usesOf = (row: string) => `FROM uses WHERE slot = ${row}.slot AND block = ${row}.block`;
const oneMore = "ON CONFLICT DO UPDATE SET blocks = blocks + 1";

/** A program that finds a later version of these tables discards them. */
const migrations: Migrations = {
  name: "references",
  steps: [
    `CREATE TABLE roots (
       root INTEGER PRIMARY KEY, point INTEGER NOT NULL, id BLOB NOT NULL, record INTEGER NOT NULL,
       content INTEGER NOT NULL, replaced_at INTEGER, is_whole INTEGER NOT NULL
     );
     CREATE INDEX roots_by_point ON roots (point);
     CREATE INDEX roots_replaced ON roots (replaced_at) WHERE replaced_at IS NOT NULL;
     CREATE INDEX roots_partial ON roots (root) WHERE is_whole = 0;
     CREATE TABLE uses (
       slot INTEGER, block BLOB, replicas INTEGER, root INTEGER, need INTEGER NOT NULL,
       bytes INTEGER NOT NULL, PRIMARY KEY (slot, block, replicas, root)
     ) WITHOUT ROWID;
     CREATE INDEX uses_by_root ON uses (root);
     CREATE TABLE tally (
       need INTEGER, replicas INTEGER, slot INTEGER, blocks INTEGER NOT NULL,
       PRIMARY KEY (need, replicas, slot)
     ) WITHOUT ROWID;
     CREATE TABLE unused (block BLOB PRIMARY KEY, since INTEGER NOT NULL) WITHOUT ROWID;
     CREATE INDEX unused_by_time ON unused (since);
     CREATE TABLE unused_count (blocks INTEGER NOT NULL);
     INSERT INTO unused_count VALUES (0);
     CREATE TABLE open_slots (slot INTEGER PRIMARY KEY);
     CREATE TABLE saved (name TEXT PRIMARY KEY, value BLOB NOT NULL);
     CREATE TRIGGER use_added BEFORE INSERT ON uses
     WHEN NOT EXISTS (SELECT 1 ${usesOf("new")} AND replicas >= new.replicas) BEGIN
       UPDATE tally SET blocks = blocks - 1 WHERE need = new.need AND slot = new.slot
         AND replicas = (SELECT max(replicas) ${usesOf("new")});
       INSERT INTO tally VALUES (new.need, new.replicas, new.slot, 1) ${oneMore};
       DELETE FROM unused WHERE block = new.block;
     END;
     CREATE TRIGGER use_removed AFTER DELETE ON uses
     WHEN NOT EXISTS (SELECT 1 ${usesOf("old")} AND replicas >= old.replicas) BEGIN
       UPDATE tally SET blocks = blocks - 1
         WHERE need = old.need AND replicas = old.replicas AND slot = old.slot;
       INSERT INTO tally SELECT need, replicas, slot, 1 ${usesOf("old")}
         ORDER BY replicas DESC LIMIT 1 ${oneMore};
     END;
     CREATE TRIGGER unused_added AFTER INSERT ON unused BEGIN
       UPDATE unused_count SET blocks = blocks + 1;
     END;
     CREATE TRIGGER unused_removed AFTER DELETE ON unused BEGIN
       UPDATE unused_count SET blocks = blocks - 1;
     END;`,
  ],
};

/** One content of one record. The mark is that of the record. */
export interface Root extends EntryMark {
  readonly root: number;
  /** A hash of the record's key, since two keys may share a point. */
  readonly record: number;
  /** A hash of the content's CID, size and form. */
  readonly content: number;
  /** When a later version replaced it; null for a content that stays without a time limit. */
  readonly replacedAt: number | null;
  readonly isWhole: 0 | 1;
}

/** A root has a block. `bytes` are 0 for an inner block, whose size no tree tells. */
export interface Use {
  readonly cid: Cid;
  readonly replicas: number;
  readonly bytes: number;
  readonly root: number;
}

/** So many different blocks of a slot have this form. */
export interface SlotTally extends Form {
  readonly slot: Slot;
  readonly blocks: number;
}

/** A held block that no root has had since a time. */
export interface UnusedBlock {
  readonly cid: Cid;
  readonly since: number;
}

/** A resumable pass in slot order: that of root_sums.ts, or the walk of a huge content's root. */
type SlotPass = "sums" | `walk ${number}`;

/** The parts of a checkpoint, and the positions of passes. */
export type SavedName = "state" | "ranges" | "duties" | SlotPass;

type Stored<Row> = Omit<Row, "cid"> & { readonly block: Uint8Array };

const rootColumns =
  "root, point, id, record, content, replaced_at AS replacedAt, is_whole AS isWhole FROM roots";
const talliesAtOnce = 1_024;
const usesPerPage = 50;
const noBlock = new Uint8Array(0);

/**
 * Reads and writes the tables. Every method throws `unavailable` while they are closed or have
 * failed: their faults must never look like those of the node's disk, or of a block.
 */
export class ReferenceRows {
  readonly #file: ReferenceFile;
  #tables: Tables | undefined;
  #isMigrated = false;
  #isStaging = false;
  #fault: { readonly why: "damaged" | "full"; readonly cause: unknown } | undefined;

  constructor(file: ReferenceFile) {
    this.#file = file;
  }

  /** Whether the tables are open, and have not failed. */
  get isOpen(): boolean {
    return this.#tables !== undefined && this.#fault === undefined;
  }

  /** Opens the tables, or new ones after a fault. @returns the fault that ended the old ones */
  async open(): Promise<unknown> {
    await this.close();
    const fault = this.#fault;
    const isNew = fault !== undefined && await this.#file.discard(fault.why);
    this.#fault = undefined;
    try {
      this.#tables = await this.#file.open(migrations);
      this.#isMigrated = hasPrefixes(this.#tables);
      this.#isStaging = hasStagingTables(this.#tables);
    } catch (cause) {
      throw this.#failed(cause);
    }
    return isNew ? fault.cause : undefined;
  }

  /** Never throws. */
  async close(): Promise<void> {
    const tables = this.#tables;
    this.#tables = undefined;
    await tables?.stop();
  }

  /** Whether the migration in root_prefixes.ts has finished. */
  get isMigrated(): boolean {
    return this.#isMigrated;
  }

  /**
   * Runs one step of the migration. No other write may run meanwhile.
   * @returns the approximate share that is done; undefined if the disk lacks free space
   */
  async migrate(): Promise<number | undefined> {
    if (this.#file.hasRoom?.() === false) return undefined;
    const reached = await this.#run(migrateToPrefixes);
    this.#isMigrated = reached === undefined;
    return reached === undefined ? 1 : reached / (this.lastRoot() + 1);
  }

  /** Whether there may be staged uses, which no query finds yet. */
  get isStaging(): boolean {
    return this.#isStaging;
  }

  /** Allows stageUse(). The tables must have been migrated. */
  async beginStaging(): Promise<void> {
    await this.#run(createStagingTables);
    this.#isStaging = true;
  }

  /** Merges some staged uses. No other write may run meanwhile. @returns the share that is done */
  async mergeStaged(): Promise<number> {
    const share = await this.#run(mergeStagedUses);
    this.#isStaging = share !== undefined;
    return share ?? 1;
  }

  /** Estimates the number of uses from the size of the file. */
  estimateUses(): number {
    return usesPerPage * (this.#number("SELECT page_count AS value FROM pragma_page_count") ?? 0);
  }

  /** One transaction. */
  write(statements: readonly Statement[], { synced } = { synced: false }): Promise<void> {
    return this.#run((tables) => tables.write(statements, { synced }));
  }

  async #run<Result>(work: (tables: Tables) => Promise<Result>): Promise<Result> {
    const tables = this.#opened();
    try {
      return await work(tables);
    } catch (cause) {
      throw tables === this.#tables ? this.#failed(cause) : cause;
    }
  }

  /** Runs synchronous queries without blocking on the disk; see Database.whenCached(). */
  whenCached<Result>(reads: () => Result): Result | Promise<Result> {
    return this.#opened().whenCached(reads);
  }

  /** Caches the database pages that `read` needs for each item; see Database.preload(). */
  preload<Item>(
    items: Iterable<Item>,
    read: (item: Item) => unknown,
  ): Promise<unknown> | undefined {
    return this.#opened().preload(items, read);
  }

  /** Many reads at a quarter of their cost. */
  together<Result>(reads: () => Result): Result {
    return this.#opened().together(reads);
  }

  rootsIn({ from, to }: { readonly from: number; readonly to: number }, limit = -1): Root[] {
    const sql = `SELECT ${rootColumns} WHERE point >= ? AND point < ? LIMIT ?`;
    return this.#read(sql, from, to, limit);
  }

  /** The roots at these points, by point. It makes one query, off the main thread. */
  async rootsAt(points: readonly number[]): Promise<Map<number, Root[]>> {
    if (points.length === 0) return new Map();
    const sql = `SELECT ${rootColumns} WHERE point IN (SELECT value FROM json_each(?))`;
    const roots = await this.#run((tables) => tables.readAsync<Root>(sql, JSON.stringify(points)));
    return Map.groupBy(roots, ({ point }) => point);
  }

  root(root: number): Root | undefined {
    return this.#read<Root>(`SELECT ${rootColumns} WHERE root = ?`, root)[0];
  }

  lastRoot(): number {
    const staged = this.#isStaging ? this.#number(lastStagedRootSql) ?? 0 : 0;
    return Math.max(staged, this.#number("SELECT max(root) AS value FROM roots") ?? 0);
  }

  /** The checksum of a root's uses. Call it only in a check that has made them (root_sums.ts). */
  sumOf(root: number): number | undefined {
    return this.#number("SELECT sum AS value FROM root_sums WHERE root = ?", root);
  }

  /** Earlier versions that were replaced at or before a time. */
  rootsReplacedBy(time: number, limit: number): Root[] {
    // This query has no parameters, so its result stays cached, and polling needs no reader thread.
    const oldest = "SELECT min(replaced_at) AS value FROM roots WHERE replaced_at IS NOT NULL";
    if ((this.#number(oldest) ?? Infinity) > time) return [];
    return this.#read(`SELECT ${rootColumns} WHERE replaced_at <= ? LIMIT ?`, time, limit);
  }

  partialRoots(after: number, limit: number): Root[] {
    const sql = `SELECT ${rootColumns} INDEXED BY roots_partial
      WHERE is_whole = 0 AND root > ? ORDER BY root LIMIT ?`;
    return this.#read(sql, after, limit);
  }

  /** How many records have a root that is not whole. */
  partialRecords(): number {
    const sql = `SELECT count(DISTINCT point) AS value FROM roots INDEXED BY roots_partial
      WHERE is_whole = 0`;
    return this.#number(sql) ?? 0;
  }

  /** The use of a block that wants the most copies. */
  useOf(cid: Cid): Use | undefined {
    const sql = `SELECT replicas, bytes, root FROM uses WHERE slot = ? AND block = ?
      ORDER BY replicas DESC LIMIT 1`;
    const [row] = this.#read<Omit<Use, "cid">>(sql, slotOfCid(cid), cidToBytes(cid));
    return row && { cid, ...row };
  }

  /** The most copies that any use of each block wants. It makes one query, off the main thread. */
  async wantedCopies(cids: readonly Cid[]): Promise<Map<Cid, number | undefined>> {
    if (cids.length === 0) return new Map();
    const sql = `SELECT json_group_array((SELECT replicas FROM uses
      WHERE slot = value AND block = substr(?2, key * ${cidBytes} + 1, ${cidBytes})
      ORDER BY replicas DESC LIMIT 1) ORDER BY key) AS copies FROM json_each(?1)`;
    const params = [JSON.stringify(cids.map(slotOfCid)), joined(cids.map(cidToBytes))];
    const [row] = await this.#run((tables) => tables.readAsync<{ copies: string }>(sql, ...params));
    const copies: (number | null)[] = JSON.parse(row?.copies ?? "[]");
    return new Map(cids.map((cid, at) => [cid, copies[at] ?? undefined]));
  }

  hasUse({ cid, replicas, root }: Use): boolean {
    const sql = "SELECT 1 FROM uses WHERE slot = ? AND block = ? AND replicas = ? AND root = ?";
    return this.#read(sql, slotOfCid(cid), cidToBytes(cid), replicas, root).length > 0;
  }

  /** The blocks of a slot, each as useOf() gives it. */
  usesIn(slot: Slot, after: Cid | undefined, limit: number): Use[] {
    const sql = `SELECT block, max(replicas) AS replicas, bytes, root FROM uses
      WHERE slot = ? AND block > ? GROUP BY block ORDER BY block LIMIT ?`;
    return this.#blocks(sql, slot, after === undefined ? noBlock : cidToBytes(after), limit);
  }

  /** Every block of every root, in hash order, which is also that of the block index. */
  async *usePages(firstSlot = 0): AsyncGenerator<readonly Omit<Use, "bytes">[]> {
    const sql = `SELECT block, replicas, root FROM uses
      WHERE (slot, block, replicas, root) > (?, ?, ?, ?)
      ORDER BY slot, block, replicas, root LIMIT ?`;
    for (let from: SqlValue[] = [firstSlot, noBlock, 0, 0];;) {
      const page = await this.whenCached(() =>
        this.#blocks<Omit<Use, "bytes">>(sql, ...from, haveCidsMax)
      );
      yield page;
      const last = page[haveCidsMax - 1];
      if (last === undefined) return;
      from = [slotOfCid(last.cid), cidToBytes(last.cid), last.replicas, last.root];
    }
  }

  /** The blocks of a root. Its leaves come in the order of their slots. */
  blocksOfRoot(root: number, after: Cid | undefined, limit: number): Omit<Use, "bytes">[] {
    const block = after === undefined ? noBlock : cidToBytes(after);
    if (this.#isMigrated) return this.#blocks(blocksByPrefixSql, root, block, limit);
    const sql = `SELECT block, replicas, root FROM uses INDEXED BY uses_by_root
      WHERE root = ? AND (slot, block) > (?, ?) ORDER BY slot, block LIMIT ?`;
    return this.#blocks(sql, root, after === undefined ? -1 : slotOfCid(after), block, limit);
  }

  /** The first slot from this one on that has a block. */
  usedSlotFrom(slot: number): Slot | undefined {
    return this.#number("SELECT min(slot) AS value FROM uses WHERE slot >= ?", slot) as Slot;
  }

  /** The forms that some block has. */
  forms(): Form[] {
    return this.#read("SELECT DISTINCT need, replicas FROM tally WHERE blocks > 0");
  }

  tallies(after: SlotTally | undefined, limit: number): SlotTally[] {
    const sql = `SELECT need, replicas, slot, blocks FROM tally
      WHERE (need, replicas, slot) > (?, ?, ?) AND blocks > 0 ORDER BY 1, 2, 3 LIMIT ?`;
    return this.#read(sql, after?.need ?? 0, after?.replicas ?? 0, after?.slot ?? 0, limit);
  }

  /** All tallies, in pages that take about a millisecond each. */
  async *tallyPages(): AsyncGenerator<readonly SlotTally[]> {
    let after: SlotTally | undefined;
    do {
      const page = await this.whenCached(() => this.tallies(after, talliesAtOnce));
      yield page;
      after = page[talliesAtOnce - 1];
    } while (after !== undefined);
  }

  /** Blocks that were unused at or before a time, the oldest first. */
  unusedBy(time: number, after: UnusedBlock | undefined, limit: number): UnusedBlock[] {
    const sql = `SELECT block, since FROM unused INDEXED BY unused_by_time
      WHERE (since, block) > (?, ?) AND since <= ? ORDER BY since, block LIMIT ?`;
    const from = after === undefined ? [-1, noBlock] : [after.since, cidToBytes(after.cid)];
    return this.#blocks(sql, ...from, time, limit);
  }

  /** Whether a held block is listed as unused. That table is small, so this rarely costs a seek. */
  isUnused(cid: Cid): boolean {
    return this.#read("SELECT 1 FROM unused WHERE block = ?", cidToBytes(cid)).length > 0;
  }

  /** Unused blocks in the order of their binary IDs, beginning at `start`. */
  unusedFrom(start: Uint8Array, limit: number): Cid[] {
    const sql = "SELECT block FROM unused WHERE block >= ? ORDER BY block LIMIT ?";
    return this.#blocks(sql, start, limit).map(({ cid }) => cid);
  }

  /** When a block last became unused; undefined if none is unused. */
  lastUnusedAt(): number | undefined {
    return this.#number("SELECT since AS value FROM unused ORDER BY since DESC LIMIT 1");
  }

  unusedCount(): number {
    return this.#number("SELECT blocks AS value FROM unused_count") ?? 0;
  }

  openSlots(): Slot[] {
    return this.#read<{ slot: Slot }>("SELECT slot FROM open_slots").map(({ slot }) => slot);
  }

  saved(name: SavedName): Uint8Array | undefined {
    const sql = "SELECT value FROM saved WHERE name = ?";
    const [row] = this.#read<{ value: Uint8Array }>(sql, name);
    try {
      return row && inflateSync(row.value);
    } catch (cause) {
      throw this.#failed(cause);
    }
  }

  /** The slot at which a pass resumes. */
  async savedSlot(pass: SlotPass): Promise<number> {
    const saved = await this.whenCached(() => this.saved(pass));
    return saved === undefined ? 0 : Number(new TextDecoder().decode(saved));
  }

  #number(sql: string, ...params: SqlValue[]): number | undefined {
    return this.#read<{ value: number | null }>(sql, ...params)[0]?.value ?? undefined;
  }

  #blocks<Row extends { readonly cid: Cid }>(sql: string, ...params: SqlValue[]): Row[] {
    return this.#read<Stored<Row>>(sql, ...params).map(({ block, ...row }) => {
      const cid = block instanceof Uint8Array ? parseBlockId(block) : undefined;
      if (cid === undefined) throw this.#failed(new Error("a row names no block"));
      return { cid, ...row } as unknown as Row;
    });
  }

  #read<Row>(sql: string, ...params: SqlValue[]): Row[] {
    const tables = this.#opened();
    try {
      return tables.read<Row>(sql, ...params);
    } catch (cause) {
      throw cause === readInterruption ? cause : this.#failed(cause);
    }
  }

  #opened(): Tables {
    if (this.#tables !== undefined && this.#fault === undefined) return this.#tables;
    throw unusable(this.#fault?.cause);
  }

  #failed(cause: unknown): SkyringError {
    this.#fault ??= { why: hasCode(cause, "metadata_full") ? "full" : "damaged", cause };
    return unusable(cause);
  }
}

function unusable(cause: unknown): SkyringError {
  const state = cause === undefined ? "it is not open" : messageOf(cause);
  return new SkyringError("unavailable", `Cannot use the block reference table: ${state}`, {
    retriable: true,
    cause,
  });
}

/** Writes a root over the one with its number. */
export function putRoot(row: Root): Statement {
  const { root, point, id, record, content, replacedAt, isWhole } = row;
  return {
    sql: `INSERT INTO roots VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
      ON CONFLICT DO UPDATE SET point = ?2, id = ?3, record = ?4, replaced_at = ?6, is_whole = ?7`,
    params: [root, point, id, record, content, replacedAt, isWhole],
  };
}

/** Removes a root that has no uses left. */
export function dropRoot({ root }: Root): Statement {
  return { sql: "DELETE FROM roots WHERE root = ?", params: [root] };
}

/** Adds a use, unless it is there. */
export function addUse({ cid, replicas, root, bytes }: Use): Statement {
  return {
    sql: "INSERT INTO uses VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
    params: [slotOfCid(cid), cidToBytes(cid), replicas, root, needOf(cid), bytes],
  };
}

/** Adds a use when the staged uses are merged. */
export function stageUse(use: Use): Statement {
  return { ...addUse(use), sql: stageUseSql };
}

/** Removes one use. */
export function dropUse({ cid, replicas, root }: Omit<Use, "bytes">): Statement {
  return {
    sql: "DELETE FROM uses WHERE slot = ? AND block = ? AND replicas = ? AND root = ?",
    params: [slotOfCid(cid), cidToBytes(cid), replicas, root],
  };
}

/** Starts the keep time of a block, unless it runs already or a root has the block by now. */
export function addUnused({ cid, since }: UnusedBlock): Statement {
  return {
    sql: `INSERT INTO unused SELECT ?2, ?3
      WHERE NOT EXISTS (SELECT 1 FROM uses WHERE slot = ?1 AND block = ?2) ON CONFLICT DO NOTHING`,
    params: [slotOfCid(cid), cidToBytes(cid), Math.ceil(since)],
  };
}

/** Ends the keep time of a block. */
export function dropUnused(cid: Cid): Statement {
  return { sql: "DELETE FROM unused WHERE block = ?", params: [cidToBytes(cid)] };
}

/** Moves keep times back that began in the future, by a clock that was ahead. */
export function unusedNoLaterThan(now: number): Statement {
  return { sql: "UPDATE unused SET since = ?1 WHERE since > ?1", params: [Math.ceil(now)] };
}

/** Makes the next start survey a slot. */
export function openSlot(slot: Slot): Statement {
  return { sql: "INSERT OR IGNORE INTO open_slots VALUES (?)", params: [slot] };
}

/** Goes with a checkpoint whose duties tell the open slots. */
export const closeSlots: Statement = { sql: "DELETE FROM open_slots", params: [] };

/** The parts of a small pool are nearly empty. The format also has a checksum. */
function packed(value: Uint8Array): Uint8Array {
  return new Uint8Array(deflateSync(value, { level: 1 }));
}

/** Saves the slot at which a pass resumes; without one, it starts over. */
export function saveSlot(pass: SlotPass, slot: number | undefined): Statement {
  return save(pass, slot === undefined ? undefined : new TextEncoder().encode(String(slot)));
}

/** Saves a part of a checkpoint; without a value, removes it. */
export function save(name: SavedName, value: Uint8Array | undefined): Statement {
  return value === undefined
    ? { sql: "DELETE FROM saved WHERE name = ?", params: [name] }
    : { sql: "INSERT OR REPLACE INTO saved VALUES (?, ?)", params: [name, packed(value)] };
}
