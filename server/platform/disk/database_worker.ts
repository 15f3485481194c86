/// <reference lib="webworker" />
// The one writer of the node's database, in its own thread. It joins the transactions of many
// callers into one commit. It also checkpoints the write-ahead log itself, because SQLite's
// automatic checkpoint hides a failed sync and would retry it.
//
// Invariants: "committed" is sent only after the log is synced (synchronous=FULL), unless nobody in
// the group asked for that. After a failed write or sync, nothing is tried again, and "failed" is
// the last message. No room is no failure: that transaction changed nothing, and a log that finds
// no room in the database stays as it is. The worker knows no table but its own.

import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { checkBytesMax } from "../../../shared/base/disk_limits.ts";
import type { Answer, DatabaseSizes, Failure, Opened, Opening } from "./database_messages.ts";
import { hasRoomBeside } from "./disk_errors.ts";
import { featureOfMark } from "./feature_marks.ts";
import { findDamage } from "./page_check.ts";
import { failureOf, isFailedWrite } from "./sqlite_failure.ts";
import { bindable, prepareOnce } from "./sqlite_statement.ts";
import { type SqlValue, ThreadMemory } from "./thread_memory.ts";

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

let database: DatabaseSync | undefined;
let path = "";
let synced = true;
let checking: Int32Array = new Int32Array(1);
/** Failed writes in a row after which the disk had room. */
const unexplained = { commit: 0, checkpoint: 0 };
let unchecked = 0;
let known: DatabaseSizes = { database: 0, wal: 0 };
const texts: string[] = [];
const statements = new Map<number, StatementSync>();
let commitStatement: StatementSync | undefined;

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  const scope = self as DedicatedWorkerGlobalScope;
  scope.onmessage = ({ data: opening }: MessageEvent<Opening>) => {
    try {
      scope.postMessage(open(opening));
      void new ThreadMemory(opening.memory).serve(answer, () => database !== undefined);
    } catch (thrown) {
      const failure = thrown instanceof Refusal ? thrown.failure : judged(thrown);
      scope.postMessage({ kind: "refused", failure } satisfies Opened);
    }
  };
}

function answer(question: readonly SqlValue[]): Answer {
  try {
    return question[0] === "commit" ? commit(question) : stop();
  } catch (thrown) {
    const { kind, message } = failureOf(thrown);
    return ["failed", kind, message];
  }
}

/** A reason why the database must not be opened. */
class Refusal extends Error {
  readonly failure: Failure;
  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

function open(message: Opening): Opened {
  path = message.path;
  // A clean stop removes the log, so a log with content means a crash.
  const wasUnclean = fileBytes(`${path}-wal`) > 0;
  const opened = new DatabaseSync(path);
  database = opened;
  // On macOS, a plain fsync() leaves the data in the disk's own cache.
  opened.exec("PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON");
  opened.exec(`
    PRAGMA page_size = 4096; PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = 0; PRAGMA foreign_keys = ON; PRAGMA temp_store = MEMORY;
    PRAGMA cell_size_check = ON; PRAGMA trusted_schema = OFF;
    PRAGMA cache_size = ${message.isDerived ? -4_096 : -16_384};`);
  const isSmall = fileBytes(path) <= checkBytesMax;
  const { checkAll, checksLarge } = message;
  const wasChecked = !message.isDerived && (checkAll || isSmall || checksLarge === "always" ||
    checksLarge === "after a crash" && wasUnclean);
  const damage = wasChecked ? findDamage(opened, checkAll) : undefined;
  if (damage !== undefined) throw new Refusal({ kind: "corrupt", message: damage });
  checking = new Int32Array(message.checking);
  migrate(opened, message);
  checkpoint(opened);
  freezeAccessTime(`${path}-wal`);
  known = sizes();
  return { kind: "opened", sizes: known, wasUnclean, wasChecked };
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

function migrate(opened: DatabaseSync, { migrations, features }: Opening): void {
  opened.exec("BEGIN IMMEDIATE");
  opened.exec(
    "CREATE TABLE IF NOT EXISTS schema_versions (name TEXT PRIMARY KEY, version INTEGER NOT NULL)",
  );
  const found = new Map<string, number>();
  for (const row of opened.prepare("SELECT name, version FROM schema_versions").all()) {
    found.set(String(row["name"]), Number(row["version"]));
  }
  const known = new Map(migrations.map((each) => [each.name, each.steps.length]));
  for (const [name, version] of found) {
    const ours = known.get(name) ?? 0;
    const feature = featureOfMark(name);
    if (feature === undefined ? version <= ours : features.includes(feature)) continue;
    const why = feature === undefined
      ? `tables "${name}" have version ${version}, but this release supports only ${ours}`
      : `its pool uses the feature ${feature}, which this release does not support`;
    const message = `${why}. Upgrade Skyring on this machine; the data folder is unchanged`;
    throw new Refusal({ kind: "newer", message });
  }
  for (const { name, steps, additions } of migrations) {
    for (const step of steps.slice(found.get(name) ?? 0)) opened.exec(step);
    if (additions !== undefined) opened.exec(additions);
    opened.prepare("INSERT OR REPLACE INTO schema_versions VALUES (?, ?)").run(name, steps.length);
  }
  commitTransaction(opened);
}

function commit(question: readonly SqlValue[]): Answer {
  if (database === undefined) throw new Error("Cannot commit: the database is not open");
  if ((question[1] === 1) !== synced) {
    synced = !synced;
    database.exec(`PRAGMA synchronous = ${synced ? "FULL" : "NORMAL"}`);
  }
  const failures = commitWhatWorks(database, transactionsIn(question));
  if (unchecked >= uncheckedMax) {
    checkpointWhenLong(database);
    known = sizes();
    unchecked = 0;
  }
  const told = failures.flatMap((failure) => [failure?.kind ?? null, failure?.message ?? null]);
  return ["committed", known.database, known.wal, ...told];
}

/** Statements by the numbers of their texts. */
type Transaction = readonly { readonly text: number; readonly values: SQLInputValue[] }[];

function transactionsIn(question: readonly SqlValue[]): Transaction[] {
  const transactions: Transaction[] = [];
  for (let at = 2; at < question.length;) {
    const transaction = [];
    for (let count = Number(question[at++]); count > 0; count--, unchecked++) {
      const sql = question[at++];
      const values: SQLInputValue[] = [];
      for (let left = Number(question[at++]); left > 0; left--) {
        const value = question[at++] ?? null;
        if (value instanceof Uint8Array) unchecked += value.length / pageBytes;
        values.push(bindable(value));
      }
      transaction.push({
        text: typeof sql === "string" ? texts.push(sql) - 1 : Number(sql),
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
function commitWhatWorks(
  opened: DatabaseSync,
  transactions: readonly Transaction[],
): readonly (Failure | null)[] {
  /** Only then an unknown error is a statement's. Else it is the database's, such as a lock. */
  let isRunning = false;
  try {
    opened.exec("BEGIN IMMEDIATE");
    isRunning = true;
    for (const transaction of transactions) {
      for (const { text, values } of transaction) statementOf(opened, text).run(...values);
    }
    isRunning = false;
    commitTransaction(opened);
    unexplained.commit = 0;
    return transactions.map(() => null);
  } catch (thrown) {
    const failure = judged(thrown, "commit");
    if (failure.kind !== "full" && !(isRunning && failure.kind === "statement")) throw thrown;
    if (opened.isTransaction) opened.exec("ROLLBACK");
    if (transactions.length <= 1) return [failure];
  }
  const half = Math.ceil(transactions.length / 2);
  return [transactions.slice(0, half), transactions.slice(half)]
    .flatMap((some) => commitWhatWorks(opened, some));
}

/**
 * Commits the transaction with a prepared statement. Unlike exec(), a prepared statement reports
 * the error code that identifies an exceeded disk quota.
 */
function commitTransaction(opened: DatabaseSync): void {
  (commitStatement ??= opened.prepare("COMMIT")).run();
}

function statementOf(opened: DatabaseSync, text: number): StatementSync {
  const known = statements.get(text);
  if (known !== undefined) return known;
  const sql = texts[text];
  if (sql === undefined) throw new Error(`Cannot run SQL statement ${text}: it was never prepared`);
  const prepared = prepareOnce(opened, sql);
  statements.set(text, prepared);
  return prepared;
}

/** Moves a long log into the database. It waits for readers only if the log is very long. */
function checkpointWhenLong(opened: DatabaseSync): void {
  const pages = logPages(opened);
  if (pages < walPagesCheckpoint) return;
  // A check reads for longer than a commit may wait, so the log grows until it has ended.
  const waits = pages >= walPagesMax && Atomics.load(checking, 0) === 0;
  checkpoint(opened, waits ? "TRUNCATE" : "PASSIVE");
}

/** On a full disk the log keeps its content, and a later commit tries again. */
function checkpoint(opened: DatabaseSync, mode: "PASSIVE" | "TRUNCATE" = "PASSIVE"): void {
  try {
    opened.prepare(`PRAGMA wal_checkpoint(${mode})`).get();
    unexplained.checkpoint = 0;
  } catch (thrown) {
    if (judged(thrown, "checkpoint").kind !== "full") throw thrown;
  }
}

/** As failureOf(), but a write that a quota refused counts as a full disk. */
function judged(thrown: unknown, during?: keyof typeof unexplained): Failure {
  const failure = failureOf(thrown);
  if (!isFailedWrite(thrown)) return failure;
  try {
    const isBroken = hasRoomBeside(path) &&
      (during === undefined || ++unexplained[during] > unexplainedMax);
    return isBroken ? failure : { kind: "full", message: "the disk or quota is full" };
  } catch {
    return failure; // the probe failed for another reason than space
  }
}

/** Pages of the log that are not in the database yet. */
function logPages(opened: DatabaseSync): number {
  const row = opened.prepare("PRAGMA wal_checkpoint(NOOP)").get();
  return Number(row?.["log"] ?? 0) - Number(row?.["checkpointed"] ?? 0);
}

function stop(): Answer {
  // Closing moves and removes the log, which marks a clean stop.
  if (database !== undefined) {
    checkpoint(database);
    database.close();
  }
  database = undefined;
  return ["stopped"];
}

function sizes(): DatabaseSizes {
  const row = database?.prepare("PRAGMA freelist_count").get();
  const free = Number(row?.["freelist_count"] ?? 0) * pageBytes;
  return { database: Math.max(0, fileBytes(path) - free), wal: fileBytes(`${path}-wal`) };
}

function fileBytes(file: string): number {
  try {
    return Deno.statSync(file).size;
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return 0;
    throw thrown;
  }
}
