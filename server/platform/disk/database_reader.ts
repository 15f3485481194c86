// The read side of a database. Most reads are synchronous, because their callers combine rows with
// state in memory and must see both at one instant. To keep the main thread from waiting for the
// disk, whenCached() interrupts such a caller at its first query, runs that query on a thread, and
// then calls it again:
//
//   reads() -> query A: interrupted -> a thread loads A's pages -> reads() -> A, from the cache
//
// The rows always come from the last call, so they are as current as those of any other read.

import { DatabaseSync } from "node:sqlite";
import { SkyringError } from "../../../shared/base/errors.ts";
import { CacheStreak, streakLimits } from "./cache_streak.ts";
import type { Failure, Statement } from "./database_messages.ts";
import { ReaderThreads } from "./reader_threads.ts";
import { QueryCache, queryKey } from "./query_cache.ts";
import { failureOf } from "./sqlite_failure.ts";
import { bindable, cacheStatements } from "./sqlite_statement.ts";
import type { SqlValue } from "./thread_memory.ts";

/** How many times whenCached() may restart its callback before it lets queries block instead. */
const interruptionsMax = 24;

/**
 * Thrown to abort a whenCached() callback whose query might block on the disk. It is not a failure,
 * so code that treats read errors as database corruption must rethrow it.
 */
export const readInterruption = new Error("The read will be repeated once its pages are cached");

export interface ReaderOptions {
  readonly path: string;
  readonly isDerived: boolean;
  readonly isStalled: () => boolean;
  /** Called with the duration of each read that waited for the disk. */
  readonly onMiss: (tookMs: number) => void;
  readonly errorOf: (failure: Failure) => SkyringError;
}

/** The state of one whenCached() call. */
interface Attempt {
  /** The queries already sent to a reader thread, so that none is preloaded twice. */
  loaded?: Set<string>;
  /** The query that must be preloaded before the read can be retried. */
  missing?: Statement | undefined;
}

interface Preload extends Attempt {
  readonly reads: () => unknown;
}

/** Implements the reads of `Database`, which documents them. */
export class DatabaseReader {
  readonly cache: QueryCache = new QueryCache((sql) => this.read(sql, []));
  readonly #options: ReaderOptions;
  readonly #connection: DatabaseSync;
  readonly #prepare: ReturnType<typeof cacheStatements>;
  readonly #threads: ReaderThreads;
  readonly #streak: CacheStreak;
  readonly #lastRunAt = new Map<string, number>();
  #attempt: Attempt | undefined;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#connection = new DatabaseSync(options.path, { readOnly: true });
    this.#connection.exec("PRAGMA busy_timeout = 5000; PRAGMA query_only = ON");
    this.#connection.exec(`PRAGMA cache_size = ${options.isDerived ? -2_048 : -8_192}`);
    this.#prepare = cacheStatements(this.#connection);
    this.#threads = new ReaderThreads(options.path);
    this.#streak = new CacheStreak({ isStalled: options.isStalled, holdOffFactor: 30 });
  }

  read<Row>(sql: string, params: readonly SqlValue[], method: "all" | "get" = "all"): Row[] {
    if (!this.#connection.isOpen) {
      throw new SkyringError("stopped", "Cannot read: the database is stopped");
    }
    const startedAt = performance.now();
    // Recent cache hits say nothing about a different query, which reads different pages. So assume
    // that this query's pages are cached only if the same SQL ran recently.
    const isFrequent = startedAt - (this.#lastRunAt.get(sql) ?? -Infinity) <= streakLimits.pauseMs;
    const key = isFrequent && this.#streak.isActive ? undefined : queryKey(sql, params, method);
    if (key !== undefined) {
      const known = this.cache.resultOf(key);
      if (known !== undefined) return known as Row[];
      if (this.#attempt) this.#requireCached(this.#attempt, key, { sql, params });
    }
    this.#lastRunAt.set(sql, startedAt);
    try {
      const result = this.#prepare(sql)[method](...params.map(bindable));
      const rows = Array.isArray(result) ? result : [result];
      if (key !== undefined) this.cache.keep(key, rows);
      this.#record(performance.now() - startedAt);
      return rows as Row[];
    } catch (thrown) {
      throw this.#options.errorOf(failureOf(thrown));
    }
  }

  async readAsync<Row>(sql: string, params: readonly SqlValue[]): Promise<Row[]> {
    const result = await this.#threads.run({ sql, paramLists: [params], returnsRows: true });
    // Retry on the main thread, since the failure may be the worker's own, such as no file handles.
    if (result === undefined || "kind" in result) return this.read(sql, params);
    for (const tookMs of result.tookMs) this.#record(tookMs);
    return result.rows as Row[];
  }

  whenCached<Result>(reads: () => Result, attempt: Attempt = {}): Result | Promise<Result> {
    const result = this.#try(reads, attempt);
    if (attempt.missing === undefined) return result as Result;
    return this.#load([attempt.missing]).then(() => this.whenCached(reads, attempt));
  }

  preload<Item>(
    items: Iterable<Item>,
    read: (item: Item) => unknown,
  ): Promise<unknown> | undefined {
    if (this.#streak.isActive) return undefined;
    const preloads: Preload[] = [];
    for (const item of items) preloads.push({ reads: () => read(item) });
    return this.#preloadNextQueries(preloads);
  }

  together<Result>(reads: () => Result): Result {
    this.#connection.exec("BEGIN");
    try {
      return reads();
    } finally {
      this.#connection.exec("COMMIT");
    }
  }

  async close(): Promise<void> {
    await this.#threads.stop();
    this.#connection.close();
  }

  /**
   * Calls a function that reads the database, and aborts it at the first query that might wait for
   * the disk. That query is stored in `attempt.missing`, and the result must then be discarded.
   */
  #try<Result>(reads: () => Result, attempt: Attempt): Result | undefined {
    const outer = this.#attempt;
    attempt.missing = undefined;
    this.#attempt = (attempt.loaded?.size ?? 0) < interruptionsMax ? attempt : undefined;
    try {
      return reads();
    } catch (thrown) {
      if (attempt.missing === undefined) throw thrown;
      return undefined;
    } finally {
      this.#attempt = outer;
    }
  }

  /**
   * Warms the page cache for functions that read the database. It works in rounds of one query per
   * function, because a function's next query can depend on the result of its previous one.
   */
  #preloadNextQueries(preloads: readonly Preload[]): Promise<unknown> | undefined {
    const queries: Statement[] = [];
    const interrupted: Preload[] = [];
    for (const preload of preloads) {
      try {
        this.#try(preload.reads, preload);
      } catch {
        break; // the caller's own read reports the error
      }
      if (preload.missing === undefined) continue;
      queries.push(preload.missing);
      interrupted.push(preload);
    }
    if (queries.length === 0) return undefined;
    return this.#load(queries).then((wereCached) => {
      // Many queries without one disk read show that the database is in the page cache.
      if (wereCached && this.#streak.isActive) return undefined;
      return this.#preloadNextQueries(interrupted);
    });
  }

  /** Runs queries on a thread. @returns whether all their pages were already in the page cache */
  async #load(queries: readonly Statement[]): Promise<boolean> {
    const results = await Promise.all(
      Map.groupBy(queries, ({ sql }) => sql).entries().map(([sql, group]) => {
        const paramLists = group.map(({ params }) => params);
        return this.#threads.run({ sql, paramLists, returnsRows: false });
      }),
    );
    let wereCached = true;
    for (const result of results) {
      if (result === undefined || "kind" in result) wereCached = false;
      else for (const tookMs of result.tookMs) if (this.#record(tookMs)) wereCached = false;
    }
    return wereCached;
  }

  #requireCached(attempt: Attempt, key: string, query: Statement): void {
    // The caller may catch `readInterruption` and query again, which must not block either.
    if (attempt.missing !== undefined) throw readInterruption;
    if (attempt.loaded?.has(key)) return this.cache.noteLoaded(key);
    if (this.cache.wasJustLoaded(key)) return;
    attempt.missing = query;
    (attempt.loaded ??= new Set()).add(key);
    throw readInterruption;
  }

  /** Records a query's duration. @returns whether it waited for the disk */
  #record(tookMs: number): boolean {
    const isMiss = this.#streak.record(tookMs);
    if (isMiss) this.#options.onMiss(tookMs);
    return isMiss;
  }
}
