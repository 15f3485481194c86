// The SQLite database of one synced folder. Its tables are keyed by relative path (see sides.ts):
//
//   local     what the last scan found on disk
//   remote    what the pool has, as of the saved change feed cursor
//   synced    the last version that both sides had
//   folders   which local folder corresponds to each pool folder
//   dirty     the paths on which `local`, `remote` and `synced` may differ; sync checks only these
//
// A transaction is always open, so a crash returns all tables to the same checkpoint. The database
// uses a rollback journal, because write-ahead logging does not work on network file systems.

import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import process from "node:process";
import { messageOf } from "../../shared/base/errors.ts";
import type { CommonFile, Content, DiskFile, FileIdentity } from "../../shared/sync/sides.ts";
import { failureOf } from "../platform/disk/sqlite_failure.ts";
import { cacheStatements } from "../platform/disk/sqlite_statement.ts";
import type { LeftOut } from "../transfer/local/local_tree.ts";

/**
 * A file, link or folder that the scan found. If sync excludes the entry, `skipped` gives the
 * reason, and the name has no trailing slash even for a folder.
 */
export interface LocalRow extends DiskFile {
  readonly isRecent?: boolean | undefined;
  /** The relative path as spelled on disk. Set only if it differs from its Unicode NFC form. */
  readonly spelling?: string | undefined;
  /** The case-folded name, on a case-insensitive disk. */
  readonly folded?: string | undefined;
  readonly depth: number;
  /** A folder's device number. Files omit it, because the number can change at every boot. */
  readonly device?: number | undefined;
  /** The ID of the disk that is mounted at this folder. */
  readonly disk?: string | undefined;
  readonly skipped?: LeftOut["kind"] | undefined;
  readonly error?: string | undefined;
  readonly isDirectory?: boolean | undefined;
}

/** A file in the pool, as cached in the `remote` table under its Unicode-normalized path. */
export interface RemoteRow extends Content {
  /** The file's relative path as the pool spells it, or "" if that equals the normalized path. */
  readonly spelling: string;
  readonly modifiedAt: number;
}

/** The identity of a local folder, and whether the pool had that folder when it was recorded. */
export interface FolderRow extends FileIdentity {
  readonly isInPool?: boolean | undefined;
  /**
   * The path that the folder had in the pool at time `formerAt`. Sync uses this path and time to
   * ask the pool where the folder is now. With upload-only, `formerAt` is the time of the newest
   * file that was stored in the folder.
   */
  readonly formerName?: string | undefined;
  readonly formerAt?: number | undefined;
}

/** An error from the sync database. After it, uncommitted changes are lost and all calls fail. */
export class StateFailure extends Error {
  get isCorruption(): boolean {
    return failureOf(this.cause).kind === "corrupt";
  }
}

// deno-fmt-ignore
const columns = {
  local: [
    "size", "mtime", "ctime", "inode", "born", "mode", "isRecent", "spelling", "folded", "depth",
    "device", "disk", "skipped", "error", "isDirectory",
  ],
  remote: ["spelling", "id", "cid", "size", "chunkBytes", "mtime", "mode", "modifiedAt"],
  synced: [
    "id", "cid", "size", "chunkBytes", "mtime", "ctime", "inode", "born", "mode", "poolMode",
    "modifiedAt", "hash", "isRecent", "wasIgnored", "isUnflushed", "wasMoved",
  ],
  folders: ["inode", "born", "isInPool", "formerName", "formerAt"],
  settings: ["json"],
} as const;

/**
 * The value of the column `wasIgnored` that stores `isFreed`. Older releases read any value there
 * as "ignored", so they never delete a freed file in the pool. They cannot use additional columns.
 */
export const freedValue = 2;

/** Shared SQL conditions. SQLite uses a partial index only if a query repeats its condition. */
export const conditions = {
  isFolder: "substr(name, -1) = '/'",
  mayBeConflict: "instr(name, ' (conflict ') > 0",
  /** Matches a synced row whose absence from either side would be a deletion. */
  isTracked: `(wasIgnored IS NULL OR
    wasIgnored = ${freedValue} AND synced.name IN (SELECT name FROM local))`,
  /** Matches a synced row whose file the pool still has, unchanged, under the same name. */
  isUntouched: `EXISTS (SELECT 1 FROM remote WHERE remote.name = synced.name
    AND remote.cid = synced.cid AND remote.modifiedAt = synced.modifiedAt
    AND coalesce(remote.id = synced.id, 1))`,
  /**
   * Matches a synced file that appears to have moved from the folder in SQL parameter ?1 to the
   * folder in ?3: the pool has the same content at the same relative path inside ?3.
   */
  hasNewName: `EXISTS (SELECT 1 FROM remote WHERE remote.cid = synced.cid
    AND remote.name = ?3 || substr(synced.name, length(?1) + 1))`,
} as const;

const indexes = [
  "local (depth)",
  `local (inode) WHERE ${conditions.isFolder}`,
  `local (name) WHERE ${conditions.mayBeConflict}`,
  "local (folded) WHERE folded IS NOT NULL",
  "local (disk) WHERE disk IS NOT NULL",
  "remote (cid)",
  "remote (id)",
  "synced (size, cid)",
  "synced (id)",
  "synced (inode)",
  "synced (modifiedAt)",
  "synced (isRecent) WHERE isRecent = 1",
  "folders (inode)",
];

/** A connection to a synced folder's SQLite database. All methods throw StateFailure. */
export class StateDatabase implements Disposable {
  readonly local: Tree<LocalRow> = new Tree(this, "local");
  readonly remote: Tree<RemoteRow> = new Tree(this, "remote");
  readonly synced: Tree<CommonFile> = new Tree(this, "synced");
  readonly folders: Tree<FolderRow> = new Tree(this, "folders");
  readonly settings: Tree<{ readonly json: string }> = new Tree(this, "settings");
  /** Called when a local, remote or synced row is added or changed. */
  onSet?: (name: string) => void;
  readonly #connection: DatabaseSync;
  readonly #prepare: (sql: string) => StatementSync;
  #failure: StateFailure | undefined;

  /** Opens or creates the database at a path, or ":memory:". */
  constructor(path: string) {
    // A static import would load SQLite for every other command too.
    const sqlite = process.getBuiltinModule("node:sqlite");
    this.#connection = this.#guard(() => new sqlite.DatabaseSync(path));
    this.#prepare = cacheStatements(this.#connection);
    try {
      // Without fullfsync, macOS leaves a commit in the drive's volatile cache.
      this.#exec("PRAGMA fullfsync = ON");
      this.#exec("PRAGMA synchronous = EXTRA; PRAGMA cache_size = -8000; BEGIN");
      if (this.number("PRAGMA user_version") === 0) this.#exec(schema());
    } catch (error) {
      this.#connection.close();
      throw error;
    }
  }

  run(sql: string, ...values: SQLInputValue[]): number {
    return this.#guard(() => Number(this.#prepare(sql).run(...values).changes));
  }

  rows(sql: string, ...values: SQLInputValue[]): Record<string, unknown>[] {
    return this.#guard(() => this.#prepare(sql).all(...values));
  }

  /** Returns the `name` column of a query. */
  names(sql: string, ...values: SQLInputValue[]): string[] {
    // Fetch the names as one JSON array, which takes far less memory than one object per row.
    const [row] = this.rows(`SELECT json_group_array(name) AS names FROM (${sql})`, ...values);
    return JSON.parse(String(row?.["names"]));
  }

  /** Returns the first value of a query, or 0 if there is none. */
  number(sql: string, ...values: SQLInputValue[]): number {
    return Number(Object.values(this.rows(sql, ...values)[0] ?? {})[0] ?? 0);
  }

  markDirty(name: string): void {
    this.run("INSERT OR IGNORE INTO dirty VALUES (?)", name);
  }

  /** Marks a folder and every known name inside it. */
  markAllDirty(folder: string): void {
    for (const table of ["local", "remote", "synced"]) {
      const names = `SELECT name FROM ${table} WHERE name >= ? AND name < ?`;
      this.run(`INSERT OR IGNORE INTO dirty ${names}`, ...rangeOf(folder));
    }
  }

  /** Reads the whole file, and throws if its structure is damaged. */
  verify(): void {
    this.#guard(() => {
      if (this.#prepare("PRAGMA quick_check(1)").get()?.["quick_check"] === "ok") return;
      throw new Error("database disk image is malformed");
    });
  }

  /** Copies all rows of another database into this empty one. */
  copyFrom(source: StateDatabase): void {
    for (const table of [...Object.keys(columns), "dirty"]) {
      for (const row of source.#prepare(`SELECT * FROM ${table}`).iterate()) {
        const values = Object.values(row);
        this.run(`INSERT INTO ${table} VALUES (${values.map(() => "?")})`, ...values);
      }
    }
  }

  commit(): void {
    this.#exec("COMMIT; BEGIN");
  }

  /** Closes the connection, which discards uncommitted changes. */
  [Symbol.dispose](): void {
    this.#connection.close();
  }

  #exec(sql: string): void {
    this.#guard(() => this.#connection.exec(sql));
  }

  /**
   * Runs a database call, and refuses all calls after the first error. SQLite may have rolled back
   * the transaction, and would then commit each later statement separately.
   */
  #guard<Result>(work: () => Result): Result {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      return work();
    } catch (cause) {
      throw this.#failure = new StateFailure(messageOf(cause), { cause });
    }
  }
}

/**
 * A database table keyed by file name. A change to the `local`, `remote` or `synced` table also
 * marks the name as needing to be synced.
 */
export class Tree<Row extends object> {
  readonly #database: StateDatabase;
  readonly #table: keyof typeof columns;
  readonly #upsert: string;
  readonly #flags: ReadonlySet<string>;
  readonly #marksDirty: boolean;

  constructor(database: StateDatabase, table: keyof typeof columns) {
    const fields = columns[table];
    const given = `(${fields.map((field) => `excluded.${field}`)})`;
    this.#database = database;
    this.#table = table;
    this.#flags = new Set(fields.filter((field) => /^(is|was)[A-Z]/.test(field)));
    this.#marksDirty = table !== "folders" && table !== "settings";
    this.#upsert = `INSERT INTO ${table} VALUES (?, ${fields.map(() => "?")}) ON CONFLICT DO UPDATE
      SET (${fields}) = ${given} WHERE (${fields}) IS NOT ${given}`;
  }

  get(name: string): Row | undefined {
    return this.where("name = ?", name)[0]?.[1];
  }

  has(name: string): boolean {
    return this.names("name = ?", name).length > 0;
  }

  /** Stores a row. @returns whether it differs from the previous one */
  set(name: string, row: Row): boolean {
    const values = columns[this.#table].map((field): SQLInputValue => {
      if (field === "wasIgnored" && Reflect.get(row, "isFreed")) return freedValue;
      const value = Reflect.get(row, field) as SQLInputValue | boolean | undefined;
      return value === true ? 1 : value === false ? null : value ?? null;
    });
    const hasChanged = this.#database.run(this.#upsert, name, ...values) > 0;
    if (hasChanged && this.#marksDirty) {
      this.#database.markDirty(name);
      this.#database.onSet?.(name);
    }
    return hasChanged;
  }

  delete(name: string): void {
    this.deleteWhere("name = ?", name);
  }

  deleteWhere(condition: string, ...values: SQLInputValue[]): void {
    const rows = `FROM ${this.#table} WHERE ${condition}`;
    if (this.#marksDirty) {
      this.#database.run(`INSERT OR IGNORE INTO dirty SELECT name ${rows}`, ...values);
    }
    this.#database.run(`DELETE ${rows}`, ...values);
  }

  names(condition: string, ...values: SQLInputValue[]): string[] {
    return this.#database.names(`SELECT name FROM ${this.#table} WHERE ${condition}`, ...values);
  }

  where(condition: string, ...values: SQLInputValue[]): [string, Row][] {
    const rows = this.#database.rows(`SELECT * FROM ${this.#table} WHERE ${condition}`, ...values);
    return rows.map((stored) => {
      const row: Record<string, unknown> = {};
      for (const field of columns[this.#table]) {
        if (stored[field] !== null) row[field] = this.#flags.has(field) || stored[field];
      }
      if (stored["wasIgnored"] === freedValue) row["isFreed"] = true;
      return [String(stored["name"]), row as Row];
    });
  }

  /** Whether the table has a folder, or anything inside it. */
  hasWithin(folder: string): boolean {
    return this.names("name >= ? AND name < ? LIMIT 1", ...rangeOf(folder)).length > 0;
  }
}

/** Returns the key range [start, end) that covers a folder and every path inside it. */
export function rangeOf(folder: string): [string, string | Uint8Array] {
  // The upper bound replaces "/" with the next character, "0". For the root it is a blob, which
  // SQLite sorts after all text.
  return [folder, folder === "" ? new Uint8Array(1) : `${folder.slice(0, -1)}0`];
}

/** The condition and values that select a folder and everything in it. */
export function within(folder: string): [string, ...SQLInputValue[]] {
  return ["name >= ? AND name < ?", ...rangeOf(folder)];
}

/**
 * Returns the SQL that creates the tables and indexes. Columns are untyped, because an INTEGER
 * column would store large inode numbers as 64-bit values that cannot be read back as numbers.
 */
function schema(): string {
  const tables = Object.entries({ ...columns, dirty: [] }).map(([table, fields]) => {
    const key = table === "remote" ? "name, spelling" : "name";
    return `CREATE TABLE ${table} (${["name", ...fields]}, PRIMARY KEY (${key})) WITHOUT ROWID`;
  });
  const created = indexes.map((index, at) => `CREATE INDEX index_${at} ON ${index}`);
  return [...tables, ...created, "PRAGMA user_version = 1"].join(";");
}
