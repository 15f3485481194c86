// The queue of the database's worker. While one commit runs, new transactions wait here and share
// the next one. So a hundred writers cost one sync, and a single writer does not wait.
//
// Invariants: commits keep the order of the calls. At most one message is on its way. The queue
// limits statements and bytes. After a failure, every write rejects with the same error.

import { assert } from "../../../shared/base/assert.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  commitBytesMax,
  commitStatementsMax,
  queuedBytesMax,
  queuedStatementsMax,
  sqlTextsMax,
  transactionBytesMax,
  transactionStatementsMax,
} from "../../../shared/base/disk_limits.ts";
import type { Answer, DatabaseSizes, Failure, Statement } from "./database_messages.ts";
import type { SyncTimes } from "./sync_times.ts";
import { sharedBytesOf, type SqlValue } from "./thread_memory.ts";
import type { WriterThread } from "./writer_thread.ts";

/** Whether a commit must be on disk when it resolves; it must, when not said otherwise. */
export interface WriteOptions {
  readonly synced: boolean;
}

export interface CommitQueueOptions {
  readonly thread: WriterThread;
  readonly suspendsWhenIdle: boolean;
  readonly sizes: DatabaseSizes;
  readonly syncs: SyncTimes;
  readonly errorOf: (failure: Failure) => SkyringError;
  readonly onFailed: (error: SkyringError) => void;
}

interface Waiting {
  readonly statements: readonly Statement[];
  readonly bytes: number;
  readonly synced: boolean;
  readonly resolve: () => void;
  readonly reject: (error: SkyringError) => void;
}

/** A commit of up to so many statements takes about as long as its sync. */
const timedStatementsMax = 200;
const suspendAfterMs = 45_000;

/** The queue of an open worker. No method throws. */
export class CommitQueue {
  readonly #options: CommitQueueOptions;
  readonly #textNumbers = new Map<string, number>();
  #waiting: Waiting[] = [];
  #waitingStatements = 0;
  #waitingBytes = 0;
  #underWay: readonly Waiting[] | undefined;
  #flushPlanned = false;
  #sizes: DatabaseSizes;
  #failed: SkyringError | undefined;
  #stopping = false;
  readonly #drained: PromiseWithResolvers<void> = Promise.withResolvers();
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #closed: PromiseWithResolvers<void> = Promise.withResolvers();

  constructor(options: CommitQueueOptions) {
    this.#options = options;
    this.#sizes = options.sizes;
    options.thread.onCrash = (message) =>
      this.#fail({ kind: "disk", message: `the database worker ended: ${message}` });
    this.#tellIdle();
  }

  /** @throws as Database.write() */
  write(statements: readonly Statement[], { synced } = { synced: true }): Promise<void> {
    if (this.#failed !== undefined) return Promise.reject(this.#failed);
    if (this.#stopping) {
      return Promise.reject(new SkyringError("stopped", "Cannot write: the database is stopped"));
    }
    const bytes = bytesOf(statements);
    assert(statements.length <= transactionStatementsMax, "a transaction has too many statements");
    assert(bytes <= transactionBytesMax, "a transaction has too many bytes");
    if (
      this.#waitingStatements + statements.length > queuedStatementsMax ||
      this.#waitingBytes + bytes > queuedBytesMax
    ) return Promise.reject(this.#busy());
    this.#waitingStatements += statements.length;
    this.#waitingBytes += bytes;
    return new Promise((resolve, reject) => {
      this.#waiting.push({ statements, bytes, synced, resolve, reject });
      this.#planFlush();
    });
  }

  sizes(): DatabaseSizes {
    return this.#sizes;
  }

  /** Accepts no more writes. Resolves when all queued ones have ended. Never throws. */
  drain(): Promise<void> {
    this.#stopping = true;
    this.#tellIdle();
    return this.#drained.promise;
  }

  /** Closes the database cleanly, unless it failed, and ends the thread. Never throws. */
  async close(): Promise<void> {
    if (this.#failed === undefined) this.#ask(["stop"]);
    await this.#closed.promise;
    this.#options.thread.terminate();
  }

  #idle(): boolean {
    return this.#underWay === undefined && this.#waiting.length === 0;
  }

  #busy(): SkyringError {
    return new SkyringError("busy", "Cannot write: too many writes are waiting", {
      data: { statements: this.#waitingStatements, statementsMax: queuedStatementsMax },
      retriable: true,
    });
  }

  /** Sends at the end of this turn, so that writes of one turn share a commit. */
  #planFlush(): void {
    if (this.#flushPlanned || this.#underWay !== undefined) return;
    this.#flushPlanned = true;
    queueMicrotask(() => {
      this.#flushPlanned = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#underWay !== undefined || this.#failed !== undefined) return;
    if (this.#waiting.length === 0) return;
    let count = 0;
    let statements = 0;
    let bytes = 0;
    for (const each of this.#waiting) {
      statements += each.statements.length;
      bytes += each.bytes;
      if (count > 0 && (statements > commitStatementsMax || bytes > commitBytesMax)) break;
      count++;
    }
    const group = this.#waiting.splice(0, count);
    this.#underWay = group;
    const question: SqlValue[] = ["commit", group.some((each) => each.synced) ? 1 : 0];
    for (const { statements } of group) {
      question.push(statements.length);
      for (const { sql, params } of statements) {
        question.push(this.#shortened(sql), params.length);
        for (let at = 0; at < params.length; at++) question.push(params[at] ?? null);
      }
    }
    const isTimed = question[1] === 1 && statements <= timedStatementsMax;
    this.#ask(question, isTimed ? this.#options.syncs.begin() : undefined);
  }

  /** An SQL text that the worker does not know yet, else its number. */
  #shortened(sql: string): string | number {
    const known = this.#textNumbers.get(sql);
    if (known !== undefined) return known;
    const number = this.#textNumbers.size;
    assert(number < sqlTextsMax, "too many SQL texts: put the values into parameters");
    this.#textNumbers.set(sql, number);
    return sql;
  }

  #ask(question: readonly SqlValue[], onAnswer?: () => void): void {
    this.#options.thread.ask(question).then(
      (answer) => {
        onAnswer?.();
        this.#receive(answer as unknown as Answer);
      },
      (error) => this.#fail({ kind: "disk", message: String(error) }),
    );
  }

  #receive(answer: Answer): void {
    if (answer[0] === "committed") this.#settle(answer);
    else if (answer[0] === "failed") this.#fail({ kind: answer[1], message: answer[2] });
    else this.#closed.resolve();
  }

  #settle([, database, wal, ...failures]: Extract<Answer, { 0: "committed" }>): void {
    const group = this.#underWay ?? [];
    this.#underWay = undefined;
    this.#sizes = { database, wal };
    this.#flush();
    for (const [index, each] of group.entries()) {
      this.#release(each);
      const kind = failures[2 * index] as Failure["kind"] | null;
      if (kind === null) each.resolve();
      else each.reject(this.#options.errorOf({ kind, message: failures[2 * index + 1] ?? "" }));
    }
    this.#tellIdle();
  }

  #fail(failure: Failure): void {
    if (this.#failed !== undefined) return;
    const error = this.#options.errorOf(
      failure.kind === "corrupt" ? failure : { kind: "disk", message: failure.message },
    );
    this.#failed = error;
    const all = [...this.#underWay ?? [], ...this.#waiting];
    this.#underWay = undefined;
    this.#waiting = [];
    for (const each of all) {
      this.#release(each);
      each.reject(error);
    }
    this.#options.onFailed(error);
    this.#closed.resolve();
    this.#tellIdle();
  }

  #release(each: Waiting): void {
    this.#waitingStatements -= each.statements.length;
    this.#waitingBytes -= each.bytes;
  }

  #tellIdle(): void {
    if (!this.#idle()) return;
    clearTimeout(this.#idleTimer);
    if (this.#stopping) return this.#drained.resolve();
    if (!this.#options.suspendsWhenIdle) return;
    this.#idleTimer = setTimeout(() => this.#suspend(), suspendAfterMs);
  }

  #suspend(): void {
    if (!this.#idle() || this.#failed !== undefined) return;
    this.#textNumbers.clear();
    this.#options.thread.suspend();
  }
}

function bytesOf(statements: readonly Statement[]): number {
  let bytes = 0;
  for (const { params } of statements) {
    for (let at = 0; at < params.length; at++) bytes += sharedBytesOf(params[at] ?? null);
  }
  return bytes;
}
