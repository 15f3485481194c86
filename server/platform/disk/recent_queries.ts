// Remembers the queries that ran since a database's last commit, with their results. Background
// workers repeat the same queries on an idle node, and must not wake its disk. SQLite's own cache
// cannot ensure that, because Deno's build lets any connection evict the pages of the others.

import type { SqlValue } from "./thread_memory.ts";

const cacheBytesMax = 512 * 1024;
const resultBytesMax = cacheBytesMax / 8;
/** The approximate memory cost of one map entry or column, excluding its content. */
const overheadBytes = 32;
/** Pages that a thread has loaded are assumed to stay in the OS page cache for this long. */
const recentLoadMs = 100;

type Row = Record<string, SqlValue> | undefined;

/** The database's commit status, used to decide whether a cached query result is still valid. */
export interface CommitState {
  readonly commits: number;
  /**
   * Whether the `commits` counter includes every write that a query could see. It is false during a
   * commit, and after a failed one.
   */
  readonly isSettled: boolean;
}

/** Builds a query's cache key. It includes parameter types, so that 1 and "1" do not collide. */
export function queryKey(sql: string, params: readonly SqlValue[], method: string): string {
  return JSON.stringify(params.map((value) => `${typeof value} ${value}`)) + method + sql;
}

/** The recent queries of one database, in bounded memory. */
export class RecentQueries {
  readonly #state: CommitState;
  readonly #queries = new Map<string, { readonly loadedAt: number; rows?: readonly Row[] }>();
  #commits = 0;
  #bytes = 0;

  constructor(state: CommitState) {
    this.#state = state;
  }

  /** Records that a thread has just brought the query's pages into the page cache. */
  noteLoaded(key: string): void {
    this.#dropIfOutdated();
    this.#queries.set(key, { loadedAt: performance.now() });
    this.#bytes += overheadBytes + key.length;
  }

  wasJustLoaded(key: string): boolean {
    this.#dropIfOutdated();
    return performance.now() - (this.#queries.get(key)?.loadedAt ?? -Infinity) < recentLoadMs;
  }

  /** @returns a copy of what the database would return now, if that is known */
  resultOf(key: string): unknown[] | undefined {
    this.#dropIfOutdated();
    return this.#state.isSettled ? this.#queries.get(key)?.rows?.map(copyOf) : undefined;
  }

  /** Caches a query's rows if they are small. Call noteLoaded() for the query first. */
  keep(key: string, result: readonly unknown[]): void {
    const [query, rows] = [this.#queries.get(key), result as readonly Row[]];
    if (query === undefined || !this.#state.isSettled) return;
    let bytes = 0;
    for (const row of rows) {
      for (const value of Object.values(row ?? {})) bytes += bytesOf(value);
      if (bytes > resultBytesMax) return;
    }
    query.rows = rows.map(copyOf);
    this.#bytes += bytes;
  }

  #dropIfOutdated(): void {
    if (this.#commits === this.#state.commits && this.#bytes <= cacheBytesMax) return;
    this.#queries.clear();
    [this.#commits, this.#bytes] = [this.#state.commits, 0];
  }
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
