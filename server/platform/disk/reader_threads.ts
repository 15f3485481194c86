// The threads that read a database when the main thread must not wait for the disk. One thread
// normally takes all waiting queries as a batch. If it is slow, more are started, so that queries
// for cached pages do not queue behind one that needs the disk.

import { WorkerClient } from "../work/worker_client.ts";
import { hasSpareHandles } from "./disk_errors.ts";
import type { QueryResult, ReaderRequest, ThreadQuery } from "./reader_worker.ts";

/** The maximum number of reader threads per database. Each uses about 10 MiB. */
const threadsMax = 4;
/** Queries wait this long for a busy thread before another one is started. */
const queueMsMax = 250;
/**
 * How long a new thread may take to start before another is added. A slow start may only mean that
 * the CPU is busy, and more threads would then waste memory. This also paces failed starts.
 */
const startupMsMax = 2_000;
/** An unused thread ends after this long. Starting one takes about 0.1 s of CPU time. */
const idleMsMax = 30_000;

type Reader = WorkerClient<ReaderRequest, QueryResult[]>;

interface Job {
  readonly query: ThreadQuery;
  readonly resolve: (result: QueryResult | undefined) => void;
}

/** A pool of database reader threads, which start on demand and end when idle. No method throws. */
export class ReaderThreads {
  readonly #path: string;
  readonly #queue: Job[] = [];
  /** Idle threads, least recently used first. Queries reuse the last, so the others expire. */
  readonly #idle: { readonly worker: Reader; readonly since: number }[] = [];
  readonly #busy = new Map<Reader, Promise<void>>();
  #growTimer: ReturnType<typeof setTimeout> | undefined;
  #shrinkTimer: ReturnType<typeof setTimeout> | undefined;
  #spawnedAt = -Infinity;
  #isStopped = false;

  constructor(path: string) {
    this.#path = path;
  }

  /** @returns undefined if no thread is available, so that the caller must run the query itself */
  run(query: ThreadQuery): Promise<QueryResult | undefined> {
    return new Promise((resolve) => {
      if (this.#queue.push({ query, resolve }) === 1) setImmediate(() => this.#dispatch());
    });
  }

  /** Resolves once every connection is closed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#busy.values());
    clearTimeout(this.#growTimer);
    clearTimeout(this.#shrinkTimer);
    for (const { worker } of this.#idle.splice(0)) this.#send(worker, []);
    await Promise.all(this.#busy.values());
  }

  #dispatch(mayGrow = this.#busy.size === 0): void {
    clearTimeout(this.#growTimer);
    if (this.#queue.length === 0) return;
    const worker = this.#isStopped
      ? undefined
      : this.#idle.pop()?.worker ?? (mayGrow && this.#spawn());
    if (worker) this.#send(worker, this.#queue.splice(0));
    else if (this.#isStopped || this.#busy.size === 0) {
      for (const { resolve } of this.#queue.splice(0)) resolve(undefined);
    } else this.#growTimer = setTimeout(() => this.#dispatch(true), queueMsMax);
  }

  #spawn(): Reader | undefined {
    if (performance.now() - this.#spawnedAt < startupMsMax) return undefined;
    // The check for free file handles opens and closes a file. Give it the WAL file, because
    // closing any handle of the database file would release SQLite's POSIX locks.
    if (this.#busy.size >= threadsMax || !hasSpareHandles(`${this.#path}-wal`)) return undefined;
    this.#spawnedAt = performance.now();
    return new WorkerClient(new URL("./reader_worker.ts", import.meta.url));
  }

  /** Sends queries to a thread. An empty list closes the thread's connection and terminates it. */
  #send(worker: Reader, jobs: readonly Job[]): void {
    const queries = jobs.map(({ query }) => query);
    const reply = worker.request({ path: this.#path, queries }).catch(() => []);
    const finished = reply.then((results) => {
      this.#busy.delete(worker);
      if (results.length === 0) worker.stop();
      else {
        this.#idle.push({ worker, since: performance.now() });
        this.#shrinkTimer ??= setTimeout(() => this.#shrink(), idleMsMax);
      }
      jobs.forEach(({ resolve }, index) => resolve(results[index]));
      this.#dispatch();
    });
    this.#busy.set(worker, finished);
  }

  #shrink(): void {
    this.#shrinkTimer = undefined;
    for (const { worker, since } of [...this.#idle]) {
      const leftMs = since + idleMsMax - performance.now();
      if (leftMs > 0) {
        this.#shrinkTimer = setTimeout(() => this.#shrink(), Math.ceil(leftMs));
        return;
      }
      this.#idle.shift();
      this.#send(worker, []);
    }
  }
}
