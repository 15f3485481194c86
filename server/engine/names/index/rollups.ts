// Maintains the rollups: totals for each folder, including its subfolders, from which the "Space"
// and "Recent" pages are served.
//
//   space         the bytes of each category below a folder, and the size of its largest file
//   forms         the pool's bytes by category and storage form
//   activity      how many files each author stored or deleted below a folder, by hour
//   authors       the bytes of the current files below a folder, by who stored their content
//   rollup_state  the position of the backfill, and the seal
//
// An earlier release may have changed the file without updating all these tables. So each commit
// saves a seal that describes the other tables. If it no longer matches, the rollups are emptied
// and backfilled.
//
// Invariant: a row of `names` is counted if and only if its ID is above `backfillId`.

import { folderOf } from "../../../../shared/base/paths.ts";
import { contentAuthorOf } from "../../../../shared/files/file_record.ts";
import {
  noSpace,
  spaceCategories,
  type SpaceCategory,
  spaceFolderOf,
  type StoredBytes,
} from "../../../../shared/files/space_usage.ts";
import { folderKey } from "../../../../shared/names/folder_key.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { hourMs } from "../../../../shared/names/recent_changes.ts";
import { type IndexTables, kinds, segmentOf, type Tree, trees } from "./index_tables.ts";
import type { RecordFacts } from "./record_facts.ts";

/** The SQL expression for all bytes of a row of `space`. */
export const totalBytesSql = spaceCategories.join(" + ");

const schema = `
  CREATE TABLE IF NOT EXISTS space (
    id INTEGER PRIMARY KEY, key UNIQUE, parent, segment, records DEFAULT 0, largest DEFAULT 0,
    ${spaceCategories.map((category) => `${category} DEFAULT 0`).join()}
  );
  CREATE INDEX IF NOT EXISTS space_segment ON space (parent, segment);
  CREATE INDEX IF NOT EXISTS space_total ON space (parent, ${totalBytesSql});
  CREATE INDEX IF NOT EXISTS space_largest ON space (parent, largest);
  CREATE TABLE IF NOT EXISTS forms (
    category, need, replicas, bytes, PRIMARY KEY (category, need, replicas)
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS activity (
    folder INTEGER, tree INTEGER, author, hour INTEGER, parent INTEGER, files INTEGER,
    edits INTEGER, at INTEGER, PRIMARY KEY (folder, tree, author, hour)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS activity_at ON activity (folder, tree, at);
  CREATE INDEX IF NOT EXISTS activity_parent ON activity (parent, tree, author, hour, at);
  CREATE TABLE IF NOT EXISTS authors (
    folder INTEGER, author, bytes INTEGER, PRIMARY KEY (folder, author)
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS rollup_state (backfill_id, seal);`;

/** Part of the seal. Raise it with each new table, which earlier releases do not maintain. */
const rollupsVersion = 2;

const selectSpaceId = "SELECT id FROM space WHERE key = ?";
// Maximums are read again from the folder's own files and its subfolders, because the largest or
// newest file may have been removed.
const updateSpace = `UPDATE space SET records = records + ?3,
  ${spaceCategories.map((category) => `${category} = ${category} + ?`).join()},
  largest = max(
    ifnull((SELECT max(largest) FROM space WHERE parent = ?1), 0),
    ifnull((SELECT max(size) FROM names WHERE kind = ${kinds.file}
      AND parent = (SELECT +id FROM folders WHERE key = ?2 AND tree = ${trees.live})), 0)
  ) WHERE id = ?1`;
const updateActivity = `INSERT INTO activity VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, max(
    ifnull((SELECT max(at) FROM activity
      WHERE parent = ?1 AND tree = ?2 AND author = ?3 AND hour = ?4), 0),
    ifnull((SELECT at FROM recent WHERE author = ?3 AND hour = ?4
      AND parent = (SELECT +id FROM folders WHERE key = ?8 AND tree = ?2)), 0)
  )) ON CONFLICT DO UPDATE
  SET files = files + excluded.files, edits = edits + excluded.edits, at = excluded.at`;

/** Bounds the memory of unwritten changes, and the time that a query waits for them. */
const pendingRowsMax = 2_000;

interface PendingActivity {
  readonly tree: Tree;
  readonly author: string;
  readonly hour: number;
  files: number;
  /** How many of the files have replaced an earlier version. */
  edits: number;
}

interface PendingFolder {
  readonly name: string;
  readonly key: string;
  readonly parent: PendingFolder | undefined;
  records: number;
  readonly bytes: Record<SpaceCategory, number>;
  readonly activity: Map<string, PendingActivity>;
  /** Bytes by author; "" for the admin token. */
  readonly authors: Map<string, number>;
}

/**
 * The rollups of one index. Changes accumulate in memory until write(), so a series of uploads
 * updates each row once.
 */
export class Rollups {
  /** The highest ID in `names` that is not counted yet; 0 once the rollups are complete. */
  backfillId: number;
  /** How many rows have been written since the last commit. */
  unsavedRows = 0;
  readonly #tables: IndexTables;
  /** Each parent precedes its children. */
  readonly #folders = new Map<string, PendingFolder>();
  readonly #forms = new Map<string, StoredBytes>();
  #activityRows = 0;

  constructor(tables: IndexTables) {
    this.#tables = tables;
    tables.exec(schema);
    const sql = "SELECT backfill_id AS id FROM rollup_state WHERE seal = ?";
    this.backfillId = tables.get<{ id: number }>(sql, this.#readSeal())?.id ?? this.#reset();
  }

  /** Whether so many changes have accumulated that they should be written. */
  get isWriteDue(): boolean {
    return this.#folders.size + this.#activityRows >= pendingRowsMax;
  }

  /** Adds a record to its folder and all ancestors, or subtracts it if `sign` is -1. */
  count(
    { id, name }: { readonly id: number; readonly name: string },
    { entry: { current }, item, storedBytes }: RecordFacts,
    sign: 1 | -1,
  ): void {
    const folderName = spaceFolderOf(name);
    if (folderName === undefined || item === undefined && storedBytes.length === 0) return;
    // A record that is not counted yet can still change a maximum, so its rows are marked too.
    const weight = id > this.backfillId ? sign : 0;
    for (const stored of storedBytes) {
      const key = `${stored.category}/${stored.need}/${stored.replicas}`;
      const bytes = (this.#forms.get(key)?.bytes ?? 0) + weight * stored.bytes;
      this.#forms.set(key, { ...stored, bytes });
    }
    const fileBytes = storedBytes.find(({ category }) => category === "files")?.bytes ?? 0;
    const owner = (current && contentAuthorOf(current)) ?? "";
    let folder: PendingFolder | undefined = this.#open(folderName);
    for (; folder; folder = folder.parent) {
      folder.records += weight;
      for (const { category, bytes } of storedBytes) folder.bytes[category] += weight * bytes;
      if (fileBytes > 0) {
        folder.authors.set(owner, (folder.authors.get(owner) ?? 0) + weight * fileBytes);
      }
      if (item === undefined || item.stored === null || isOwnName(name)) continue;
      const { tree, author } = item;
      const hour = Math.floor(item.stored / hourMs);
      const key = `${tree}/${hour}/${author}`;
      if (!folder.activity.has(key)) this.#activityRows++;
      const activity = folder.activity.get(key) ?? { tree, author, hour, files: 0, edits: 0 };
      activity.files += weight;
      if (item.versions > 0) activity.edits += weight;
      folder.activity.set(key, activity);
    }
  }

  /** Writes the accumulated changes. The index's other tables must be up to date. */
  write(): void {
    const tables = this.#tables;
    const ids = new Map<PendingFolder | undefined, number>();
    for (const folder of this.#folders.values()) {
      const { key, name, parent } = folder;
      const create = "INSERT INTO space (key, parent, segment) VALUES (?, ?, ?)";
      const id = tables.get<{ id: number }>(selectSpaceId, key)?.id ??
        tables.run(create, key, ids.get(parent) ?? null, segmentOf(name));
      ids.set(folder, id);
    }
    for (const folder of [...this.#folders.values()].reverse()) {
      this.#writeFolder(folder, { id: ids.get(folder) ?? 0, parent: ids.get(folder.parent) ?? 0 });
    }
    const add = `INSERT INTO forms VALUES (?, ?, ?, ?)
      ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes`;
    for (const { category, need, replicas, bytes } of this.#forms.values()) {
      tables.run(add, category, need, replicas, bytes);
      if (bytes <= 0) tables.run("DELETE FROM forms WHERE bytes = 0");
    }
    this.unsavedRows += this.#folders.size + this.#activityRows;
    this.#folders.clear();
    this.#forms.clear();
    this.#activityRows = 0;
  }

  /** Writes the changes and the seal. This must be the last write before each commit. */
  seal(): void {
    this.write();
    this.unsavedRows = 0;
    const sql = `UPDATE rollup_state SET backfill_id = ?1, seal = ?2
      WHERE backfill_id IS NOT ?1 OR seal IS NOT ?2`;
    this.#tables.run(sql, this.backfillId, this.#readSeal());
  }

  /**
   * The catalog's fingerprint identifies the records, and the counts reveal whether versions have
   * expired. An incomplete index has no fingerprint, and so no seal.
   */
  #readSeal(): string | null {
    const state = this.#tables.get<{ fingerprint: string | null }>("SELECT * FROM state");
    if (!state?.fingerprint) return null;
    const roots = Object.values(trees).map((tree) => this.#tables.folder(tree, ""));
    return [
      rollupsVersion,
      state.fingerprint,
      ...roots.flatMap((root) => [root?.names, root?.versions]),
    ].join();
  }

  /** Empties the rollups. @returns the ID at which the backfill starts */
  #reset(): number {
    this.#tables.exec(`DELETE FROM space; DELETE FROM forms; DELETE FROM activity;
      DELETE FROM authors; DELETE FROM rollup_state;
      INSERT INTO rollup_state VALUES (NULL, NULL)`);
    return this.#tables.get<{ id: number | null }>("SELECT max(id) AS id FROM names")?.id ?? 0;
  }

  #open(name: string): PendingFolder {
    const known = this.#folders.get(name);
    if (known !== undefined) return known;
    const parent = name === "" ? undefined : this.#open(folderOf(name.slice(0, -1)));
    const totals = { records: 0, bytes: { ...noSpace }, activity: new Map(), authors: new Map() };
    const folder = { name, key: folderKey(name), parent, ...totals };
    this.#folders.set(name, folder);
    return folder;
  }

  #writeFolder(
    { key, records, bytes, activity, authors }: PendingFolder,
    { id, parent }: { readonly id: number; readonly parent: number },
  ): void {
    const tables = this.#tables;
    const prune = `DELETE FROM activity
      WHERE folder = ? AND tree = ? AND author = ? AND hour = ? AND files = 0`;
    for (const { tree, author, hour, files, edits } of activity.values()) {
      tables.run(updateActivity, id, tree, author, hour, parent, files, edits, key);
      if (files <= 0) tables.run(prune, id, tree, author, hour);
    }
    const addAuthor = `INSERT INTO authors VALUES (?, ?, ?)
      ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes`;
    const pruneAuthor = "DELETE FROM authors WHERE folder = ? AND author = ? AND bytes = 0";
    for (const [author, added] of authors) {
      if (added !== 0) tables.run(addAuthor, id, author, added);
      if (added < 0) tables.run(pruneAuthor, id, author);
    }
    tables.run(updateSpace, id, key, records, ...spaceCategories.map((one) => bytes[one]));
    if (records <= 0) tables.run("DELETE FROM space WHERE id = ? AND records = 0", id);
  }
}

/** A folder's ID in the rollups. Unlike an ID in `folders`, it also covers the folder's trash. */
export function spaceIdOf(tables: IndexTables, folder: string): number | undefined {
  return tables.get<{ id: number }>(selectSpaceId, folderKey(folder))?.id;
}
