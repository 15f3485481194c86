// Caches query results, so that repeated queries neither wake an idle disk nor wait for it.
// SQLite's own cache cannot ensure that: every commit empties it, and Deno's build lets any
// connection evict the pages of the others.
//
// Each result belongs to a scope: the whole database, or the one table that a polled query reads.
//
// Invariant: a result is not used during a write to its scope, and is dropped when the write ends.
// It is therefore what the database would return, provided that no trigger changes a polled table.

import { assert } from "../../../shared/base/assert.ts";
import type { Statement } from "./database_messages.ts";
import type { SqlValue } from "./thread_memory.ts";

const cacheBytesMax = 512 * 1024;
const resultBytesMax = cacheBytesMax / 8;
/** The approximate memory cost of one map entry or column, excluding its content. */
const overheadBytes = 32;
/** Pages that a thread has loaded are assumed to stay in the OS page cache for this long. */
const recentLoadMs = 100;
const polledTable = /\bFROM (\w+)/;
const writtenTable = /\b(?:INTO|UPDATE(?: OR \w+)?|DELETE\s+FROM)\s+(\w+)/;

type Row = Record<string, SqlValue> | undefined;

interface Scope<Result> {
  writesInProgress: number;
  readonly results: Map<string, Result>;
}

type TableScope = Scope<readonly unknown[]>;

/** Builds a query's cache key. It includes parameter types, so that 1 and "1" do not collide. */
export function queryKey(sql: string, params: readonly SqlValue[], method: string): string {
  return JSON.stringify(params.map((value) => `${typeof value} ${value}`)) + method + sql;
}

/** The cached results of one database, in bounded memory. */
export class QueryCache {
  readonly #read: (sql: string) => unknown[];
  readonly #database = createScope<{ readonly loadedAt: number; rows?: readonly Row[] }>();
  readonly #tablesByName = new Map<string, TableScope>();
  readonly #tablesBySql = new Map<string, TableScope>();
  #bytes = 0;

  constructor(read: (sql: string) => unknown[]) {
    this.#read = read;
  }

  /** Invalidates the results that a write may change. Call this as soon as the write is queued. */
  trackWrite(statements: readonly Statement[], written: Promise<void>): void {
    const tables = new Set(statements.map(({ sql }) => this.#tableOf(sql, writtenTable)));
    const scopes = [this.#database, ...tables];
    for (const scope of scopes) scope.writesInProgress++;
    const finish = (): void => {
      for (const scope of scopes) scope.writesInProgress--;
      if (this.#bytes > 0) this.#clear();
      for (const table of tables) if (table.results.size > 0) this.#refresh(table);
    };
    written.then(finish, finish);
  }

  /** The rows of a query on one small table. @throws as the database's reads */
  poll(sql: string): readonly unknown[] {
    const { results, writesInProgress } = this.#tableOf(sql, polledTable);
    const rows = (writesInProgress === 0 ? results.get(sql) : undefined) ?? this.#read(sql);
    results.set(sql, rows);
    return rows;
  }

  /** Records that a thread has just brought the query's pages into the page cache. */
  noteLoaded(key: string): void {
    if (this.#bytes > cacheBytesMax) this.#clear();
    this.#database.results.set(key, { loadedAt: performance.now() });
    this.#bytes += overheadBytes + key.length;
  }

  wasJustLoaded(key: string): boolean {
    const loadedAt = this.#database.results.get(key)?.loadedAt ?? -Infinity;
    return performance.now() - loadedAt < recentLoadMs;
  }

  /** @returns a copy of what the database would return now, if that is known */
  resultOf(key: string): unknown[] | undefined {
    const { results, writesInProgress } = this.#database;
    return writesInProgress === 0 ? results.get(key)?.rows?.map(copyOf) : undefined;
  }

  /** Caches a query's rows if they are small. Call noteLoaded() for the query first. */
  keep(key: string, result: readonly unknown[]): void {
    const [query, rows] = [this.#database.results.get(key), result as readonly Row[]];
    if (query === undefined || this.#database.writesInProgress > 0) return;
    let bytes = 0;
    for (const row of rows) {
      for (const value of Object.values(row ?? {})) bytes += bytesOf(value);
      if (bytes > resultBytesMax) return;
    }
    query.rows = rows.map(copyOf);
    this.#bytes += bytes;
  }

  #clear(): void {
    this.#database.results.clear();
    this.#bytes = 0;
  }

  /** Reruns polled queries right after a commit, while their pages are still in the page cache. */
  #refresh({ results }: TableScope): void {
    try {
      for (const sql of results.keys()) results.set(sql, this.#read(sql));
    } catch {
      results.clear(); // the next caller gets the error
    }
  }

  #tableOf(sql: string, pattern: RegExp): TableScope {
    const known = this.#tablesBySql.get(sql);
    if (known !== undefined) return known;
    const name = pattern.exec(sql)?.[1] ?? "";
    assert(name !== "" || pattern !== polledTable, "a polled query reads one table");
    const table = this.#tablesByName.get(name) ?? createScope();
    this.#tablesByName.set(name, table);
    this.#tablesBySql.set(sql, table);
    return table;
  }
}

function createScope<Result>(): Scope<Result> {
  return { writesInProgress: 0, results: new Map() };
}

function bytesOf(value: SqlValue): number {
  const hasLength = typeof value === "string" || value instanceof Uint8Array;
  return overheadBytes + (hasLength ? value.length : 0);
}

function copyOf(row: Row): Row {
  if (row === undefined) return undefined;
  const copy = Object.create(Object.getPrototypeOf(row));
  for (const [column, value] of Object.entries(row)) {
    copy[column] = value instanceof Uint8Array ? value.slice() : value;
  }
  return copy;
}
