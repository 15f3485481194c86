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
import { type CommitState, queryKey, RecentQueries } from "./recent_queries.ts";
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
  readonly writes: CommitState;
  readonly isStalled: () => boolean;
  /** Called with the duration of each read that waited for the disk. */
  readonly onMiss: (tookMs: number) => void;
  readonly errorOf: (failure: Failure) => SkyringError;
}

/** The state of one whenCached() call. */
interface Attempt {
  loaded?: Set<string>;
  missing?: { readonly key: string; readonly query: Statement };
}

/** Implements the reads of `Database`, which documents them. */
export class DatabaseReader {
  readonly #options: ReaderOptions;
  readonly #connection: DatabaseSync;
  readonly #prepare: ReturnType<typeof cacheStatements>;
  readonly #threads: ReaderThreads;
  readonly #streak: CacheStreak;
  readonly #recent: RecentQueries;
  readonly #lastRunAt = new Map<string, number>();
  #attempt: Attempt | undefined;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#connection = new DatabaseSync(options.path, { readOnly: true });
    this.#connection.exec("PRAGMA busy_timeout = 5000; PRAGMA query_only = ON");
    this.#connection.exec(`PRAGMA cache_size = ${options.isDerived ? -2_048 : -8_192}`);
    this.#prepare = cacheStatements(this.#connection);
    this.#threads = new ReaderThreads(options.path, options.isDerived ? 0 : 1);
    this.#recent = new RecentQueries(options.writes);
    this.#streak = new CacheStreak({ isStalled: options.isStalled });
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
      const known = this.#recent.resultOf(key);
      if (known !== undefined) return known as Row[];
      if (this.#attempt) this.#requireCached(this.#attempt, key, { sql, params });
    }
    this.#lastRunAt.set(sql, startedAt);
    try {
      const result = this.#prepare(sql)[method](...params.map(bindable));
      const rows = Array.isArray(result) ? result : [result];
      if (key !== undefined) this.#recent.keep(key, rows);
      this.#record(performance.now() - startedAt);
      return rows as Row[];
    } catch (thrown) {
      throw this.#options.errorOf(failureOf(thrown));
    }
  }

  async readAsync<Row>(sql: string, params: readonly SqlValue[]): Promise<Row[]> {
    const result = await this.#threads.run({ sql, params, returnsRows: true });
    // Retry on the main thread, since the failure may be the worker's own, such as no file handles.
    if (result === undefined || "kind" in result) return this.read(sql, params);
    this.#record(result.tookMs);
    return result.rows as Row[];
  }

  whenCached<Result>(reads: () => Result, attempt: Attempt = {}): Result | Promise<Result> {
    const outer = this.#attempt;
    this.#attempt = (attempt.loaded?.size ?? 0) < interruptionsMax ? attempt : undefined;
    try {
      const result = reads();
      // Discard the result if a query was aborted: the callback may have caught `readInterruption`
      // and returned incomplete data.
      if (attempt.missing === undefined) return result;
    } catch (thrown) {
      if (attempt.missing === undefined) throw thrown;
    } finally {
      this.#attempt = outer;
    }
    const loaded = (attempt.loaded ?? new Set()).add(attempt.missing.key);
    return this.#threads.run({ ...attempt.missing.query, returnsRows: false }).then((result) => {
      if (result !== undefined && "tookMs" in result) this.#record(result.tookMs);
      return this.whenCached(reads, { loaded });
    });
  }

  preload<Item>(
    items: Iterable<Item>,
    read: (item: Item) => unknown,
  ): Promise<unknown> | undefined {
    if (this.#streak.isActive) return undefined;
    const loads: Promise<unknown>[] = [];
    for (const item of items) {
      try {
        const result = this.whenCached(() => void read(item));
        if (result !== undefined) loads.push(result);
      } catch {
        break; // the caller's own read reports the error
      }
    }
    return loads.length === 0 ? undefined : Promise.allSettled(loads);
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

  #requireCached(attempt: Attempt, key: string, query: Statement): void {
    if (attempt.loaded?.has(key)) return this.#recent.noteLoaded(key);
    if (this.#recent.wasJustLoaded(key)) return;
    attempt.missing ??= { key, query };
    throw readInterruption;
  }

  #record(tookMs: number): void {
    if (this.#streak.record(tookMs)) this.#options.onMiss(tookMs);
  }
}
