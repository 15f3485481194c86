// Jobs that change many files. They belong to the pool and not to one node: a record holds the
// job's parameters, the user who started it, and the node that runs it. Another node can therefore
// take a job over, under the same id, by changing that record.
//
// Invariants: the record exists before the first change, and is removed after the last. Before each
// page a job reads the record through a quorum, and stops unless the record names its node and its
// user still exists. So a node that returns never resumes a job that was finished or cancelled.

import * as v from "valibot";
import { jobEnded, type JobSnapshot } from "../../../shared/admin/job.ts";
import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { jobFolder } from "../../../shared/names/own_names.ts";
import { type Caller, type Maker, makerOf, tokenHolder } from "../../../shared/people/rights.ts";
import type { Clock } from "../../platform/work/clock.ts";
import { type JobRun, type Jobs, newJobId } from "../admin/jobs.ts";
import type { OwnKind, OwnRecords } from "../own/own_records.ts";
import { retryUntilReady } from "./runner.ts";

/** What bulk jobs need of their node. */
export interface BulkPorts {
  /** This node's id. */
  readonly node: string;
  readonly jobs: Pick<Jobs, "register" | "start" | "get" | "addCancelled">;
  readonly own: OwnRecords;
  readonly accounts: { callerOf(maker: Maker): Promise<Caller | undefined> };
  /** Whether a node answers. */
  readonly isUp: (node: string) => boolean;
  readonly clock: Pick<Clock, "sleep">;
  readonly now: () => number;
}

/** A running job, as the code of its kind sees it. */
export interface BulkRun extends JobRun {
  /**
   * Call it before each page. @returns whoever started the job, with their current permissions
   * @throws if the job has left this node; {SkyringError} forbidden if its user or key is gone
   */
  activeCaller(): Promise<Caller>;
}

/** A job to start. */
export interface BulkRequest {
  /** Its title in lists of jobs. */
  readonly what: string;
  readonly params: Readonly<Record<string, string>>;
  readonly caller: Caller;
}

const makerShape = v.object({ id: v.string(), name: v.string(), key: v.optional(v.string()) });
const recordShape = v.object({
  kind: v.string(),
  what: v.string(),
  params: v.record(v.string(), v.string()),
  node: v.string(),
  maker: v.optional(makerShape),
});
type JobRecord = v.InferOutput<typeof recordShape>;

const jobRecords: OwnKind<JobRecord> = { folder: jobFolder, shape: recordShape };

/** Long enough for a restart, after which a node resumes from its own checkpoint. */
export const takeOverAfterMs = 30_000;
/** Jobs of one kind on one node. */
const runningMax = 4;

/** Thrown into a job whose record is gone or names another node. */
class JobLeft extends Error {}

/** The bulk jobs of one node. Register all kinds before Jobs.resume(). */
export class BulkJobs {
  readonly #ports: BulkPorts;
  readonly #kinds = new Set<string>();
  /** When this node first saw that nobody runs a job, by job id. */
  #orphanedSince = new Map<string, number>();

  constructor(ports: BulkPorts) {
    this.#ports = ports;
  }

  /** Sets the work of one kind. It must be safe to run again from its start. */
  register(kind: string, work: (run: BulkRun) => Promise<void>): void {
    this.#kinds.add(kind);
    this.#ports.jobs.register(kind, (run) => this.#run(run, work), { runningMax });
  }

  /** Records a job in the pool, and starts it here. @throws {SkyringError} busy, no_quorum */
  async start(kind: string, { what, params, caller }: BulkRequest): Promise<JobSnapshot> {
    const { own, node } = this.#ports;
    const id = newJobId();
    const record: JobRecord = { kind, what, params, node, maker: makerOf(caller) };
    try {
      await own.change(jobRecords, { id, edit: () => record });
      return await this.#startHere(id, record);
    } catch (error) {
      // Otherwise a job that its caller saw refused would be started later by sweep().
      await this.#forget(id);
      if (!hasCode(error, "full", "metadata_full")) throw error;
      // A full pool must still restore and delete. Such a job runs only on this node.
      const maker = record.maker && { maker: JSON.stringify(record.maker) };
      return await this.#ports.jobs.start(kind, { id, what, params: { ...params, ...maker } });
    }
  }

  /**
   * Cancels a job whose node is down.
   * @returns undefined if this is no such job @throws {SkyringError} no_quorum
   */
  async cancelOrphan(id: string): Promise<JobSnapshot | undefined> {
    const { own, jobs, node, isUp } = this.#ports;
    const record = (await own.peek(jobRecords, id))?.value;
    if (record === undefined) return undefined;
    if (record.node === node ? jobs.get(id) !== undefined : isUp(record.node)) return undefined;
    await own.remove(jobRecords, id);
    return await jobs.addCancelled(record.kind, { id, what: record.what });
  }

  /**
   * Takes over the jobs that nobody has run for a while, and removes the records that jobs of this
   * node could not remove at their end. @returns how many jobs it took over
   */
  async sweep({ isOnDuty }: { readonly isOnDuty: boolean }): Promise<number> {
    const { own, jobs, node, isUp, now } = this.#ports;
    const [known, orphans] = [this.#orphanedSince, new Map<string, number>()];
    const records = await Array.fromAsync(own.all(jobRecords));
    this.#orphanedSince = orphans;
    let taken = 0;
    for (const { id, value: record } of records) {
      const local = jobs.get(id);
      if (local !== undefined) {
        if (record.node === node && jobEnded(local)) await this.#forget(id);
      } else if (record.node === node || !isUp(record.node)) {
        const since = known.get(id) ?? now();
        orphans.set(id, since);
        // The others wait longer, and act only if the member on duty is of an earlier release.
        const waitMs = takeOverAfterMs * (isOnDuty || record.node === node ? 1 : 2);
        const isDue = this.#kinds.has(record.kind) && now() - since >= waitMs;
        if (isDue && await undefinedIf("busy", this.#takeOver(id, record))) taken++;
      }
    }
    return taken;
  }

  async #takeOver(id: string, record: JobRecord): Promise<boolean> {
    const { own, node } = this.#ports;
    let isTaken = false;
    const edit = (current: JobRecord): JobRecord => {
      isTaken = current.node === record.node;
      return isTaken ? { ...current, node } : current;
    };
    if (!await own.changeIfThere(jobRecords, { id, edit }) || !isTaken) return false;
    await this.#startHere(id, record);
    return true;
  }

  #startHere(id: string, { kind, what, params }: JobRecord): Promise<JobSnapshot> {
    return this.#ports.jobs.start(kind, { id, what, params: { ...params, isRecorded: true } });
  }

  async #run(run: JobRun, work: (run: BulkRun) => Promise<void>): Promise<void | "left"> {
    const { signal } = run;
    const retry = { clock: this.#ports.clock, signal };
    const activeCaller = () => retryUntilReady(() => this.#activeCaller(run), retry);
    try {
      await activeCaller();
      await work({ ...run, activeCaller });
    } catch (error) {
      if (error instanceof JobLeft) return "left";
      // A node that shuts down leaves the record, so that the job resumes.
      if (!signal.aborted || run.isCancelled()) await this.#forget(run.id);
      throw error;
    }
    await this.#forget(run.id);
  }

  async #makerOf({ id, params }: JobRun): Promise<Maker | undefined> {
    // A job has no record if the pool was full, or if release 0.5.0 started it.
    if (params["isRecorded"] !== true) {
      const { maker } = params;
      return typeof maker === "string" ? v.parse(makerShape, JSON.parse(maker)) : undefined;
    }
    const record = (await this.#ports.own.get(jobRecords, id))?.value;
    if (record?.node !== this.#ports.node) throw new JobLeft();
    return record.maker;
  }

  async #activeCaller(run: JobRun): Promise<Caller> {
    const maker = await this.#makerOf(run);
    const caller = maker === undefined ? tokenHolder : await this.#ports.accounts.callerOf(maker);
    if (caller !== undefined) return caller;
    const text = `Cannot continue the job: user ${maker?.name} or their key has been removed`;
    throw new SkyringError("forbidden", text);
  }

  /** Removes the record of a job of this node. If the pool refuses, sweep() tries again. */
  async #forget(id: string): Promise<void> {
    const { own, node } = this.#ports;
    try {
      if ((await own.get(jobRecords, id))?.value.node === node) await own.remove(jobRecords, id);
    } catch (error) {
      if (!isRefusal(error)) throw error;
    }
  }
}
