// Applies file records to the index: subtracts what the stored record contributed, and adds the new
// one. Applying a record twice changes nothing, so a rebuild can overlap with live changes.

import { folderOf } from "../../../../shared/base/paths.ts";
import { encodeEntry, type FileEntry, noEntry } from "../../../../shared/files/file_entry.ts";
import { countedIn, quotaPrefixOf } from "../../../../shared/files/quota.ts";
import { unknownFile } from "../../../../shared/files/timeline.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { sortKeyOf } from "../../../../shared/names/sort_key.ts";
import { changesOf } from "../../../../shared/jobs/undo/mass_change.ts";
import { FolderTotals, type OpenFolder } from "./folder_totals.ts";
import { FrozenTotals } from "./frozen_totals.ts";
import { type IndexTables, searchTextOf, trees } from "./index_tables.ts";
import { displacedRow, factsOf, type IndexedRecord, type RecordFacts } from "./record_facts.ts";
import { Rollups } from "./rollups.ts";

/**
 * The expiry cutoffs for the versions of existing files (`live`) and of deleted files (`trash`). A
 * version that was replaced or deleted at or before its cutoff has expired.
 */
export interface Cutoffs {
  readonly live: number;
  readonly trash: number;
}

/** A new version of a record, or the name of a record that the catalog no longer has. */
export type IndexChange = IndexedRecord | string;

interface StoredRecord extends IndexedRecord {
  readonly id: number;
  readonly last_expired: number | null;
}

const selectRecord = "SELECT id, name, mark, stamp, deleted, last_expired, body FROM names";
const selectByName = `${selectRecord} WHERE name = ? AND mark <> ''`;
const insertRecord = `INSERT INTO names VALUES (${Array(18).fill("?").join()})`;
const expiredAtOnce = 1_000;
const backfilledAtOnce = 500;

/** The write path of one index. After an error, its transaction must be discarded. */
export class IndexWriter {
  readonly rollups: Rollups;
  readonly #tables: IndexTables;
  readonly #folders: FolderTotals;
  readonly #frozen: FrozenTotals;
  readonly #usage = new Map<string, { bytes: number; spare: number }>();
  #cutoffs: Cutoffs = { live: -1, trash: -1 };

  constructor(tables: IndexTables) {
    this.#tables = tables;
    this.#folders = new FolderTotals(tables);
    this.#frozen = new FrozenTotals(tables);
    this.rollups = new Rollups(tables);
  }

  /** Applies changes in order. @returns how many of them the index did not have */
  apply(changes: readonly IndexChange[]): number {
    let applied = 0;
    for (const change of changes) {
      const [name, record] = typeof change === "string" ? [change] : [change.name, change];
      const stored = this.#tables.get<StoredRecord>(selectByName, name);
      if (stored?.mark === record?.mark) continue;
      this.#replace(name, { stored, record });
      applied++;
    }
    this.#writeTotals();
    return applied;
  }

  /**
   * Reindexes the files whose versions expire under the new cutoff times. A corrected clock can
   * move the cutoffs back, which makes expired versions count again.
   */
  expire(cutoffs: Cutoffs): void {
    this.#cutoffs = cutoffs;
    const sql = ["next_expiring <=", "last_expired >"].flatMap((test) => [
      `${selectRecord} WHERE deleted = 0 AND ${test} ?1`,
      `${selectRecord} WHERE deleted = 1 AND ${test} ?2`,
    ]).join(" UNION ALL ") + ` LIMIT ${expiredAtOnce}`;
    while (true) {
      const due = this.#tables.all<StoredRecord>(sql, cutoffs.live, cutoffs.trash);
      if (due.length === 0) return;
      for (const stored of due) this.#replace(stored.name, { stored, record: stored });
      this.#writeTotals();
    }
  }

  /**
   * Adds the next batch of records to incomplete rollups. It starts with the newest names, which
   * the "Recent" page needs first.
   */
  backfill(): void {
    const { rollups } = this;
    if (rollups.backfillId === 0) return;
    const sql = `${selectRecord} WHERE id <= ? ORDER BY id DESC LIMIT ${backfilledAtOnce}`;
    const records = this.#tables.all<StoredRecord>(sql, rollups.backfillId);
    rollups.backfillId = (records[backfilledAtOnce - 1]?.id ?? 1) - 1;
    for (const stored of records) {
      rollups.count(stored, factsOf(stored, stored.last_expired ?? -1), 1);
    }
  }

  #replace(name: string, { stored, record }: {
    readonly stored: StoredRecord | undefined;
    readonly record: IndexedRecord | undefined;
  }): void {
    const tables = this.#tables;
    const before = stored && factsOf(stored, stored.last_expired ?? -1);
    const after = record && factsOf(record, this.#cutoffs[record.deleted ? "trash" : "live"]);
    let id = stored?.id ?? null;
    if (stored && before) {
      this.#count(stored, before, -1);
      tables.run("DELETE FROM names WHERE id = ?", id);
    }
    if (record && after) {
      id = this.#insert(id, record, after);
      this.#count({ ...record, id }, after, 1);
    }
    for (const hash of before?.contentHashes ?? []) {
      if (after?.contentHashes.has(hash)) continue;
      tables.run("DELETE FROM contents WHERE hash = ? AND file = ?", hash, id);
    }
    for (const hash of after?.contentHashes ?? []) {
      if (before?.contentHashes.has(hash)) continue;
      tables.run("INSERT INTO contents VALUES (?, ?)", hash, id);
    }
    if (before?.displaced.length || after?.displaced.length) {
      this.#replaceDisplaced(name, after?.displaced ?? []);
    }
    if ((before?.item === undefined) === (after?.item === undefined)) return;
    const sql = "INSERT INTO names_text (names_text, rowid, text) VALUES (?, ?, ?)";
    tables.run(sql, after?.item ? null : "delete", id, searchTextOf(name));
  }

  #replaceDisplaced(name: string, files: RecordFacts["displaced"]): void {
    const sql = `${selectRecord} WHERE name = ? AND mark = ''`;
    for (const stored of this.#tables.all<StoredRecord>(sql, name)) {
      this.#replace(name, { stored, record: undefined });
    }
    for (const expiring of files) {
      const [{ body }, stamp] = [
        encodeEntry({ ...noEntry, expiring }),
        expiring[0]?.replacedAt ?? 0,
      ];
      const record = { name, mark: "", stamp, deleted: displacedRow, body };
      this.#replace(name, { stored: undefined, record });
    }
  }

  #insert(id: number | null, record: IndexedRecord, facts: RecordFacts): number {
    const { name, mark, stamp, deleted, body } = record;
    const { item, entry, lastExpired, nextExpiring } = facts;
    const folder = folderOf(name);
    const place = item === undefined ? Array<null>(8).fill(null) : [
      item.tree,
      this.#folders.open(item.tree, folder).id,
      item.kind,
      sortKeyOf(name.slice(folder.length)),
      item.size,
      item.changed,
      item.stored,
      item.author,
    ];
    const hasPurgedVersion = entry.timeline?.some(({ content }) => content === unknownFile);
    const isRevised = deleted === 1 || hasPurgedVersion || changesOf({ name, entry }, 0).length > 0;
    const isRecord = deleted !== displacedRow && !isOwnName(name);
    const flags = [isRecord ? +isRevised : null, +(entry.objectVersions.length > 0)];
    const history = [...flags, lastExpired, nextExpiring, body];
    return this.#tables.run(insertRecord, id, name, mark, stamp, deleted, ...place, ...history);
  }

  #count(
    { id, name, stamp, deleted }: Pick<StoredRecord, "id" | "name" | "stamp" | "deleted">,
    facts: RecordFacts,
    sign: 1 | -1,
  ): void {
    const { entry, item } = facts;
    this.rollups.count({ id, name }, facts, sign);
    this.#frozen.count(name, entry.current, sign);
    const prefix = quotaPrefixOf(name);
    if (prefix !== undefined && deleted !== displacedRow) this.#countUsage(prefix, entry, sign);
    if (item === undefined) return;
    const folder = this.#folders.open(item.tree, folderOf(name));
    this.#folders.count(folder, item, sign);
    if (item.tree !== trees.trash) return;
    const sql = sign > 0
      ? "INSERT INTO trash VALUES (?, ?, ?)"
      : "DELETE FROM trash WHERE folder = ? AND stamp = ? AND file = ?";
    for (let above: OpenFolder | undefined = folder; above; above = above.parent) {
      this.#tables.run(sql, above.id, stamp, id);
    }
  }

  #countUsage(prefix: string, entry: FileEntry, sign: 1 | -1): void {
    const usage = this.#usage.get(prefix) ?? { bytes: 0, spare: 0 };
    this.#usage.set(prefix, usage);
    const { bytes, spareBytes, renamed } = countedIn(entry);
    usage.bytes += sign * bytes;
    usage.spare += sign * spareBytes;
    const row = "FROM renamed WHERE prefix = ? AND cid = ?";
    for (const { cid, size } of renamed) {
      const { count = 0 } =
        this.#tables.get<{ count: number }>(`SELECT count ${row}`, prefix, cid) ?? {};
      if (count === 0 || count + sign === 0) usage.bytes += sign * size;
      if (count + sign === 0) this.#tables.run(`DELETE ${row}`, prefix, cid);
      else this.#tables.run("REPLACE INTO renamed VALUES (?, ?, ?)", prefix, cid, count + sign);
    }
  }

  #writeTotals(): void {
    this.#folders.write();
    this.#frozen.write();
    if (this.rollups.isWriteDue) this.rollups.write();
    const add = `INSERT INTO usage VALUES (?, ?, ?)
      ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes, spare = spare + excluded.spare`;
    for (const [prefix, { bytes, spare }] of this.#usage) {
      this.#tables.run(add, prefix, bytes, spare);
      this.#tables.run("DELETE FROM usage WHERE prefix = ? AND bytes = 0 AND spare = 0", prefix);
    }
    this.#usage.clear();
  }
}
