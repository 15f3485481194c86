// Jobs that change many files. They belong to the pool and not to one node: another node takes a
// job over, under the same id, by changing its record (job_records.ts).
//
// Invariant: the record exists before the first change, and is removed after the last.

import { jobEnded, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import {
  type ErrorCode,
  isOutOfSpace,
  isRefusal,
  messageOf,
  SkyringError,
  undefinedIf,
} from "../../../../shared/base/errors.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { untilAborted, within } from "../../../platform/work/until_aborted.ts";
import type { JobRun, Jobs } from "../../upkeep/admin/jobs.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { BulkRun, cancelledError, JobLeft, type RunPorts } from "./bulk_run.ts";
import { jobIdFor } from "./job_ids.ts";
import { type BulkParams, type JobRecord, JobRecords } from "./job_records.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";

/** What bulk jobs need of their node. */
export interface BulkPorts extends Omit<RunPorts, "records"> {
  readonly jobs: Pick<Jobs, "register" | "start" | "cancel" | "addCancelled">;
  readonly own: OwnRecords;
  /** Whether a node answers. */
  readonly isUp: (node: string) => boolean;
  readonly now: () => number;
}

/** A job to start. */
export interface BulkRequest extends Pick<JobRecord, "what" | "key" | "undo"> {
  readonly params: BulkParams;
  readonly caller: Caller;
  /** Cancels the job if it aborts before run() has returned the job's ID. */
  readonly signal?: AbortSignal | undefined;
}

/** How far a job has come. `error` is why it has failed. */
export interface BulkState {
  readonly id: string;
  readonly params: BulkParams;
  readonly mark: string;
  readonly isEnded: boolean;
  readonly error?: unknown;
}

interface Running {
  readonly run: BulkRun;
  /** Never rejects. */
  readonly ended: Promise<End>;
}

interface End {
  readonly error?: unknown;
  /** Whether the record was kept for a client that polls. */
  readonly isKept?: boolean;
}

/** Long enough for a restart, after which a node resumes its own jobs. */
export const takeOverAfterMs = 30_000;
/** Listed jobs of one kind on one node. Further ones run, and are listed when there is room. */
const runningMax = 64;
/** How many jobs of one kind a user can run at once, so that one script cannot block everyone. */
const runningPerUserMax = 16;
/** Shorter work never appears in the list of jobs. */
const listedAfterMs = 1_000;
/** A request waits this long for a pool that is not ready. Its job waits without a limit. */
const stallMsMax = 5_000;
const pollMs = 250;
const resultKeptMs = 60_000;

/** The bulk jobs of one node. Register all kinds before Jobs.resume(). */
export class BulkJobs {
  readonly #ports: BulkPorts & RunPorts;
  readonly #kinds = new Map<string, (run: BulkRun) => Promise<void>>();
  readonly #running = new Map<string, Running>();
  /** Jobs whose records are being written or claimed, which therefore are no orphans. */
  readonly #recording = new Set<string>();
  /** Jobs that have ended here, but whose records the pool has not removed yet. */
  readonly #unremoved = new Set<string>();
  /** When this node first saw that nobody runs a job, by job id. */
  #orphanedSince = new Map<string, number>();
  #isStopping = false;

  constructor(ports: BulkPorts) {
    this.#ports = { ...ports, records: new JobRecords(ports.own) };
  }

  /** Sets the work of one kind. It must be safe to run again from any checkpoint. */
  register(kind: string, work: (run: BulkRun) => Promise<void>): void {
    this.#kinds.set(kind, work);
    this.#ports.jobs.register(kind, (job) => this.#runListed(kind, job), { runningMax });
  }

  /** Starts a job that is listed at once. @throws {SkyringError} busy, no_quorum */
  async start(kind: string, request: BulkRequest): Promise<JobSnapshot> {
    const { run } = await this.#record(kind, request);
    try {
      await this.#assertWithinLimit(kind, request.caller);
      return await this.#list(run, { kind, what: request.what });
    } catch (error) {
      await this.#forget(run.id);
      throw error;
    } finally {
      this.#recording.delete(run.id);
    }
  }

  /** Starts a job, and waits for it as wait() does. @throws {SkyringError} no_quorum */
  async run(kind: string, request: BulkRequest, waitMs: number): Promise<BulkState> {
    const { run, record } = await this.#record(kind, request);
    [run.isResumed, run.isDetached] = [false, false];
    this.#begin(run, record);
    this.#recording.delete(run.id);
    const state = this.wait(run.id, { waitMs, caller: request.caller });
    if (await untilAborted(state, request.signal) === undefined) {
      run.cancel();
      await undefinedIf("not_found", this.#ports.jobs.cancel(run.id));
    }
    return await state;
  }

  /** The job that an identical request of the same user has started, if any. */
  async find(key: string, caller: Caller): Promise<string | undefined> {
    const records = await this.#ports.records.all({ fresh: true });
    return records.find(({ id, value }) =>
      value.key === key && value.user === caller.id && !this.#unremoved.has(id)
    )?.id;
  }

  /**
   * Waits until a job has ended, or for `waitMs`. It takes the job over if its node is down.
   * @throws {SkyringError} conflict if it was cancelled or its result is gone; no_quorum
   */
  async wait(
    id: string,
    { waitMs, caller }: { readonly waitMs: number; readonly caller: Caller },
  ): Promise<BulkState> {
    for (const endsAt = performance.now() + waitMs;;) {
      const pauseMs = Math.max(0, Math.min(pollMs, endsAt - performance.now()));
      const local = this.#running.get(id);
      const state = local?.run.params["caller"] && local.run.initialCaller.id === caller.id
        ? await this.#watch(local, { pauseMs, isLast: pauseMs < pollMs })
        : await this.#poll(id, { pauseMs, caller });
      if (state.isEnded || pauseMs < pollMs) return state;
    }
  }

  /**
   * Cancels a job. Its record changes first, since otherwise another node could take it over.
   * `cancelAtNode` then tells the node that runs it.
   * @returns undefined if the pool has no such job @throws {SkyringError} no_quorum
   */
  async cancel(
    id: string,
    cancelAtNode: () => Promise<JobSnapshot> = () => this.#ports.jobs.cancel(id),
  ): Promise<JobSnapshot | undefined> {
    const { records, jobs, now } = this.#ports;
    const record = (await records.all()).find((one) => one.id === id)?.value;
    if (record === undefined || record.ended !== undefined) return undefined;
    await records.keepUndo(id, record);
    if (this.#isOrphan(id, record)) await records.remove(id, record);
    else {
      const { code, message: detail } = cancelledError(record.note);
      const ended = { at: now(), error: { code, detail } };
      // A full pool may refuse the longer record. The job's node then removes it.
      const isEnded = await undefinedIf(isOutOfSpace, records.end(id, ended));
      if (!isEnded) return undefined;
      const local = this.#running.get(id);
      if (local !== undefined) local.run.isDetached = true;
      // If the node does not answer or has not listed the job, it stops at its next page.
      const job = await cancelAtNode().catch(() => undefined);
      if (job !== undefined && jobEnded(job)) return job;
      // Wait for writes in flight, or they could land after "Cancel and undo" has reverted the job.
      local?.run.leave();
      if (local !== undefined) await within(local.ended, stallMsMax);
    }
    const { kind, what, note, progress: blocks } = record;
    return await jobs.addCancelled(kind, { id, what, note, blocks });
  }

  /** Returns the stored data for undoing one of the caller's jobs, even a finished one. */
  undoOf(id: string, caller: Caller): Promise<string | undefined> {
    return this.#ports.records.undoOf(id, caller);
  }

  /**
   * Takes over the jobs that nobody has run for a while, and removes the records of ended ones.
   * @returns how many jobs it took over
   */
  async sweep({ isOnDuty }: { readonly isOnDuty: boolean }): Promise<number> {
    const { records, node, now } = this.#ports;
    for (const id of [...this.#unremoved]) await this.#forget(id);
    const [known, orphans] = [this.#orphanedSince, new Map<string, number>()];
    const all = await records.all();
    this.#orphanedSince = orphans;
    let taken = 0;
    for (const { id, value: record } of all) {
      if (record.ended !== undefined) {
        const age = { since: record.ended.at, ms: resultKeptMs };
        const isMisdated = age.since - now() > resultKeptMs;
        const isOld = hasElapsed(this.#ports.own.clock.trusted(), age);
        if (isOld || isMisdated) await records.remove(id, record);
      } else if (this.#isOrphan(id, record)) {
        const since = known.get(id) ?? now();
        orphans.set(id, since);
        // The others wait longer, and act only if the member on duty does not.
        const waitMs = record.node === node ? 0 : takeOverAfterMs * (isOnDuty ? 1 : 2);
        if (now() - since >= waitMs && await this.#takeOver(id, record)) taken++;
      }
    }
    return taken;
  }

  /** Interrupts all runs. Their records stay, so that they resume. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const running = [...this.#running.values()];
    for (const { run } of running) run.interrupt();
    await Promise.all(running.map(({ ended }) => ended));
  }

  async #assertWithinLimit(kind: string, caller: Caller): Promise<void> {
    const running = (await this.#ports.records.all()).filter(({ value }) =>
      value.kind === kind && value.user === caller.id && value.ended === undefined
    );
    if (running.length <= runningPerUserMax) return;
    const text = `Cannot start ${kind}: you can run ${runningPerUserMax} such jobs at a time. ` +
      "Try again when one has finished";
    throw new SkyringError("busy", text, { data: { limit: runningPerUserMax }, retriable: true });
  }

  #isOrphan(id: string, record: JobRecord): boolean {
    const { node, isUp } = this.#ports;
    if (record.ended !== undefined) return false;
    if ([this.#running, this.#recording, this.#unremoved].some((ids) => ids.has(id))) return false;
    return record.node === node || !isUp(record.node);
  }

  async #record(
    kind: string,
    { what, key, undo, caller, ...request }: BulkRequest,
  ): Promise<{ readonly run: BulkRun; readonly record: JobRecord }> {
    const { records, node, now } = this.#ports;
    const run = new BulkRun(jobIdFor(caller), this.#ports);
    run.params = { ...request.params, caller: JSON.stringify(caller) };
    const { id: user, keyId } = caller;
    const record = {
      kind,
      what,
      key,
      undo,
      node,
      startedAt: now(),
      user,
      keyId,
      params: run.params,
    };
    this.#recording.add(run.id);
    try {
      await records.create(run.id, record);
    } catch (error) {
      // Otherwise sweep() would start a job that its caller saw refused.
      await this.#forget(run.id);
      // A full pool must still restore and delete.
      run.isRecorded = false;
      if (isOutOfSpace(error)) return { run, record };
      this.#recording.delete(run.id);
      throw error;
    }
    return { run, record };
  }

  #list({ id, isRecorded, params }: BulkRun, { kind, what }: Pick<JobRecord, "kind" | "what">) {
    return this.#ports.jobs.start(kind, { id, what, params: isRecorded ? { isRecorded } : params });
  }

  async #takeOver(id: string, { node: previous, kind }: JobRecord): Promise<boolean> {
    if (!this.#kinds.has(kind) || this.#isStopping || this.#recording.has(id)) return false;
    const { records, node } = this.#ports;
    this.#recording.add(id);
    try {
      const record = await records.update(id, { node: previous, change: { node } });
      if (record === undefined || record.ended !== undefined) return false;
      this.#begin(new BulkRun(id, this.#ports), record);
      return true;
    } finally {
      this.#recording.delete(id);
    }
  }

  /** Runs a job, and lists it once it turns out to be long. A resumed one is listed at once. */
  #begin(run: BulkRun, record: JobRecord): void {
    const ended = this.#drive(run, record.kind);
    const list = async (): Promise<void> => {
      for (let isDue = run.isResumed;; isDue = false) {
        if (!isDue && await within(ended, listedAfterMs) !== undefined) return;
        run.isDetached = true;
        // The job keeps running even if the list or the disk is full.
        if (await this.#list(run, record).catch(() => undefined) !== undefined) break;
      }
      await this.#ports.records.keepUndo(run.id, record);
    };
    this.#track({ run, ended }, Promise.resolve().then(list));
  }

  #track(running: Running, listing?: Promise<void>): Running {
    const { id } = running.run;
    this.#running.set(id, running);
    if (this.#isStopping) running.run.interrupt();
    void Promise.all([running.ended, listing]).then(() => this.#running.delete(id));
    return running;
  }

  /** Follows the run behind an entry of the list. After a restart, the entry starts that run. */
  async #runListed(kind: string, job: JobRun): Promise<void | "left"> {
    let running = this.#running.get(job.id);
    if (running === undefined) {
      const run = new BulkRun(job.id, this.#ports);
      if (job.params["isRecorded"] !== true) {
        [run.isRecorded, run.params, run.mark] = [false, job.params as BulkParams, job.mark];
      }
      running = this.#track({ run, ended: Promise.resolve().then(() => this.#drive(run, kind)) });
    }
    running.run.attach(job);
    const { error } = await running.ended;
    if (error instanceof JobLeft) return "left";
    const note = error !== undefined && job.isCancelled() && running.run.cancellationNote();
    if (note) job.report({ note });
    if (error !== undefined) throw error;
  }

  async #drive(run: BulkRun, kind: string): Promise<End> {
    let error: unknown;
    try {
      if (run.isResumed && run.isRecorded) await run.retry(() => this.#load(run));
      await this.#kinds.get(kind)?.(run);
    } catch (thrown) {
      error = run.signal.aborted ? run.signal.reason : thrown;
      if (error instanceof JobLeft || run.isInterrupted) return { error };
      // Some changes may have completed since the signal was aborted.
      if (run.signal.aborted) error = cancelledError(run.cancellationNote());
    }
    return { error, isKept: run.isRecorded && await this.#end(run, error) };
  }

  async #load(run: BulkRun): Promise<void> {
    const { records, node } = this.#ports;
    const record = await records.get(run.id);
    if (record?.node !== node || record.ended !== undefined) throw new JobLeft();
    const params = await records.paramsOf(run.id, record);
    if (params === undefined) {
      throw new SkyringError("conflict", "The job was interrupted before it began. Run it again");
    }
    [run.params, run.mark] = [params, record.mark ?? ""];
  }

  /** Leaves the result for a client that polls. Otherwise it removes the record. */
  async #end({ id, mark }: BulkRun, error: unknown): Promise<boolean> {
    const { records, node, now } = this.#ports;
    if (await records.removeIfUnneeded(id, node).catch(() => false)) return false;
    const code = error instanceof SkyringError ? error.code : "internal";
    const failure = error === undefined ? {} : { error: { code, detail: messageOf(error) } };
    const change = { mark, ended: { at: now(), ...failure } };
    const record = await records.update(id, { node, change }).catch(() => undefined);
    if (record?.isPolled) return true;
    await this.#forget(id, record);
    return false;
  }

  /** Removes the record of a job of this node. If the pool refuses, sweep() tries again. */
  async #forget(id: string, known?: JobRecord): Promise<void> {
    const { records, node } = this.#ports;
    this.#unremoved.add(id);
    try {
      const record = known ?? await records.get(id);
      if (record?.node === node) await records.remove(id, record);
      this.#unremoved.delete(id);
    } catch {
      // The job's own result matters more than this error, and sweep() will meet it again.
    }
  }

  /** Waits a moment for a run of this node. */
  async #watch(
    { run, ended }: Running,
    { pauseMs, isLast }: { readonly pauseMs: number; readonly isLast: boolean },
  ): Promise<BulkState> {
    const { id } = run;
    let end = await within(ended, pauseMs);
    if (end === undefined && run.stall !== undefined && run.stall.ms > stallMsMax) {
      const { code, message, data } = run.stall.error;
      const text = `${message}. Job ${id} will continue when the pool is ready`;
      throw new SkyringError(code, text, { data, retriable: true });
    }
    if (end === undefined && isLast) {
      // No other request could find a job that has no record, or whose record is being removed.
      const change = { isPolled: true };
      const record = run.isRecorded ? await this.#ports.records.update(id, { change }) : undefined;
      if (record === undefined || record.ended !== undefined) end = await ended;
    }
    const state = { id, params: run.params, mark: run.mark };
    if (end === undefined) return { ...state, isEnded: false };
    if (end.error instanceof JobLeft) return await this.#poll(id, { pauseMs: 0 });
    if (end.isKept) await this.#forget(id);
    return { ...state, isEnded: true, error: end.error };
  }

  /** Reads the record of a job that does not run here, and waits a moment if it has not ended. */
  async #poll(
    id: string,
    { pauseMs, caller }: { readonly pauseMs: number; readonly caller?: Caller },
  ): Promise<BulkState> {
    const { records, clock } = this.#ports;
    let record = await records.get(id);
    if (caller !== undefined && record?.user !== caller.id) record = undefined;
    if (record !== undefined && !record.isPolled) {
      record = await records.update(id, { change: { isPolled: true } });
    }
    if (record === undefined) {
      const text = `Cannot find job ${id}: it was cancelled, or finished some time ago`;
      throw new SkyringError("conflict", text, { data: { id } });
    }
    const { mark = "", ended } = record;
    if (ended === undefined) {
      const isTaken = this.#isOrphan(id, record) && await this.#takeOver(id, record);
      if (!isTaken) await clock.sleep(pauseMs);
      return { id, params: record.params ?? {}, mark, isEnded: false };
    }
    const params = await records.paramsOf(id, record) ?? {};
    await undefinedIf(isRefusal, records.remove(id, record));
    const error = ended.error &&
      new SkyringError(ended.error.code as ErrorCode, ended.error.detail);
    return { id, params, mark, isEnded: true, error };
  }
}
