// Runs queries for reader_threads.ts on its own read-only connection.

import { DatabaseSync } from "node:sqlite";
import type { Failure, Statement } from "./database_messages.ts";
import { failureOf } from "./sqlite_failure.ts";
import { bindable, cacheStatements } from "./sqlite_statement.ts";
import { threadMain, type ThreadScope } from "../work/thread.ts";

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

/** A read-only connection that opens on demand. */
class Reader {
  #closeTimer: ReturnType<typeof setTimeout> | undefined;
  #database: DatabaseSync | undefined;
  #prepare: ReturnType<typeof cacheStatements> | undefined;

  answer({ path, queries }: ReaderRequest): QueryResult[] {
    const results = queries.map((query) => this.#run(path, query));
    if (queries.length === 0) this.#close();
    else this.#closeTimer ??= setTimeout(() => this.#close(), connectionMs);
    return results;
  }

  #close(): void {
    clearTimeout(this.#closeTimer);
    this.#database?.close();
    this.#database = this.#prepare = this.#closeTimer = undefined;
  }

  #run(path: string, { sql, paramLists, returnsRows }: ThreadQuery): QueryResult {
    let startedAt = performance.now();
    try {
      if (this.#prepare === undefined) {
        this.#database = new DatabaseSync(path, { readOnly: true });
        this.#database.exec("PRAGMA busy_timeout = 5000; PRAGMA temp_store = MEMORY");
        this.#prepare = cacheStatements(this.#database);
      }
      // If the query only warms the page cache, count its rows instead of building JavaScript
      // objects. MATERIALIZED makes SQLite still read every selected column. Its temporary table
      // costs more than it saves in a batch, whose queries return only a few rows each.
      const isBatch = paramLists.length > 1;
      const text = returnsRows || isBatch
        ? sql
        : `WITH q AS MATERIALIZED (${sql}) SELECT count(*) FROM q`;
      const statement = this.#prepare(text);
      const tookMs: number[] = [];
      const rows = paramLists.flatMap((params) => {
        // Short queries are much cheaper in one transaction than in one each.
        if (isBatch && !this.#database?.isTransaction) this.#database?.exec("BEGIN");
        const found = statement.all(...params.map(bindable));
        const ms = performance.now() - startedAt;
        tookMs.push(ms);
        startedAt += ms;
        if (ms > slowQueryMs) this.#endTransaction();
        return returnsRows ? found : [];
      });
      this.#endTransaction();
      return { rows, tookMs };
    } catch (thrown) {
      this.#close();
      return failureOf(thrown);
    }
  }

  #endTransaction(): void {
    if (this.#database?.isTransaction) this.#database.exec("COMMIT");
  }
}

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const reader = new Reader();
  scope.onmessage = ({ data }: MessageEvent<ReaderRequest>) =>
    scope.postMessage(reader.answer(data));
}
threadMain(serve);
