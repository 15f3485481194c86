// Sends the outputs of the consensus machine only after its state is on disk. All outputs form one
// queue. A `persist` becomes a transaction, and later outputs wait for it. Transactions that wait
// during a write go into the next write together, so many steps share one sync. What tells nothing
// that is not on disk yet leaves at once: a slow disk delays its own votes, and no reads.
//
// A full disk is not a failed disk: SQLite has changed nothing, so no vote is half written. The
// write is repeated before any later one. Until it succeeds, this node casts no vote. It still
// proposes, since a proposer has nothing on disk.

import { questions } from "../../../../shared/cluster/consensus/acceptor.ts";
import type {
  ConsensusOutput,
  ConsensusWrite,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  transactionBytesMax,
  transactionStatementsMax,
} from "../../../../shared/base/disk_limits.ts";
import { consensusUnsyncedBytesMax, consensusUnsyncedMax } from "../../../../shared/base/limits.ts";
import type { Statement } from "../../../platform/disk/database.ts";
import type { RegisterTable } from "./register_rows.ts";
import { joins, registerStatements, type RegisterWrite } from "./register_statements.ts";
import { rosterStatements } from "./roster_table.ts";
import type { Later } from "./tick_timer.ts";

/** All outputs but `persist`. */
export type Released = Exclude<ConsensusOutput, { kind: "persist" }>;

export interface OutboxOptions {
  readonly database: { write(statements: readonly Statement[]): PromiseLike<void> };
  readonly table: Pick<RegisterTable, "show" | "settled"> & { readonly hasSums?: () => boolean };
  readonly release: (output: Released) => void;
  readonly later: Later;
  /** Runs an action after what runs now: a microtask, unless given. */
  readonly soon?: (action: () => void) => void;
  /** The disk is full. The write will be repeated. `isNew`: the write before it succeeded. */
  readonly noRoom: (isNew: boolean) => void;
  /** A write failed. This is called once, and nothing is sent afterwards. */
  readonly failed: (error: unknown) => void;
}

interface Waiting {
  readonly writes: readonly ConsensusWrite[];
  readonly statements: readonly Statement[];
  readonly bytes: number;
  readonly transaction: number;
}

/** Pause before a write is repeated when the database's queue is full. */
const busyRetryMs = 20;
const fullRetryMs = 500;

/** An outbox over a database. */
export class Outbox {
  readonly #options: OutboxOptions;
  #releasing: { readonly output: Released; readonly after: number }[] = [];
  #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #underWay = false;
  #planned = false;
  #written = 0;
  #durable = 0;
  /** The last transaction that changes more than rows. */
  #ruled = 0;
  /** Keys of rows that are not on disk yet, with their last transaction. */
  readonly #rows = new Map<string, number>();
  #broken = false;
  #stuck = false;
  #ending = false;
  #cancelRetry: () => void = () => undefined;
  #flushing: { readonly after: number; readonly resolve: () => void }[] = [];

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  put(outputs: readonly ConsensusOutput[]): void {
    const persists = outputs.some(({ kind }) => kind === "persist");
    for (const output of outputs) {
      if (this.#broken) return;
      if (output.kind === "persist") this.#persist(output.writes);
      else if (this.#stuck && isOfProposer(output)) this.#options.release(output);
      else if (!persists && this.#isDurable(output)) this.#options.release(output);
      else if (this.#mayWait(output)) this.#releasing.push({ output, after: this.#written });
    }
    this.#release();
  }

  /** Whether an output follows from memory and from rows on disk alone. */
  #isDurable(output: Released): boolean {
    if (this.#ruled > this.#durable) return false;
    const body = output.kind === "send" ? output.message.body : undefined;
    return body?.kind === "have" ? !this.#rows.has(body.key) : isOfProposer(output);
  }

  /** A disk may stay full for hours. Messages are dropped then, as in a network cut (M2). */
  #mayWait(output: Released): boolean {
    return !this.#stuck || output.kind !== "send";
  }

  /** Whether so much waits for the disk that no new work should begin. */
  full(): boolean {
    const transactions = this.#written - this.#durable;
    return transactions >= consensusUnsyncedMax || this.#waitingBytes >= consensusUnsyncedBytesMax;
  }

  /** Whether the disk has no room for what waits. */
  stuck(): boolean {
    return this.#stuck;
  }

  /** Like flushed(), but on a full disk it drops what waits, as a crash would. */
  async end(): Promise<void> {
    this.#ending = true;
    if (this.#stuck) this.#broken = true;
    if (this.#broken) this.#cancelRetry();
    await this.flushed();
  }

  /** Resolves when all outputs so far were released, or never can be. */
  flushed(): Promise<void> {
    return new Promise((resolve) => {
      this.#flushing.push({ after: this.#written, resolve });
      this.#release();
    });
  }

  #persist(writes: readonly ConsensusWrite[]): void {
    this.#written += 1;
    this.#options.table.show(writes, this.#written);
    for (const write of writes) {
      if (write.kind === "row") this.#rows.set(write.row.key, this.#written);
      else this.#ruled = this.#written;
    }
    const statements = statementsOf(writes, this.#options.table.hasSums?.() ?? false);
    const bytes = bytesOf(statements);
    this.#waiting.push({ writes, statements, bytes, transaction: this.#written });
    this.#waitingBytes += bytes;
    this.#planWrite();
  }

  /** Messages that arrived together share a write, since each write costs a sync. */
  #planWrite(): void {
    if (this.#planned || this.#underWay) return;
    this.#planned = true;
    const { soon = queueMicrotask } = this.#options;
    soon(() => {
      this.#planned = false;
      this.#write();
    });
  }

  /** Runs one write at a time. A refused one is repeated before any later one. */
  #write(): void {
    if (this.#underWay || this.#broken) return;
    const group = this.#group();
    const last = group[group.length - 1];
    if (last === undefined) return;
    this.#underWay = true;
    const statements = group.flatMap((one) => one.statements);
    this.#options.database.write(statements).then(() => {
      this.#underWay = false;
      this.#stuck = false;
      this.#waiting = this.#waiting.slice(group.length);
      this.#durable = last.transaction;
      for (const { bytes, writes } of group) {
        this.#waitingBytes -= bytes;
        for (const write of writes) this.#settle(write);
      }
      this.#options.table.settled(this.#durable);
      this.#write();
      this.#release();
    }, (thrown) => this.#refused(thrown));
  }

  #settle(write: ConsensusWrite): void {
    if (write.kind !== "row") return;
    const { key } = write.row;
    if ((this.#rows.get(key) ?? Infinity) <= this.#durable) this.#rows.delete(key);
  }

  /** As many waiting transactions as one database transaction can hold. */
  #group(): readonly Waiting[] {
    let statements = 0;
    let bytes = 0;
    const end = this.#waiting.findIndex((one) => {
      statements += one.statements.length;
      bytes += one.bytes;
      return statements > transactionStatementsMax || bytes > transactionBytesMax / 2;
    });
    return end < 0 ? this.#waiting.slice() : this.#waiting.slice(0, Math.max(1, end));
  }

  #refused(thrown: unknown): void {
    const code = thrown instanceof SkyringError ? thrown.code : undefined;
    if (code === "metadata_full") {
      const isNew = !this.#stuck;
      this.#stuck = true;
      const held = this.#releasing.map(({ output }) => output).filter(isOfProposer);
      this.#releasing = this.#releasing
        .filter(({ output }) => this.#mayWait(output) && !isOfProposer(output));
      if (this.#ending) this.#broken = true;
      else this.#options.noRoom(isNew);
      this.put(held);
    }
    if (!this.#broken && (code === "metadata_full" || code === "busy")) {
      this.#cancelRetry = this.#options.later(code === "busy" ? busyRetryMs : fullRetryMs, () => {
        this.#underWay = false;
        this.#write();
      });
      return;
    }
    if (this.#broken) return this.#release();
    // Votes may be partly on disk, so this node must not send anything any more.
    this.#broken = true;
    this.#options.failed(thrown);
    this.#release();
  }

  #release(): void {
    while (!this.#broken && (this.#releasing[0]?.after ?? Infinity) <= this.#durable) {
      const next = this.#releasing.shift();
      if (next !== undefined) this.#options.release(next.output);
    }
    if (this.#flushing.length === 0) return;
    const isOver = ({ after }: { readonly after: number }) =>
      this.#broken || after <= this.#durable;
    for (const { resolve } of this.#flushing.filter(isOver)) resolve();
    this.#flushing = this.#flushing.filter((one) => !isOver(one));
  }
}

/** Whether an output follows from the answers of deciders alone, each of which was on its disk. */
function isOfProposer(output: Released): boolean {
  if (output.kind === "send") return questions.has(output.message.body.kind);
  return output.kind === "result" || output.kind === "decided";
}

function bytesOf(statements: readonly Statement[]): number {
  let bytes = 0;
  for (const { params } of statements) {
    for (let at = 0; at < params.length; at++) {
      const param = params[at];
      bytes += typeof param === "string"
        ? param.length * 3
        : param instanceof Uint8Array
        ? param.byteLength
        : 8;
    }
  }
  return bytes;
}

/** The statements of one transaction. Writes of whole slots in a row become one statement. */
function statementsOf(writes: readonly ConsensusWrite[], hasSums: boolean): Statement[] {
  const statements: Statement[] = [];
  let run: RegisterWrite[] = [];
  const end = () => {
    statements.push(...registerStatements(run, hasSums));
    run = [];
  };
  for (const write of writes) {
    const [first] = run;
    if (first !== undefined && !joins(first, write)) end();
    if (isRosterWrite(write)) statements.push(...rosterStatements(write));
    else run.push(write);
  }
  end();
  return statements;
}

function isRosterWrite(write: ConsensusWrite): write is Exclude<ConsensusWrite, RegisterWrite> {
  return write.kind === "roster" || write.kind === "trim" || write.kind === "council" ||
    write.kind === "slots" || write.kind === "node" || write.kind === "end";
}
