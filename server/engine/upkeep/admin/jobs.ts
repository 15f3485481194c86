// Runs the long jobs of this node. Each job has a row in the database, a runner that does the work,
// and progress that everyone can see. After a restart, unfinished jobs continue from their last
// mark. So a runner must allow that a step runs twice.
//
// Invariants: a job is in the database before it begins, and its end is there before anyone is
// told. The number of ended jobs is limited. stop() leaves a job unfinished; cancel() ends it.

import * as v from "valibot";
import { messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { jobsKeptMax, jobsRunningMax } from "../../../../shared/base/limits.ts";
import {
  jobEnded,
  type JobReport,
  type JobSnapshot,
  type JobState,
  newSnapshot,
  type Progress,
} from "../../../../shared/upkeep/admin/job.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import type { Database, Migrations } from "../../../platform/disk/database.ts";
import type { Checkpoints } from "../replication/checkpoints.ts";
import { JobCheckpoints } from "./job_checkpoints.ts";

/** The jobs' table, for openDatabase(). */
export const jobMigrations: Migrations = {
  name: "jobs",
  steps: [
    "CREATE TABLE job (id TEXT PRIMARY KEY, started INTEGER NOT NULL, snapshot TEXT NOT NULL, " +
    "params TEXT NOT NULL, mark TEXT NOT NULL) WITHOUT ROWID",
  ],
};

/** The parameters to run a job again: plain JSON with strings, numbers and booleans. */
export type JobParams = Readonly<Record<string, string | number | boolean>>;

/** What a runner gets. */
export interface JobRun {
  readonly id: string;
  readonly params: JobParams;
  /** Aborts when the job is cancelled or the node stops. */
  readonly signal: AbortSignal;
  /** The last mark, "" at first. After a restart the runner continues from here. */
  readonly mark: string;
  /** Positions within the steps between two marks. */
  readonly checkpoints: Checkpoints;
  /** Tells a cancellation from a shutdown, which both abort the signal. */
  isCancelled(): boolean;
  report(report: JobReport): void;
  /** Saves the mark durably. With `final`, the job can no longer be cancelled. */
  setMark(mark: string, options: { readonly final: boolean }): Promise<void>;
}

/**
 * Does a job of one kind. Resolves when it is done, rejects when it has failed. "left" means that
 * another node has taken the job over or cancelled it, so this node forgets it and reports nothing.
 */
export type JobRunner = (run: JobRun) => Promise<void | "left">;

export interface JobsOptions {
  readonly database: Database;
  /** This node's id and name. */
  readonly node: string;
  readonly name: string;
  readonly now: () => number;
  /** Called for every change worth showing. Must not throw. */
  readonly onChange: (job: JobSnapshot) => void;
  readonly onFailed: (job: JobSnapshot, error: unknown) => void;
}

interface Job {
  snapshot: JobSnapshot;
  params: JobParams;
  mark: string;
  /** Set while the job runs. */
  checkpoints?: JobCheckpoints | undefined;
  readonly abort: AbortController;
  cancelled: boolean;
  ended: Promise<void>;
  shownAt: number;
  /** An earlier time and progress in the current pass, to estimate the time left. */
  base: { readonly at: number; readonly done: number } | undefined;
  /** Replaces `base` when that becomes too old. */
  nextBase?: Job["base"];
  lastDone: number;
}

/** The shortest time between two progress reports. Changes of state are reported at once. */
const showMs = 500;
/** The time left follows from the speed in at least this much recent time. */
const paceMs = 300_000;
const paramsShape = v.record(v.string(), v.union([v.string(), v.number(), v.boolean()]));

/** A random id for a job. */
export function newJobId(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(8)));
}

/** The jobs of one node. Call register() and resume() first, then start() for new jobs. */
export class Jobs {
  readonly #options: JobsOptions;
  readonly #runners = new Map<string, JobRunner>();
  readonly #ownLimits = new Map<string, number>();
  readonly #optionalRows = new Set<string>();
  readonly #jobs = new Map<string, Job>();
  #stopping = false;

  /** Loads all rows. No job runs before resume(). @throws {SkyringError} corrupt */
  constructor(options: JobsOptions) {
    this.#options = options;
    const rows = options.database.read<{ snapshot: string; params: string; mark: string }>(
      "SELECT snapshot, params, mark FROM job ORDER BY started",
    );
    for (const { snapshot, params, mark } of rows) {
      const job = jobOf(JSON.parse(snapshot) as JobSnapshot, {
        params: v.parse(paramsShape, JSON.parse(params)),
        mark,
      });
      this.#jobs.set(job.snapshot.id, job);
    }
  }

  /**
   * Sets the runner for one kind of job. With its own limit, a kind takes no place of others. One
   * that `mayBeLost` in a restart also runs while the disk has no room for its row.
   */
  register(
    kind: string,
    runner: JobRunner,
    { runningMax, mayBeLost }: { readonly runningMax?: number; readonly mayBeLost?: boolean } = {},
  ): void {
    if (mayBeLost) this.#optionalRows.add(kind);
    if (runningMax !== undefined) this.#ownLimits.set(kind, runningMax);
    this.#runners.set(kind, runner);
  }

  /** Continues jobs that an earlier process left unfinished. */
  resume(): void {
    for (const job of this.#jobs.values()) if (!jobEnded(job.snapshot)) this.#run(job);
  }

  /** Starts a job. It is durable when this resolves. @throws {SkyringError} busy, stopped */
  async start(
    kind: string,
    { id = newJobId(), what, params = {} }: {
      readonly id?: string;
      readonly what: string;
      readonly params?: JobParams;
    },
  ): Promise<JobSnapshot> {
    if (this.#stopping) {
      throw new SkyringError("stopped", `Cannot start ${kind}: the node is stopping`);
    }
    const ownLimit = this.#ownLimits.get(kind);
    const limit = ownLimit ?? jobsRunningMax;
    const running =
      this.unfinished().filter(({ snapshot }) =>
        ownLimit === undefined ? !this.#ownLimits.has(snapshot.kind) : snapshot.kind === kind
      ).length;
    if (running >= limit) {
      throw new SkyringError("busy", `Cannot start ${kind}: ${running} jobs are running`, {
        data: { limit },
        retriable: true,
      });
    }
    const job = jobOf(this.#firstSnapshot(kind, { id, what }), { params, mark: "" });
    this.#jobs.set(job.snapshot.id, job);
    try {
      await this.#save(job);
    } catch (error) {
      this.#jobs.delete(job.snapshot.id);
      throw error;
    }
    this.#options.onChange(job.snapshot);
    this.#run(job);
    await this.#forgetOld();
    return job.snapshot;
  }

  /** Lists a job as cancelled whose own node cannot report that. */
  async addCancelled(
    kind: string,
    { note = "cancelled", blocks, ...title }: Pick<JobSnapshot, "id" | "what"> & {
      readonly note?: string | undefined;
      readonly blocks?: JobSnapshot["blocks"] | undefined;
    },
  ): Promise<JobSnapshot> {
    const snapshot = { ...this.#firstSnapshot(kind, title), note, ...blocks && { blocks } };
    const job = jobOf(snapshot, { params: {}, mark: "" });
    await this.#end(job, { state: "cancelled", error: null });
    this.#jobs.set(title.id, job);
    return job.snapshot;
  }

  /** All jobs, in the order of their start. */
  list(): JobSnapshot[] {
    return [...this.#jobs.values()].map(({ snapshot }) => snapshot);
  }

  get(id: string): JobSnapshot | undefined {
    return this.#jobs.get(id)?.snapshot;
  }

  /** Unfinished jobs of one kind, or of any kind, with their marks. */
  unfinished(kind?: string): Readonly<Pick<Job, "snapshot" | "mark" | "params">>[] {
    return [...this.#jobs.values()].filter(({ snapshot }) =>
      !jobEnded(snapshot) && (kind === undefined || snapshot.kind === kind)
    );
  }

  /**
   * Cancels a job, and resolves when its runner has ended.
   * @throws {SkyringError} not_found, conflict
   */
  async cancel(id: string): Promise<JobSnapshot> {
    const job = this.#jobs.get(id);
    if (job === undefined) throw new SkyringError("not_found", "Cannot find that job");
    const { what, state, cancellable } = job.snapshot;
    if (jobEnded(job.snapshot) || !cancellable) {
      const why = cancellable || jobEnded(job.snapshot) ? `it is ${state}` : "it is too far along";
      throw new SkyringError("conflict", `Cannot cancel "${what}": ${why}`, { data: { id } });
    }
    job.cancelled = true;
    job.abort.abort();
    await job.ended;
    return job.snapshot;
  }

  /** Stops all runs and leaves the jobs unfinished. Resolves when the runners have returned. */
  async stop(): Promise<void> {
    this.#stopping = true;
    for (const job of this.#jobs.values()) job.abort.abort();
    await Promise.all([...this.#jobs.values()].map(({ ended }) => ended));
  }

  #firstSnapshot(kind: string, { id, what }: Pick<JobSnapshot, "id" | "what">): JobSnapshot {
    const { node, name, now } = this.#options;
    return newSnapshot({ id, kind, what, node, name, startedAt: now() });
  }

  #run(job: Job): void {
    const runner = this.#runners.get(job.snapshot.kind);
    job.ended = this.#carry(job, runner).catch((error) => {
      this.#options.onFailed(job.snapshot, error);
    });
  }

  async #carry(job: Job, runner: JobRunner | undefined): Promise<void> {
    const { checkpoints: saved, ...params } = job.params;
    const write = (): Promise<void> => undefinedIf("metadata_full", this.#save(job));
    const checkpoints = new JobCheckpoints(saved, { now: this.#options.now, write });
    job.params = params;
    job.checkpoints = checkpoints;
    try {
      if (runner === undefined) {
        throw new SkyringError(
          "conflict",
          "Cannot resume the job: this release of Skyring does not support it",
        );
      }
      const result = await runner({
        id: job.snapshot.id,
        params,
        checkpoints,
        signal: job.abort.signal,
        mark: job.mark,
        isCancelled: () => job.cancelled,
        report: (report) => this.#report(job, report),
        setMark: (mark, { final }) => this.#setMark(job, { mark, final }),
      });
      if (result === "left") return await this.#forget(job.snapshot.id);
      await this.#end(job, { state: "done", error: null });
    } catch (error) {
      if (job.cancelled) return await this.#end(job, { state: "cancelled", error: null });
      if (this.#stopping) return await checkpoints.flush();
      this.#options.onFailed(job.snapshot, error);
      const code = error instanceof SkyringError ? error.code : "internal";
      const detail = messageOf(error).slice(0, 1_024);
      await this.#end(job, { state: "failed", error: { code, detail } });
    }
  }

  #report(job: Job, { work, ...report }: JobReport): void {
    const before = job.snapshot;
    const progress = work ?? report.bytes ?? before.bytes;
    const now = this.#options.now();
    // Each pass over the blocks counts from zero, and has its own speed. Waiting has none.
    if (progress.done < job.lastDone || before.state === "waiting") job.base = undefined;
    // Work that a resumed job skips at its start must not count as speed for days.
    const sample = { at: now, done: progress.done };
    if (job.base === undefined || job.nextBase === undefined) job.base = job.nextBase = sample;
    else if (now - job.nextBase.at >= paceMs) {
      job.base = job.nextBase;
      job.nextBase = sample;
    }
    job.lastDone = progress.done;
    job.snapshot = {
      ...before,
      ...report,
      blocks: withinTotal(report.blocks ?? before.blocks),
      bytes: withinTotal(report.bytes ?? before.bytes),
      note: (report.note ?? before.note).slice(0, 512),
      updatedAt: now,
      timeLeftMs: timeLeft(progress, job.base, now),
    };
    const changed = before.state !== job.snapshot.state;
    if (!changed && now - job.shownAt < showMs) return;
    job.shownAt = now;
    this.#options.onChange(job.snapshot);
  }

  async #setMark(
    job: Job,
    { mark, final }: { readonly mark: string; readonly final: boolean },
  ): Promise<void> {
    job.abort.signal.throwIfAborted();
    const before = { mark: job.mark, snapshot: job.snapshot };
    job.mark = mark;
    job.snapshot = { ...job.snapshot, cancellable: job.snapshot.cancellable && !final };
    try {
      await this.#save(job);
    } catch (error) {
      Object.assign(job, before);
      throw error;
    }
  }

  async #end(
    job: Job,
    end: { readonly state: JobState; readonly error: JobSnapshot["error"] },
  ): Promise<void> {
    const at = this.#options.now();
    const { blocks, bytes, note } = job.snapshot;
    const done = end.state === "done";
    const snapshot: JobSnapshot = {
      ...job.snapshot,
      ...end,
      ...(done ? { blocks: whole(blocks), bytes: whole(bytes), timeLeftMs: 0 } : {}),
      note: end.error?.detail.slice(0, 512) ?? note,
      cancellable: false,
      updatedAt: at,
      endedAt: at,
    };
    job.checkpoints = undefined;
    await this.#save({ ...job, snapshot });
    job.snapshot = snapshot;
    this.#options.onChange(snapshot);
  }

  async #save(
    { snapshot, params, mark, checkpoints }: Job,
  ): Promise<void> {
    const sql = "INSERT OR REPLACE INTO job (id, started, snapshot, params, mark) " +
      "VALUES (?, ?, ?, ?, ?)";
    const written = this.#options.database.write([{
      sql,
      params: [
        snapshot.id,
        snapshot.startedAt,
        JSON.stringify(snapshot),
        JSON.stringify({ ...params, checkpoints: checkpoints?.serialize() }),
        mark,
      ],
    }]);
    await (this.#optionalRows.has(snapshot.kind) ? undefinedIf("metadata_full", written) : written);
  }

  async #forgetOld(): Promise<void> {
    const ended = [...this.#jobs.values()].filter(({ snapshot }) => jobEnded(snapshot));
    const old = ended.slice(0, Math.max(0, ended.length - jobsKeptMax));
    for (const { snapshot } of old) await this.#forget(snapshot.id);
  }

  async #forget(id: string): Promise<void> {
    this.#jobs.delete(id);
    const drop = { sql: "DELETE FROM job WHERE id = ?", params: [id] };
    await undefinedIf("metadata_full", this.#options.database.write([drop]));
  }
}

function jobOf(
  snapshot: JobSnapshot,
  { params, mark }: { readonly params: JobParams; readonly mark: string },
): Job {
  return {
    snapshot,
    params,
    mark,
    cancelled: false,
    shownAt: 0,
    base: undefined,
    lastDone: 0,
    abort: new AbortController(),
    ended: Promise.resolve(),
  };
}

function whole({ done, total }: { readonly done: number; readonly total: number }) {
  const most = Math.max(done, total);
  return { done: most, total: most };
}

/** Estimates the time left from the mean rate since `base`; null before there is a rate. */
function timeLeft(
  { done, total }: Progress,
  base: NonNullable<Job["base"]>,
  now: number,
): number | null {
  const moved = done - base.done;
  const left = total - done;
  // When all bytes have moved, other steps may follow, and they have no rate.
  if (left <= 0 || moved <= 0 || now <= base.at) return null;
  return Math.round(left / moved * (now - base.at));
}

/** Raises a total that the job has passed, because data was added meanwhile. Zero means unknown. */
function withinTotal({ done, total }: Progress): Progress {
  return { done, total: total === 0 ? 0 : Math.max(done, total) };
}
