// The node's one SQLite database. A worker thread does all writes and joins many transactions into
// one commit (group commit). Reads use separate read-only connections (database_reader.ts).
//
//   write() -> queue -> [at most one message under way] -> worker: BEGIN .. COMMIT, sync -> resolve
//
// Invariants: writes happen in the order of the calls, and a resolved write is on disk. After one
// failed commit or sync there is no other try: all later writes reject, and `onFailed` tells the
// node to stop. Modules bring their tables as `Migrations`.

import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { hasCode, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { checkBytesMax, commitMemoryBytes } from "../../../shared/base/disk_limits.ts";
import { knownFeatures } from "../../../shared/base/version.ts";
import { WorkerClient } from "../work/worker_client.ts";
import { rewriteDatabase } from "./cache_recovery.ts";
import { CommitQueue, type WriteOptions } from "./commit_queue.ts";
import {
  checkStates,
  type DatabaseSizes,
  type Failure,
  type Migrations,
  type Opened,
  type Opening,
  type Statement,
} from "./database_messages.ts";
import { DatabaseReader } from "./database_reader.ts";
import { explainDiskError } from "./disk_failure.ts";
import { freeBytes, isOnBtrfs } from "./disk_space.ts";
import { prefetchClosed, ReadAhead } from "./read_ahead.ts";
import { damageAdvice } from "./renewal.ts";
import { SeekWaits } from "./seek_waits.ts";
import type { SortRequest } from "./sort_worker.ts";
import { failureOf } from "./sqlite_failure.ts";
import { type AwakeClock, createAwakeClock } from "../work/clock.ts";
import { type Tree, treesSql } from "./structure_scan.ts";
import { SyncTimes } from "./sync_times.ts";
import type { SqlValue } from "./thread_memory.ts";
import { WriterThread } from "./writer_thread.ts";

export type { DatabaseSizes, Migrations, Statement } from "./database_messages.ts";
export type { SqlValue } from "./thread_memory.ts";

export interface DatabaseOptions {
  /** The database file. Its folder must exist. */
  readonly path: string;
  /** The tables of all modules that use this database. */
  readonly migrations: readonly Migrations[];
  /** Called when a commit or sync failed or a read found damage. The node must stop. */
  readonly onFailed?: (error: SkyringError) => void;
  /** Checks the whole file before its use, even if it is large. */
  readonly checkAll?: boolean;
  /** When a large file gets the quick check before its use. By default after a crash. */
  readonly checksLarge?: Opening["checksLarge"];
  /** For a file that can be rebuilt: no checks, a smaller cache, and no thread while idle. */
  readonly isDerived?: boolean;
  /** The clock that times its syncs. */
  readonly awake?: AwakeClock;
}

/** The pages of a scan. `sql` takes the values of `after`, then the row limit. */
export interface ScanOptions<Row> {
  readonly after: readonly SqlValue[];
  /** The values of `after` for the page after this row. */
  readonly keyOf: (row: Row) => readonly SqlValue[];
  readonly pageRows?: number;
}

export interface Database {
  /**
   * One atomic transaction, durable when resolved. Statements run in order. With `synced: false`
   * a crash of the system may lose it: never one that came before another that was kept.
   * @throws {SkyringError} conflict (a constraint or a wrong statement: nothing changed, others
   * went on), metadata_full (no room on disk: nothing changed), busy (queue full, retriable),
   * disk_failed (this and every later write: the node must stop), corrupt, stopped
   */
  write(statements: readonly Statement[], options?: WriteOptions): Promise<void>;
  /**
   * A transaction that may sort more rows than fit in memory, and needs up to `bytes` of disk
   * space. Nothing else may write meanwhile. The next write() makes it durable. @throws as write()
   */
  writeLarge(statements: readonly string[], needs: { readonly bytes: number }): Promise<void>;
  /** All rows, of everything committed. Keep it to about a thousand rows: it runs on this thread.
   * @throws {SkyringError} corrupt, disk_failed, stopped */
  read<Row>(sql: string, ...params: SqlValue[]): Row[];
  /** The first row, or undefined. @throws as read() */
  readOne<Row>(sql: string, ...params: SqlValue[]): Row | undefined;
  /** Like read(), on another thread. It sees every write that resolved before the call. */
  readAsync<Row>(sql: string, ...params: SqlValue[]): Promise<Row[]>;
  /**
   * Runs the callback `reads` without blocking on the disk. If a read() or readOne() call may miss
   * the page cache, the callback is aborted, and rerun after another thread has loaded the pages.
   * The callback must be synchronous, safe to repeat, and make few queries.
   * @throws as `reads`
   */
  whenCached<Result>(reads: () => Result): Result | Promise<Result>;
  /**
   * Caches the pages that `read` needs for each item, so that the same queries do not block later.
   * `read` must be synchronous and safe to repeat. Errors are ignored until the real queries run.
   * @returns undefined if there is nothing to wait for
   */
  preload<Item>(items: Iterable<Item>, read: (item: Item) => unknown): Promise<unknown> | undefined;
  /** Like read(), but caches the result. Use it to poll one small table that no trigger changes. */
  readMemoized<Row>(sql: string): readonly Row[];
  /**
   * Makes several reads on one state of the data. They take a quarter of the time, because the
   * first read after a commit finds no page in memory. @throws as the reads
   */
  together<Result>(reads: () => Result): Result;
  /** Yields a query's rows in batches. Each batch is read by a separate readAsync() call. */
  scan<Row>(sql: string, options: ScanOptions<Row>): AsyncGenerator<readonly Row[]>;
  /** Size on disk after the last commit, or after one shortly before. */
  sizeBytes(): DatabaseSizes;
  /** The syncs of this database. Other writers on its disk add theirs. */
  readonly syncs: SyncTimes;
  /** Whether reads have recently spent much of their time waiting for a hard disk. */
  isSlow(): boolean;
  /** Whether the last process did not stop cleanly. */
  readonly wasUnclean: boolean;
  /** Whether all pages were checked before the first use. */
  readonly wasChecked: boolean;
  /** Whether that check found an index that only a rebuild of the catalog repairs. */
  readonly hasMiscount: boolean;
  /**
   * Checks all pages on another thread, while reads and writes continue. Run one at a time.
   * @returns what cleared the file: the sequential scan, or SQLite's much slower check
   * @throws {SkyringError} corrupt, disk_failed, stopped
   */
  check(onProgress?: (share: number) => void): Promise<"scan" | "sqlite">;
  /** Finishes queued writes, then closes. Never throws. A second call waits for the first. */
  stop(): Promise<void>;
}

const pageRowsDefault = 500;

/**
 * Opens or creates a database and brings its tables to the newest version. No other connection may
 * have it open, because recovery rewrites its files without SQLite's locks.
 * @throws {SkyringError} corrupt (data.file), conflict (written by a newer program), disk_failed
 */
export async function openDatabase(options: DatabaseOptions): Promise<Database> {
  await rewriteDatabase(options.path);
  const checksAnySize = options.checkAll === true || options.checksLarge === "always";
  await prefetchClosed(options.path, checksAnySize ? Infinity : checkBytesMax);
  const opening = openingOf(options);
  const thread = new WriterThread(opening);
  try {
    const opened = await thread.start();
    if (opened.kind === "refused") throw errorOf(opened.failure, options.path);
    return assemble({ thread, checking: opening.checking, options, opened });
  } catch (thrown) {
    thread.terminate();
    throw thrown instanceof SkyringError ? thrown : errorOf(failureOf(thrown), options.path);
  }
}

function openingOf(options: DatabaseOptions): Opening {
  const { path, migrations } = options;
  const { checkAll = false, checksLarge = "after a crash", isDerived = false } = options;
  const checks = { checkAll, checksLarge, checking: new SharedArrayBuffer(4), isDerived };
  const exclusiveUrl = isOnBtrfs(dirname(path)) ? pathToFileURL(path).href : undefined;
  const memory = new SharedArrayBuffer(commitMemoryBytes);
  return { path, exclusiveUrl, migrations, features: knownFeatures, memory, ...checks };
}

interface Parts {
  readonly thread: WriterThread;
  readonly checking: SharedArrayBuffer;
  readonly options: DatabaseOptions;
  readonly opened: Extract<Opened, { kind: "opened" }>;
}

function assemble({ thread, checking, options, opened }: Parts): Database {
  const { now, lateMs } = options.awake ?? createAwakeClock();
  const syncs = new SyncTimes(now, lateMs);
  const queue = new CommitQueue({
    syncs,
    thread,
    suspendsWhenIdle: options.isDerived ?? false,
    sizes: opened.sizes,
    errorOf: (failure) => errorOf(failure, options.path),
    onFailed: options.onFailed ?? (() => {}),
  });
  const readAhead = new ReadAhead(options.path);
  const seekWaits = new SeekWaits(now);
  const reader = new DatabaseReader({
    path: options.path,
    isDerived: options.isDerived ?? false,
    isStalled: syncs.isStalled,
    onMiss(tookMs) {
      const miss = { tookMs, fileBytes: queue.sizes().database };
      readAhead.recordMiss(miss);
      if (syncs.areCostly) seekWaits.record(miss);
    },
    errorOf(failure) {
      const error = errorOf(failure, options.path);
      if (error.code === "corrupt") options.onFailed?.(error);
      return error;
    },
  });
  let stopping: Promise<void> | undefined;
  const ended = Promise.withResolvers<"stopped">();
  return {
    write(statements, how) {
      const written = queue.write(statements, how);
      reader.cache.trackWrite(statements, written);
      return written;
    },
    writeLarge(statements, { bytes }) {
      const written = writeLarge({ path: options.path, statements }, bytes);
      reader.cache.trackWrite(statements.map((sql) => ({ sql, params: [] })), written);
      return written;
    },
    read: (sql, ...params) => reader.read(sql, params),
    readOne: <Row>(sql: string, ...params: SqlValue[]) => reader.read<Row>(sql, params, "get")[0],
    readAsync: (sql, ...params) => reader.readAsync(sql, params),
    whenCached: (reads) => reader.whenCached(reads),
    preload: (items, read) => reader.preload(items, read),
    readMemoized: <Row>(sql: string) => reader.cache.poll(sql) as readonly Row[],
    together: (reads) => reader.together(reads),
    scan: (sql, scanOptions) => scan(reader, { sql, ...scanOptions }),
    sizeBytes: () => queue.sizes(),
    syncs,
    isSlow: () => seekWaits.areLong,
    wasUnclean: opened.wasUnclean,
    wasChecked: opened.wasChecked,
    hasMiscount: opened.hasMiscount,
    check: (onProgress = () => {}) =>
      checkPages({ checking, readAhead, options, queue, reader, ended: ended.promise }, onProgress),
    stop() {
      ended.resolve("stopped");
      return stopping ??= stopAll(queue, reader).then(() => readAhead.close());
    },
  };
}

async function writeLarge(request: SortRequest, bytes: number): Promise<void> {
  // A transaction that fails on a full disk would leave it filled with the write-ahead log.
  if (freeBytes(dirname(request.path)) < bytes) {
    throw errorOf({ kind: "full", message: "the disk has no space for sorting" }, request.path);
  }
  const module = new URL("./sort_worker.ts", import.meta.url);
  const worker = new WorkerClient<SortRequest, Failure | null>(module);
  const failure = await worker.request(request).finally(() => worker.stop());
  if (failure !== null) throw errorOf(failure, request.path);
}

interface CheckParts extends Pick<Parts, "checking" | "options"> {
  readonly readAhead: ReadAhead;
  readonly queue: CommitQueue;
  readonly reader: DatabaseReader;
  readonly ended: Promise<"stopped">;
}

async function checkPages(
  { checking, readAhead, options, queue, reader, ended }: CheckParts,
  onProgress: (share: number) => void,
): ReturnType<Database["check"]> {
  const state = new Int32Array(checking);
  Atomics.store(state, 0, checkStates.requested);
  try {
    await undefinedIf((error) => hasCode(error, "busy", "metadata_full"), queue.write([]));
    // The scan reads only the file, so it needs the checkpoint that follows this commit.
    if (Atomics.load(state, 0) === checkStates.complete) {
      const scanned = readAhead.scan(reader.read<Tree>(treesSql, []), onProgress);
      if (await unlessStopped(scanned, ended)) return "scan";
    } else await unlessStopped(readAhead.load(), ended);
    await checkWithSqlite(options.path, ended);
    return "sqlite";
  } finally {
    Atomics.store(state, 0, checkStates.none);
  }
}

async function checkWithSqlite(path: string, ended: Promise<"stopped">): Promise<void> {
  const module = new URL("./check_worker.ts", import.meta.url);
  const worker = new WorkerClient<string, Failure | null>(module);
  const answer = worker.request(path).catch(({ message }): Failure => ({ kind: "disk", message }));
  const found = await unlessStopped(answer, ended).finally(() => worker.stop());
  if (found !== null) throw errorOf(found, path);
}

async function unlessStopped<Result>(
  check: Promise<Result>,
  ended: Promise<"stopped">,
): Promise<Result> {
  const result = await Promise.race([ended, check]);
  if (result !== "stopped") return result;
  throw new SkyringError("stopped", "Cannot check the database: it is stopped");
}

async function stopAll(queue: CommitQueue, reader: DatabaseReader): Promise<void> {
  await queue.drain();
  // The reader closes first, because the last connection removes the log.
  await reader.close();
  await queue.close();
}

async function* scan<Row>(
  reader: DatabaseReader,
  options: ScanOptions<Row> & { readonly sql: string },
): AsyncGenerator<readonly Row[]> {
  const pageRows = options.pageRows ?? pageRowsDefault;
  let after = options.after;
  while (true) {
    const page = await reader.readAsync<Row>(options.sql, [...after, pageRows]);
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    if (page.length < pageRows) return;
    after = options.keyOf(last);
  }
}

function errorOf(failure: Failure, path: string): SkyringError {
  const data = { file: path, reason: failure.message };
  const say = (what: string) => `${what}: ${failure.message}`;
  switch (failure.kind) {
    case "statement":
      return new SkyringError("conflict", say("Cannot run transaction"), { data });
    case "full":
      return new SkyringError("metadata_full", say(`Cannot write database ${path}`), {
        data,
        retriable: true,
      });
    case "corrupt":
      return new SkyringError(
        "corrupt",
        `${say(`Cannot use database ${path}: it is damaged`)}. ${damageAdvice}`,
        { data },
      );
    case "newer":
      return new SkyringError("conflict", say(`Cannot open database ${path}`), { data });
    case "disk":
      return new SkyringError(
        "disk_failed",
        `Cannot use database ${path}: ${explainDiskError(failure.message) ?? failure.message}`,
        { data },
      );
    default:
      return failure.kind satisfies never;
  }
}
