/// <reference lib="webworker" />
// Runs queries for reader_threads.ts on its own read-only connection.

import { DatabaseSync } from "node:sqlite";
import type { Failure, Statement } from "./database_messages.ts";
import { failureOf } from "./sqlite_failure.ts";
import { bindable, cacheStatements } from "./sqlite_statement.ts";

/** A query for a reader thread. If `returnsRows` is false, it only warms the page cache. */
export interface ThreadQuery extends Statement {
  readonly returnsRows: boolean;
}

/** A batch of queries for a reader thread. An empty batch closes the database connection. */
export interface ReaderRequest {
  readonly path: string;
  readonly queries: readonly ThreadQuery[];
}

/** The reply has one result for each query. */
export type QueryResult = { readonly rows: unknown[]; readonly tookMs: number } | Failure;

/**
 * How long the connection stays open. Closing it drops SQLite's cache, so that preloads read the
 * file and fill the OS page cache. `PRAGMA shrink_memory` is unsuitable: it would empty the caches
 * of all connections, because Deno builds SQLite with one page pool per process.
 */
const connectionMs = 100;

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

function run(path: string, { sql, params, returnsRows }: ThreadQuery): QueryResult {
  const startedAt = performance.now();
  try {
    if (prepare === undefined) {
      database = new DatabaseSync(path, { readOnly: true });
      database.exec("PRAGMA busy_timeout = 5000; PRAGMA temp_store = MEMORY");
      prepare = cacheStatements(database);
    }
    // If the query only warms the page cache, count its rows instead of building JavaScript
    // objects. MATERIALIZED makes SQLite still read every selected column.
    const text = returnsRows ? sql : `WITH q AS MATERIALIZED (${sql}) SELECT count(*) FROM q`;
    const rows = prepare(text).all(...params.map(bindable));
    return { rows, tookMs: performance.now() - startedAt };
  } catch (thrown) {
    return failureOf(thrown);
  }
}
