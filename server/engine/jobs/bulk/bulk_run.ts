// One run of a bulk job on this node. A run starts inside its request. If it takes longer than a
// moment, it is also listed as a job, which shows its progress and lets people cancel it.
//
// Invariant: such a run confirms through a quorum, before each page and after each wait, that the
// job still belongs to this node. So a node that returns does not continue a job that was
// finished or cancelled.

import { isOutOfSpace, isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import {
  type Caller,
  type Maker,
  makerOf,
  tokenHolder,
} from "../../../../shared/access/people/rights.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { JobRun } from "../../upkeep/admin/jobs.ts";
import type { BulkParams, JobRecords } from "./job_records.ts";
import type { JobReport } from "../../../../shared/upkeep/admin/job.ts";

/** What a run needs of its node. */
export interface RunPorts {
  /** This node's id. */
  readonly node: string;
  readonly records: JobRecords;
  readonly accounts: { callerOf(maker: Maker): Promise<Caller | undefined> };
  readonly clock: Pick<Clock, "sleep">;
}

/** Thrown into a run whose record is gone, has ended, or names another node. */
export class JobLeft extends Error {}

const retryPauseMs = 500;

/** Whether the pool may accept the same work later. Missing blocks are not worth the wait. */
export function isTemporary(error: unknown): error is SkyringError {
  return isRefusal(error) && error.retriable && error.code !== "unavailable";
}

/** The error for a client whose job was cancelled. `note` says what the job has left behind. */
export function cancelledError(note: string | undefined): SkyringError {
  return new SkyringError("conflict", `The job was cancelled${note ? `: ${note}` : ""}`);
}

/** A running job, as the code of its kind sees it. */
export class BulkRun {
  readonly id: string;
  params: BulkParams = {};
  /** The last checkpoint, "" at first. */
  mark = "";
  /** False if the pool has no record of the job, as when it was full. It then stays on its node. */
  isRecorded = true;
  /** Whether an earlier run may have done some of the work. */
  isResumed = true;
  /** False during the first moments of a request, whose credentials have just been checked. */
  isDetached = true;
  /** Whether the current pass continues even if the job's user is gone. */
  mustFinish = false;
  /** Why the run has been waiting for the pool, and for how long. */
  stall: { readonly error: SkyringError; readonly ms: number } | undefined;
  /** When the first attempt since the last successful one failed. */
  #stalledAt = 0;
  /** Describes what a cancellation would leave behind now. By default it is the last note. */
  cancellationNote = (): string | undefined => this.#report.note;

  readonly #ports: RunPorts;
  readonly #abort = new AbortController();
  #job: JobRun | undefined;
  #isCancelled = false;
  #report: JobReport = {};
  /** The check after a wait, which all changes that were waiting share. */
  #recheck: Promise<unknown> | undefined;

  constructor(id: string, ports: RunPorts) {
    this.id = id;
    this.#ports = ports;
  }

  /** Aborts when the job is cancelled or the node stops. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Whoever started the job, with the permissions that they had then. */
  get initialCaller(): Caller {
    const { caller } = this.params;
    return caller === undefined ? tokenHolder : JSON.parse(caller) as Caller;
  }

  /** Whether the node is shutting down, so that the job must resume later. */
  get isInterrupted(): boolean {
    return this.signal.aborted && !this.#isCancelled && this.#job?.isCancelled() !== true;
  }

  /** Connects the run to its entry in the list of jobs. */
  attach(job: JobRun): void {
    this.#job = job;
    job.report(this.#report);
    if (job.signal.aborted) this.interrupt();
    else job.signal.addEventListener("abort", () => this.interrupt(), { once: true });
  }

  interrupt(): void {
    this.#abort.abort(
      this.#job?.isCancelled()
        ? cancelledError(this.cancellationNote())
        : new SkyringError("stopped", "The node is stopping. The job will resume"),
    );
  }

  /** Cancels the job from its own node. It need not be listed or recorded. */
  cancel(): void {
    if (this.signal.aborted) return;
    this.#isCancelled = true;
    this.#abort.abort(cancelledError(this.cancellationNote()));
  }

  /** Stops running a cancelled job. The job's stored record must already be marked as ended. */
  leave(): void {
    this.#abort.abort(new JobLeft());
  }

  report(report: JobReport): void {
    this.#report = { ...this.#report, ...report };
    this.#job?.report(report);
  }

  /**
   * Saves the position from which the job can resume. The job's record in the pool is updated only
   * if `commits` is set, or if the job runs in the background and `isMinor` is not set.
   */
  async save(mark: string, { commits = false, isMinor = false } = {}): Promise<void> {
    this.signal.throwIfAborted();
    this.mark = mark;
    if (!this.isRecorded) return await this.#job?.setMark(mark, { final: false });
    if ((isMinor || !this.isDetached) && !commits) return;
    const { records, node } = this.#ports;
    const change = { mark, progress: this.#report.blocks, note: this.cancellationNote() };
    try {
      const saved = await this.#repeat(() => records.update(this.id, { node, change }));
      if (saved === undefined) throw new JobLeft();
    } catch (error) {
      // Deleting must still work when the pool has become full.
      if (!isOutOfSpace(error)) throw error;
    }
  }

  /** Call it before each page. @throws {JobLeft} */
  async assertOwned(): Promise<void> {
    this.signal.throwIfAborted();
    if (!this.isDetached || !this.isRecorded) return;
    const record = await this.#repeat(() => this.#ports.records.get(this.id));
    if (record?.node !== this.#ports.node || record.ended !== undefined) throw new JobLeft();
  }

  /**
   * Calls assertOwned(). @returns whoever started the job, with their current permissions
   * @throws {SkyringError} forbidden if their account or key is gone
   */
  async activeCaller(): Promise<Caller> {
    const [, caller] = await allInOrder([this.assertOwned(), this.#currentCaller()]);
    return caller;
  }

  async #currentCaller(): Promise<Caller> {
    const maker = makerOf(this.initialCaller);
    if (maker === undefined || !this.isDetached || this.mustFinish) return this.initialCaller;
    const caller = await this.#repeat(() => this.#ports.accounts.callerOf(maker));
    if (caller !== undefined) return caller;
    const text =
      `Cannot continue the job: user ${maker.name} or their key has been removed or suspended`;
    throw new SkyringError("forbidden", text);
  }

  /** Repeats work for as long as the pool is not ready for it. The job shows why it waits. */
  retry<Result>(work: () => Promise<Result>): Promise<Result> {
    let attempts = 0;
    return this.#repeat(async () => {
      if (attempts++ > 0) {
        await (this.#recheck ??= this.activeCaller().finally(() => this.#recheck = undefined));
      }
      return await work();
    });
  }

  async #repeat<Result>(work: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        const result = await work();
        if (this.stall !== undefined) this.#job?.report({ ...this.#report, state: "running" });
        this.stall = undefined;
        return result;
      } catch (error) {
        this.signal.throwIfAborted();
        if (!isTemporary(error)) throw error;
        // A slow attempt that a pause of this node has ended does not show that the pool is down.
        if (this.stall === undefined) this.#stalledAt = performance.now();
        this.stall = { error, ms: performance.now() - this.#stalledAt };
        this.#job?.report({ state: "waiting", note: error.message });
        await this.#ports.clock.sleep(retryPauseMs, this.signal);
        this.signal.throwIfAborted();
      }
    }
  }
}
