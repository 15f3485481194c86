// Restores the catalog changes that were lost in a crash. Each name has a consensus register, and
// the vote log lists the recently written registers. At startup, each listed register that is newer
// than its catalog entry is read through a quorum. If an older release crashed in this data folder,
// the log is unreliable and every register is checked.
//
// The node is not ready until it has attempted this recovery once, because a lost change may be the
// revocation of a key. If some names have no quorum, the node then serves requests and keeps
// retrying, and listings report that they may be incomplete.

import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { counted } from "../../../shared/base/words.ts";
import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import { recordKeyOf } from "../../../shared/cluster/consensus/register_key.ts";
import type { Ballot, RecordKey } from "../../../shared/cluster/consensus/value.ts";
import type { Database } from "../../platform/disk/database.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { within } from "../../platform/work/until_aborted.ts";
import type { StepReport, WorkerOptions } from "../../platform/work/workers.ts";
import { readRegisterPage } from "../cluster/consensus/committed_rows.ts";
import type { Catalog } from "./catalog.ts";
import { claimVoteLog, readVoteLogRun, readVotePage } from "./vote_log.ts";
import type { RegisterHead } from "../cluster/consensus/written_rows.ts";
import { nextTurn } from "../../platform/work/clock.ts";

export interface CatalogRecoveryOptions {
  readonly database: Database;
  readonly catalog: Pick<Catalog, "versionOf" | "settled" | "failures">;
  /**
   * Whether the catalog has synced with a peer. Recovery waits for that, because a sync restores
   * lost changes more cheaply than quorum reads do.
   */
  readonly isCompared: () => boolean;
  /** False while the database check after a power failure prevents this node from voting. */
  readonly mayVote: () => boolean;
  /** Reads a record's agreed value from a quorum, and merges that value into the catalog. */
  readonly read: (key: RecordKey) => Promise<{ readonly stale: boolean }>;
}

interface Vote {
  readonly key: RecordKey;
  readonly version: Ballot;
}

const pageRows = 500;
const readsAtOnce = 64;
const firstAttemptPollMs = 100;
const retryMs = 1_000;
const finishedRestMs = 3_600_000;
const requestWaitMs = 10_000;

/** The recovery of one node's catalog. */
export class CatalogRecovery {
  readonly #options: CatalogRecoveryOptions;
  readonly #pending = new Map<string, Vote>();
  readonly #attempt = Promise.withResolvers<void>();
  #hasAttempted = false;

  constructor(options: CatalogRecoveryOptions) {
    this.#options = options;
  }

  /**
   * Finds the consensus registers that are newer than their catalog entries. Call it at startup,
   * before the node votes.
   * @throws as Database.read() and write()
   */
  async prepare(
    { run, previous, unswept }: {
      readonly run: string;
      readonly previous: string;
      /**
       * The consensus registers that the node had not yet checked against the catalog when it last
       * stopped. Undefined unless it saved this list during a clean shutdown.
       */
      readonly unswept: readonly RegisterHead[] | undefined;
    },
  ): Promise<void> {
    const { database } = this.#options;
    const isLogReliable = readVoteLogRun(database) === previous;
    const readUnlogged = unswept ? () => ({ rows: unswept, next: undefined }) : readRegisterPage;
    const readPage = isLogReliable ? readVotePage : readUnlogged;
    const compare = (after: number): number | undefined => {
      const { rows, next } = readPage(database, { after, limit: pageRows });
      for (const { key: register, version } of rows) {
        const key = recordKeyOf(register);
        if (key === undefined || version === null) continue;
        if (this.#isAhead({ key, version })) this.#pending.set(register, { key, version });
      }
      return next;
    };
    for (let next: number | undefined = 0; next !== undefined; await nextTurn()) {
      const after: number = next;
      next = database.together(() => compare(after));
    }
    const claim = claimVoteLog(run, isLogReliable ? [] : [...this.#pending.keys()]);
    // Ignore a full disk. If this write is lost, the next start distrusts the vote log and checks
    // every register against the catalog, which is slower but correct.
    await undefinedIf("metadata_full", database.write(claim));
    if (this.isComplete) this.#endAttempt();
  }

  /** The worker that recovers the catalog's lost changes, if there are any. */
  worker(): WorkerOptions | undefined {
    if (this.isComplete) return undefined;
    const step = (signal: AbortSignal): Promise<StepReport> => this.#step(signal);
    return { name: "catalog recovery", needs: [], everyMs: firstAttemptPollMs, step };
  }

  /** Whether the catalog has every change that this node voted for before it started. */
  get isComplete(): boolean {
    return this.#pending.size === 0;
  }

  /** Whether the first attempt to recover the catalog has ended, successfully or not. */
  get hasAttempted(): boolean {
    return this.#hasAttempted;
  }

  /**
   * Waits up to `ms` for the first attempt at catalog recovery to end. Returns whether all lost
   * changes have been recovered.
   */
  async completesWithin(ms: number): Promise<boolean> {
    if (!this.#hasAttempted) await within(this.#attempt.promise, ms);
    return this.isComplete;
  }

  /**
   * Makes a request wait until catalog recovery has been attempted once. If the node has not
   * reached any peer yet, it returns at once, so that an isolated node can serve stale reads.
   * @throws {SkyringError} not_ready
   */
  async assertAttempted(): Promise<void> {
    if (this.#hasAttempted || !this.#options.isCompared()) return;
    await within(this.#attempt.promise, requestWaitMs);
    if (!this.#hasAttempted) throw stillRecovering();
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    if (!this.#options.isCompared()) return { more: false, progress: "waiting for another node" };
    const couldVote = this.#options.mayVote();
    await orAborted(this.#readPending(signal), signal);
    if (couldVote || this.isComplete) this.#endAttempt();
    if (this.isComplete) return { more: false, restMs: finishedRestMs, progress: "finished" };
    const progress = `waiting for the voters of ${counted(this.#pending.size, "name")}`;
    return { more: false, restMs: retryMs, progress };
  }

  async #readPending(signal: AbortSignal): Promise<void> {
    const { catalog, read } = this.#options;
    const { failures } = catalog;
    const recovered: string[] = [];
    let failed = 0;
    await forEachConcurrent([...this.#pending], readsAtOnce, async ([register, vote]) => {
      // Skip the remaining names once many reads have failed. Without a quorum, each read waits for
      // its full timeout, so trying them all would take too long.
      if (signal.aborted || failed >= readsAtOnce) return;
      try {
        if (!this.#isAhead(vote) || !(await read(vote.key)).stale) {
          return void recovered.push(register);
        }
      } catch (error) {
        if (!(error instanceof SkyringError)) throw error;
      }
      failed++;
      // Move the failed register to the end of the queue, so that the others are retried first.
      this.#pending.delete(register);
      this.#pending.set(register, vote);
    });
    await catalog.settled();
    if (catalog.failures !== failures) return;
    for (const register of recovered) this.#pending.delete(register);
  }

  #isAhead({ key, version }: Vote): boolean {
    return compareBallots(version, this.#options.catalog.versionOf(key) ?? null) > 0;
  }

  #endAttempt(): void {
    this.#hasAttempted = true;
    this.#attempt.resolve();
  }
}

/** The error for a request that needs the changes that are still being recovered. */
export function stillRecovering(): SkyringError {
  const text = "Cannot serve the request yet: this node is recovering from a crash; try again";
  return new SkyringError("not_ready", text, { retriable: true });
}
