// The one writer of the node's database, in its own thread. It joins the transactions of many
// callers into one commit. It also checkpoints the write-ahead log itself, because SQLite's
// automatic checkpoint hides a failed sync and would retry it.
//
// Invariants: "committed" is sent only after the log is synced (synchronous=FULL), unless nobody in
// the group asked for that. After a failed write or sync, nothing is tried again, and "failed" is
// the last message. No room is no failure: that transaction changed nothing, and a log that finds
// no room in the database stays as it is. The worker knows no table but its own.

import { basename } from "node:path";
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { checkBytesMax } from "../../../shared/base/disk_limits.ts";
import {
  type Answer,
  checkStates,
  type DatabaseSizes,
  type Failure,
  type Opened,
  type Opening,
} from "./database_messages.ts";
import { hasRoomBeside, ifExists } from "./disk_errors.ts";
import { HeldFiles } from "./held_files.ts";
import { migrate } from "./migration.ts";
import { findDamage } from "./page_check.ts";
import { failureOf, isFailedWrite } from "./sqlite_failure.ts";
import { bindable, prepareOnce } from "./sqlite_statement.ts";
import { type SqlValue, ThreadMemory } from "./thread_memory.ts";
import { threadMain, type ThreadScope } from "../work/thread.ts";

// Limits of the worker alone.

/** From this length on, the log is moved to the database (checkpoint), which costs a sync. */
const walPagesCheckpoint = 3_000;
/** At this many pages (64 MiB), the checkpoint waits for readers, so that the log can restart. */
const walPagesMax = 16_384;
const frozenAccessTimeMs = 5 * 365 * 86_400_000;

/** Room may come between a refused write and the probe, but hardly so many times in a row. */
const unexplainedMax = 3;

/** SQLite's default page. */
const pageBytes = 4_096;
/** So many statements and pages of blobs are committed before the sizes are looked at again. */
const uncheckedMax = 256;

/** The writing connection to one database. */
class Writer {
  #database: DatabaseSync | undefined;
  #path = "";
  #files: HeldFiles | undefined;
  #synced = true;
  #checking: Int32Array = new Int32Array(1);
  /** Failed writes in a row after which the disk had room. */
  readonly #unexplained = { commit: 0, checkpoint: 0 };
  #unchecked = 0;
  #known: DatabaseSizes = { database: 0, wal: 0 };
  readonly #texts: string[] = [];
  readonly #statements = new Map<number, StatementSync>();
  #commitStatement: StatementSync | undefined;

  serve(scope: ThreadScope, opening: Opening): void {
    try {
      scope.postMessage(this.#open(opening));
      void new ThreadMemory(opening.memory)
        .serve((question) => this.#answer(question), () => this.#database !== undefined);
    } catch (thrown) {
      const failure = thrown instanceof Refusal ? thrown.failure : this.#judged(thrown);
      if (failure.kind === "disk") this.#closeKeepingLog();
      // Closing runs a checkpoint, which must finish before a retry rewrites the file.
      else if (failure.kind === "full") this.#close();
      scope.postMessage({ kind: "refused", failure } satisfies Opened);
    }
  }

  #answer(question: readonly SqlValue[]): Answer {
    try {
      if (question[0] === "commit") return this.#commit(question);
      if (question[0] === "stop" && this.#database) this.#checkpoint(this.#database);
      return this.#close();
    } catch (thrown) {
      const { kind, message } = thrown instanceof Refusal ? thrown.failure : failureOf(thrown);
      if (kind === "disk") this.#closeKeepingLog();
      return ["failed", kind, message];
    }
  }

  #open(message: Opening): Opened {
    this.#path = message.path;
    // A clean stop removes the log, so a log with content means a crash.
    const wasUnclean = fileBytes(`${this.#path}-wal`) > 0;
    const opened = connect(message);
    this.#database = opened;
    // On macOS, a plain fsync() leaves the data in the disk's own cache.
    opened.exec("PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON");
    opened.exec(`
    PRAGMA page_size = 4096; PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = 0; PRAGMA foreign_keys = ON; PRAGMA temp_store = MEMORY;
    PRAGMA cell_size_check = ON; PRAGMA trusted_schema = OFF;
    PRAGMA cache_size = ${message.isDerived ? -4_096 : -16_384};`);
    const isSmall = fileBytes(this.#path) <= checkBytesMax;
    const { checkAll, checksLarge } = message;
    const wasChecked = !message.isDerived && (checkAll || isSmall || checksLarge === "always" ||
      checksLarge === "after a crash" && wasUnclean);
    const { damage, hasMiscount = false } = wasChecked ? findDamage(opened, checkAll) : {};
    if (damage !== undefined) throw new Refusal({ kind: "corrupt", message: damage });
    this.#checking = new Int32Array(message.checking);
    // Rare writes each get a new thread, which would never reach the count for a checkpoint.
    if (message.isResumed) this.#unchecked = uncheckedMax;
    else {
      opened.exec("BEGIN IMMEDIATE");
      const refusal = migrate(opened, message);
      if (refusal !== undefined) throw new Refusal(refusal);
      this.#commitTransaction(opened);
      this.#checkpoint(opened);
      freezeAccessTime(`${this.#path}-wal`);
    }
    this.#known = this.#sizes();
    this.#files = new HeldFiles({ database: this.#path, log: `${this.#path}-wal` });
    return { kind: "opened", sizes: this.#known, wasUnclean, wasChecked, hasMiscount };
  }

  #commit(question: readonly SqlValue[]): Answer {
    if (this.#database === undefined) throw new Error("Cannot commit: the database is not open");
    if ((question[1] === 1) !== this.#synced) {
      this.#synced = !this.#synced;
      this.#database.exec(`PRAGMA synchronous = ${this.#synced ? "FULL" : "NORMAL"}`);
    }
    const failures = this.#commitWhatWorks(this.#database, this.#transactionsIn(question));
    this.#requireFiles(this.#database);
    const { requested, partial, complete } = checkStates;
    if (Atomics.compareExchange(this.#checking, 0, requested, partial) === requested) {
      this.#checkpoint(this.#database, "FULL");
      if (logPages(this.#database) === 0) {
        Atomics.compareExchange(this.#checking, 0, partial, complete);
      }
    }
    if (this.#unchecked >= uncheckedMax) {
      this.#checkpointWhenLong(this.#database);
      this.#known = this.#sizes();
      this.#unchecked = 0;
    }
    const told = failures.flatMap((failure) => [failure?.kind ?? null, failure?.message ?? null]);
    return ["committed", this.#known.database, this.#known.wal, ...told];
  }

  /** Refuses to acknowledge a commit that the next start would not find. */
  #requireFiles(opened: DatabaseSync): void {
    const lost = this.#files?.findLost();
    if (lost === undefined) return;
    // A deleted log is readable only while it is open, so save its earlier commits now.
    if (lost !== this.#path) this.#checkpoint(opened, "TRUNCATE");
    const message = `${basename(lost)} was deleted, moved or replaced while it was in use. ` +
      "Keep other programs from changing the data folder, and start the node again";
    throw new Refusal({ kind: "disk", message });
  }

  #transactionsIn(question: readonly SqlValue[]): Transaction[] {
    const transactions: Transaction[] = [];
    for (let at = 2; at < question.length;) {
      const transaction = [];
      for (let count = Number(question[at++]); count > 0; count--, this.#unchecked++) {
        const sql = question[at++];
        const values: SQLInputValue[] = [];
        for (let left = Number(question[at++]); left > 0; left--) {
          const value = question[at++] ?? null;
          if (value instanceof Uint8Array) this.#unchecked += value.length / pageBytes;
          values.push(bindable(value));
        }
        transaction.push({
          text: typeof sql === "string" ? this.#texts.push(sql) - 1 : Number(sql),
          values,
        });
      }
      transactions.push(transaction);
    }
    return transactions;
  }

  /**
   * One commit for all. After a wrong statement or on a full disk, each half is tried alone. So one
   * transaction does not fail the others, and a large write does not stop deletes. A savepoint for
   * each transaction would copy every page that it changes.
   */
  #commitWhatWorks(
    opened: DatabaseSync,
    transactions: readonly Transaction[],
  ): readonly (Failure | null)[] {
    /** Only then an unknown error is a statement's. Else it is the database's, such as a lock. */
    let isRunning = false;
    try {
      opened.exec("BEGIN IMMEDIATE");
      isRunning = true;
      for (const transaction of transactions) {
        for (const { text, values } of transaction) this.#statementOf(opened, text).run(...values);
      }
      isRunning = false;
      this.#commitTransaction(opened);
      this.#unexplained.commit = 0;
      return transactions.map(() => null);
    } catch (thrown) {
      const failure = this.#judged(thrown, "commit");
      if (failure.kind !== "full" && !(isRunning && failure.kind === "statement")) throw thrown;
      if (opened.isTransaction) opened.exec("ROLLBACK");
      if (transactions.length <= 1) return [failure];
    }
    const half = Math.ceil(transactions.length / 2);
    return [transactions.slice(0, half), transactions.slice(half)]
      .flatMap((some) => this.#commitWhatWorks(opened, some));
  }

  /**
   * Commits the transaction with a prepared statement. Unlike exec(), a prepared statement reports
   * the error code that identifies an exceeded disk quota.
   */
  #commitTransaction(opened: DatabaseSync): void {
    (this.#commitStatement ??= opened.prepare("COMMIT")).run();
  }

  #statementOf(opened: DatabaseSync, text: number): StatementSync {
    const cached = this.#statements.get(text);
    if (cached !== undefined) return cached;
    const sql = this.#texts[text];
    if (sql === undefined) {
      throw new Error(`Cannot run SQL statement ${text}: it was never prepared`);
    }
    const prepared = prepareOnce(opened, sql);
    this.#statements.set(text, prepared);
    return prepared;
  }

  /** Moves a long log into the database. It waits for readers only if the log is very long. */
  #checkpointWhenLong(opened: DatabaseSync): void {
    const pages = logPages(opened);
    if (pages < walPagesCheckpoint) return;
    if (Atomics.load(this.#checking, 0) !== checkStates.none) return;
    this.#checkpoint(opened, pages >= walPagesMax ? "TRUNCATE" : "PASSIVE");
  }

  /** On a full disk the log keeps its content, and a later commit tries again. */
  #checkpoint(opened: DatabaseSync, mode: "PASSIVE" | "FULL" | "TRUNCATE" = "PASSIVE"): void {
    try {
      opened.prepare(`PRAGMA wal_checkpoint(${mode})`).get();
      this.#unexplained.checkpoint = 0;
    } catch (thrown) {
      if (this.#judged(thrown, "checkpoint").kind !== "full") throw thrown;
    }
  }

  /** As failureOf(), but a write that a quota refused counts as a full disk. */
  #judged(thrown: unknown, during?: "commit" | "checkpoint"): Failure {
    const failure = failureOf(thrown);
    if (!isFailedWrite(thrown)) return failure;
    try {
      const isBroken = hasRoomBeside(this.#path) &&
        (during === undefined || ++this.#unexplained[during] > unexplainedMax);
      return isBroken ? failure : { kind: "full", message: "the disk or quota is full" };
    } catch {
      return failure; // the probe failed for another reason than space
    }
  }

  #close(): Answer {
    this.#files?.[Symbol.dispose]();
    this.#files = undefined;
    // The last connection to close removes the log, which marks a clean stop.
    this.#database?.close();
    this.#database = undefined;
    return ["stopped"];
  }

  /**
   * Closes the database after a disk error. When the last connection closes, even because its
   * thread ends, SQLite retries the checkpoint and deletes the log, which may be the only durable
   * copy (cache_recovery.ts). A read-only connection cannot do that, so one is closed last.
   */
  #closeKeepingLog(): void {
    let reader: DatabaseSync | undefined;
    try {
      reader = new DatabaseSync(this.#path, { readOnly: true });
      reader.exec("PRAGMA schema_version");
    } catch {
      // The caller reports the original error.
    }
    this.#close();
    reader?.close();
  }

  #sizes(): DatabaseSizes {
    const row = this.#database?.prepare("PRAGMA freelist_count").get();
    const free = Number(row?.["freelist_count"] ?? 0) * pageBytes;
    return {
      database: Math.max(0, fileBytes(this.#path) - free),
      wal: fileBytes(`${this.#path}-wal`),
    };
  }
}

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  scope.onmessage = ({ data }: MessageEvent<Opening>) => new Writer().serve(scope, data);
}
threadMain(serve);

/**
 * Opens the writing connection. SQLite normally maps its WAL index from the `-shm` file. On btrfs,
 * changing a mapped page needs free space, and Linux sends SIGBUS if there is none. The `unix-excl`
 * VFS keeps the index on the heap instead, where later connections of this process share it, and
 * locks out other processes.
 */
function connect({ path, exclusiveUrl }: Opening): DatabaseSync {
  try {
    if (exclusiveUrl !== undefined) return new DatabaseSync(`${exclusiveUrl}?vfs=unix-excl`);
  } catch {
    // Deno accepts a URI only with --allow-all. Any other error recurs below.
  }
  return new DatabaseSync(path);
}

/** A reason why the database must not be used. */
class Refusal extends Error {
  readonly failure: Failure;
  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

/**
 * Stops Linux from updating a file's access time on the first read after each write (`relatime`).
 * That update waits for the file system's journal, so a stalled disk would block even a read of
 * cached pages. Linux leaves an access time alone while it is in the future.
 */
function freezeAccessTime(file: string): void {
  if (Deno.build.os !== "linux") return;
  try {
    Deno.utimeSync(file, new Date(Date.now() + frozenAccessTimeMs), new Date());
  } catch {
    // The database also works on file systems that do not allow setting times.
  }
}

/** Statements by the numbers of their texts. */
type Transaction = readonly { readonly text: number; readonly values: SQLInputValue[] }[];

/** Pages of the log that are not in the database yet. */
function logPages(opened: DatabaseSync): number {
  const row = opened.prepare("PRAGMA wal_checkpoint(NOOP)").get();
  return Number(row?.["log"] ?? 0) - Number(row?.["checkpointed"] ?? 0);
}

function fileBytes(file: string): number {
  return ifExists(() => Deno.statSync(file).size) ?? 0;
}
