/// <reference lib="webworker" />
// Runs queries for reader_threads.ts on its own read-only connection.

import { DatabaseSync } from "node:sqlite";
import type { Failure, Statement } from "./database_messages.ts";
import { failureOf } from "./sqlite_failure.ts";
import { bindable, cacheStatements } from "./sqlite_statement.ts";

/** A query for a reader thread. If `returnsRows` is false, it only warms the page cache. */
export interface ThreadQuery {
  readonly sql: string;
  /** The query runs once for each list of parameters. */
  readonly paramLists: readonly Statement["params"][];
  readonly returnsRows: boolean;
}

/** A batch of queries for a reader thread. An empty batch closes the database connection. */
export interface ReaderRequest {
  readonly path: string;
  readonly queries: readonly ThreadQuery[];
}

/** A reader thread's result for one query: the rows and each run's duration, or the error. */
export type QueryResult = { readonly rows: unknown[]; readonly tookMs: number[] } | Failure;

/**
 * How long the connection stays open. Closing it drops SQLite's cache, so that preloads read the
 * file and fill the OS page cache. `PRAGMA shrink_memory` is unsuitable: it would empty the caches
 * of all connections, because Deno builds SQLite with one page pool per process.
 */
const connectionMs = 100;
/** A query slower than this ends its transaction, since long transactions delay checkpoints. */
const slowQueryMs = 1;

let closeTimer: ReturnType<typeof setTimeout> | undefined;
let database: DatabaseSync | undefined;
let prepare: ReturnType<typeof cacheStatements> | undefined;

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  const scope = self as DedicatedWorkerGlobalScope;
  scope.onmessage = ({ data: { path, queries } }: MessageEvent<ReaderRequest>) => {
    const results = queries.map((query) => run(path, query));
    if (queries.length === 0) close();
    else closeTimer ??= setTimeout(close, connectionMs);
    scope.postMessage(results);
  };
}

function close(): void {
  clearTimeout(closeTimer);
  database?.close();
  database = prepare = closeTimer = undefined;
}

function run(path: string, { sql, paramLists, returnsRows }: ThreadQuery): QueryResult {
  let startedAt = performance.now();
  try {
    if (prepare === undefined) {
      database = new DatabaseSync(path, { readOnly: true });
      database.exec("PRAGMA busy_timeout = 5000; PRAGMA temp_store = MEMORY");
      prepare = cacheStatements(database);
    }
    // If the query only warms the page cache, count its rows instead of building JavaScript
    // objects. MATERIALIZED makes SQLite still read every selected column. Its temporary table
    // costs more than it saves in a batch, whose queries return only a few rows each.
    const isBatch = paramLists.length > 1;
    const text = returnsRows || isBatch
      ? sql
      : `WITH q AS MATERIALIZED (${sql}) SELECT count(*) FROM q`;
    const statement = prepare(text);
    const tookMs: number[] = [];
    const rows = paramLists.flatMap((params) => {
      // Short queries are much cheaper in one transaction than in one each.
      if (isBatch && !database?.isTransaction) database?.exec("BEGIN");
      const found = statement.all(...params.map(bindable));
      const ms = performance.now() - startedAt;
      tookMs.push(ms);
      startedAt += ms;
      if (ms > slowQueryMs) endTransaction();
      return returnsRows ? found : [];
    });
    endTransaction();
    return { rows, tookMs };
  } catch (thrown) {
    close();
    return failureOf(thrown);
  }
}

function endTransaction(): void {
  if (database?.isTransaction) database.exec("COMMIT");
}
