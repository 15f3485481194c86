// The schema of the file index, and its SQLite connection. Live files and the trash are two
// separate folder trees in the same tables, so they share the code for totals and sorting.
//
//   names      every file record and displaced file; `tree` is NULL if neither tree shows it, and
//              `revised` is 1 for a file changed since its creation, else 0 (NULL if internal)
//   folders    the totals and newest change of everything below each folder, by folderKey()
//   recent     how many files each author stored or deleted in a folder, by hour
//   trash      each deleted file under each of its ancestors, for paging by time
//   deleters   the trash totals of each folder, by the user who deleted the files
//   contents   maps the hash of a root CID to the names that use it
//   usage      the bytes that count toward each quota
//   renamed    how many names reference the content of a renamed file, which a quota counts once
//   *_text     trigrams of names and of the segments of folders, for search
//
// rollups.ts and frozen_totals.ts add further tables.

import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { folderOf, lastSegment } from "../../../../shared/base/paths.ts";
import { foldName } from "../../../../shared/base/name.ts";
import { bindable, cacheStatements } from "../../../platform/disk/sqlite_statement.ts";
import {
  lowercasedIndexVersion,
  lowercasedSearchText,
} from "../../../../shared/formats/v0_7/search_text.ts";
import { folderKey } from "../../../../shared/names/folder_key.ts";
import { sortKeyOf } from "../../../../shared/names/sort_key.ts";
import { afterPrefix } from "../../../../shared/names/prefix_bounds.ts";

/**
 * The index format version. Increase it whenever the schema or record_facts.ts changes. An index
 * file with an unknown version is rebuilt.
 */
const schemaVersion = 5;
/** The format of 0.8.0 to 0.10.0, whose rows have the whole path of each folder. */
const wholePathsVersion = 4;

/** The values of the `tree` column. */
export const trees = { live: 0, trash: 1 } as const;
export type Tree = typeof trees[keyof typeof trees];
/**
 * The values of the `kind` column: a regular file, a macOS Finder metadata file, or the entry that
 * represents a folder itself.
 */
export const kinds = { file: 0, finder: 1, marker: 2 } as const;

/** A row of `folders`, with its path as `name`. */
export interface StoredFolder {
  readonly id: number;
  readonly name: string;
  /** The number of file and folder entries at any depth. At zero, the folder's row is deleted. */
  readonly names: number;
  readonly files: number;
  readonly size: number;
  readonly versions: number;
  /** The `child_` and `finder_` fields count only direct children. */
  readonly child_folders: number;
  readonly child_files: number;
  readonly finder_files: number;
  readonly finder_size: number;
  /** The newest modification or deletion time, and its author. */
  readonly changed: number;
  readonly author: string;
}

const searchableAndSortable = (table: string, group: string): string => `
  CREATE INDEX ${table}_name ON ${table} (${group}, sort) WHERE parent IS NOT NULL;
  CREATE INDEX ${table}_size ON ${table} (${group}, size DESC, sort) WHERE parent IS NOT NULL;
  CREATE INDEX ${table}_changed ON ${table} (${group}, changed DESC, sort) WHERE parent IS NOT NULL;
  CREATE VIRTUAL TABLE ${table}_text USING fts5 (
    text, content = '', columnsize = 0, detail = none, tokenize = 'trigram case_sensitive 1'
  );
  CREATE VIRTUAL TABLE ${table}_terms USING fts5vocab (${table}_text, instance);`;

const foldersBySegment = "CREATE INDEX folders_segment ON folders (parent, segment);";

const schema = `
  CREATE TABLE names (
    id INTEGER PRIMARY KEY, name, mark, stamp, deleted, tree, parent, kind, sort, size, changed,
    stored, author, revised, versioned, last_expired, next_expiring, body
  );
  CREATE INDEX names_path ON names (name, tree, mark, revised, stamp);
  CREATE INDEX names_stamp ON names (revised, stamp);
  CREATE INDEX names_stored ON names (parent, author, stored) WHERE stored IS NOT NULL;
  CREATE INDEX names_trash ON names (name) WHERE tree = ${trees.trash};
  CREATE INDEX names_versioned ON names (name) WHERE versioned = 1;
  CREATE INDEX names_expired ON names (deleted, last_expired) WHERE last_expired IS NOT NULL;
  CREATE INDEX names_expiring ON names (deleted, next_expiring) WHERE next_expiring IS NOT NULL;
  ${searchableAndSortable("names", "parent, kind")}
  CREATE TABLE folders (
    id INTEGER PRIMARY KEY, key, tree, parent, segment, sort, names DEFAULT 0, files DEFAULT 0,
    size DEFAULT 0, versions DEFAULT 0, child_folders DEFAULT 0, child_files DEFAULT 0,
    finder_files DEFAULT 0, finder_size DEFAULT 0, changed DEFAULT 0, author DEFAULT ''
  );
  CREATE INDEX folders_path ON folders (key, tree);
  ${foldersBySegment}
  ${searchableAndSortable("folders", "parent")}
  CREATE TABLE recent (
    parent, author, hour, folder, files, at, PRIMARY KEY (parent, author, hour)
  ) WITHOUT ROWID;
  CREATE INDEX recent_at ON recent (parent, at);
  CREATE TABLE trash (folder, stamp, file, PRIMARY KEY (folder, stamp, file)) WITHOUT ROWID;
  CREATE TABLE deleters (folder, author, names, size, PRIMARY KEY (folder, author)) WITHOUT ROWID;
  CREATE TABLE contents (hash, file, PRIMARY KEY (hash, file)) WITHOUT ROWID;
  CREATE TABLE usage (prefix PRIMARY KEY, bytes, spare) WITHOUT ROWID;
  CREATE TABLE renamed (prefix, cid, count, PRIMARY KEY (prefix, cid)) WITHOUT ROWID;
  CREATE TABLE state (fingerprint);
  INSERT INTO state VALUES (NULL);
  PRAGMA user_version = ${schemaVersion};`;

/** The only connection to an index file. All methods throw SQLite's errors. */
export class IndexTables {
  readonly #database: DatabaseSync;
  readonly #prepare: (sql: string) => StatementSync;

  /** Opens or creates the file, and begins a transaction. */
  constructor(path: string) {
    this.#database = new DatabaseSync(path);
    this.#prepare = cacheStatements(this.#database);
    try {
      this.exec(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = NORMAL;
        PRAGMA journal_mode = WAL; PRAGMA checkpoint_fullfsync = ON; PRAGMA temp_store = MEMORY;
        PRAGMA journal_size_limit = 8388608; PRAGMA cell_size_check = ON; BEGIN`);
      const version = this.get<{ user_version: number }>("PRAGMA user_version")?.user_version;
      if (version === 0) this.exec(schema);
      else if (version !== schemaVersion) upgrade(this, version);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  exec(sql: string): void {
    this.#database.exec(sql);
  }

  /** Executes an SQL statement. @returns the ID of the last inserted row */
  run(sql: string, ...params: SQLInputValue[]): number {
    return Number(this.#prepare(sql).run(...params.map(bindable)).lastInsertRowid);
  }

  get<Row>(sql: string, ...params: SQLInputValue[]): Row | undefined {
    return this.#prepare(sql).get(...params.map(bindable)) as Row | undefined;
  }

  all<Row>(sql: string, ...params: SQLInputValue[]): Row[] {
    return this.#prepare(sql).all(...params.map(bindable)) as Row[];
  }

  folder(tree: Tree, name: string): StoredFolder | undefined {
    const sql = "SELECT *, ? AS name FROM folders WHERE key = ? AND tree = ?";
    return this.get(sql, name, folderKey(name), tree);
  }

  /** Discards uncommitted changes. */
  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }
}

/** Upgrades an index in place, because quota checks would have to wait for a rebuild. */
function upgrade(tables: IndexTables, version: number | undefined): void {
  if (version === lowercasedIndexVersion) refoldNames(tables);
  else if (version !== wholePathsVersion) throw new Error(`unknown index version ${version}`);
  tables.exec("INSERT INTO folders_text (folders_text) VALUES ('delete-all')");
  splitPaths(tables, "folders");
  if (tables.get("SELECT 1 FROM sqlite_schema WHERE name = 'space'")) splitPaths(tables, "space");
  tables.exec(`${foldersBySegment} PRAGMA user_version = ${schemaVersion}`);
}

/** Replaces the path in each row with its key and its last segment. */
function splitPaths(tables: IndexTables, table: "folders" | "space"): void {
  tables.exec(`ALTER TABLE ${table} RENAME name TO key; ALTER TABLE ${table} ADD segment`);
  const next = `SELECT id, key AS name FROM ${table} WHERE id > ? ORDER BY id LIMIT 1`;
  const after = (id: number) => tables.get<{ id: number; name: string }>(next, id);
  for (let row = after(0); row !== undefined; row = after(row.id)) {
    const [{ id, name }, segment] = [row, segmentOf(row.name)];
    tables.run(
      `UPDATE ${table} SET key = ?, segment = ? WHERE id = ?`,
      folderKey(name),
      segment,
      id,
    );
    if (table === "space") continue;
    tables.run("INSERT INTO folders_text (rowid, text) VALUES (?, ?)", id, searchTextOf(segment));
  }
}

/** Replaces the search texts and sort keys of 0.7.0. */
function refoldNames(tables: IndexTables): void {
  for (const table of ["names", "folders"]) {
    const nextNonAscii = `SELECT id, name FROM ${table}
      WHERE id > ? AND tree IS NOT NULL AND length(name) < octet_length(name) ORDER BY id LIMIT 1`;
    const after = (id: number) => tables.get<{ id: number; name: string }>(nextNonAscii, id);
    const changeText = `INSERT INTO ${table}_text (${table}_text, rowid, text) VALUES (?, ?, ?)`;
    for (let row = after(0); row !== undefined; row = after(row.id)) {
      const { id, name } = row;
      const [oldText, text] = [lowercasedSearchText(name), searchTextOf(name)];
      if (oldText === text) continue;
      tables.run(changeText, "delete", id, oldText);
      tables.run(changeText, null, id, text);
      const sort = sortKeyOf(lastSegment(table === "folders" ? name.slice(0, -1) : name));
      tables.run(`UPDATE ${table} SET sort = ? WHERE id = ?`, sort, id);
    }
  }
}

/** The last segment of a folder's path, with its slash. */
export function segmentOf(folder: string): string {
  return folder.slice(folderOf(folder.slice(0, -1)).length);
}

/** The bounds for `name >= ? AND name < ?` that select the names with a prefix. */
export function prefixRange(prefix: string): [from: string, to: string] {
  return [prefix, afterPrefix(prefix)];
}

/**
 * Normalizes a name for the trigram search index. Two slashes are appended, so that even the name's
 * last two characters each begin a trigram.
 */
export function searchTextOf(name: string): string {
  return `${foldName(name)}//`;
}
