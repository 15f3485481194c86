// The records of bulk jobs in the pool. A record holds a job's parameters, its checkpoint, and the
// node that runs it, so that any other node can show, finish or cancel the job.

import * as v from "valibot";
import { isStartedBy, type PoolJob } from "../../../../shared/upkeep/admin/pool_job.ts";
import { joined, utf8Of } from "../../../../shared/base/bytes.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { undoKeptMs } from "../../../../shared/files/move_leftovers.ts";
import { jobFolder, ownFolders } from "../../../../shared/names/own_names.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { openIfThere } from "../../files/pool_reads.ts";
import {
  type FollowedCatalog,
  type OwnRecord,
  RecordIndex,
  sortedById,
} from "../../files/own/record_index.ts";
import type { OwnKind, OwnRecords } from "../../files/own/own_records.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";

const recordShape = v.object({
  kind: v.string(),
  what: v.string(),
  /** Absent if they are too large for the record. They are then stored in a file. */
  params: v.optional(v.record(v.string(), v.string())),
  node: v.string(),
  /** A logical timestamp. Until the job ends, every node dates its file changes after it. */
  startedAt: v.optional(v.number(), 0),
  /** The id of the user who started it, and of the key that they used. */
  user: v.optional(v.string()),
  keyId: v.optional(v.string()),
  /** Identical requests have the same key, by which a repeated one finds its job. */
  key: v.optional(v.string()),
  /** The UndoOffer that reverses the job, as JSON. */
  undo: v.optional(v.string()),
  mark: v.optional(v.string()),
  progress: v.optional(v.object({ done: v.number(), total: v.number() })),
  /** What the job has left behind, for a cancellation that its node does not see. */
  note: v.optional(v.string()),
  /** A client will ask for the result, so the record outlives the job for a while. */
  isPolled: v.optional(v.boolean()),
  ended: v.optional(v.object({
    at: v.number(),
    error: v.optional(v.object({ code: v.string(), detail: v.string() })),
  })),
});

/** A job as the pool stores it. */
export type JobRecord = v.InferOutput<typeof recordShape>;
/** The parameters of a job. */
export type BulkParams = Readonly<Record<string, string>>;

/** The running jobs. No node resumes an unreadable one. */
export const jobRecords: OwnKind<JobRecord> = {
  folder: `${jobFolder}running/`,
  shape: recordShape,
};
/** The information needed to undo a finished job, by job ID. */
export const undoRecords = {
  folder: `${ownFolders.secret}job-undo/`,
  shape: v.pick(recordShape, ["user", "keyId", "startedAt", "undo"]),
} as const;
const paramsFolder = `${jobFolder}params/`;
/** A record has 64 KiB. The rest is for the checkpoint. */
const inlineBytesMax = 16 * 1024;

/** Deletes some records of jobs that are too old to undo. @returns how many */
export function removeOldUndoRecords(own: OwnRecords, now: StrictTime): Promise<number> {
  return own.removeSome(undoRecords, ({ startedAt }) => now - startedAt > undoKeptMs);
}

/** Returns the unfinished jobs of all nodes, as this node's catalog has them. */
export function followJobs(catalog: FollowedCatalog): () => PoolJob[] {
  const index = new RecordIndex(catalog, jobRecords);
  return () =>
    sortedById(index.all()).flatMap(({ id, value }) => value.ended ? [] : [{ ...value, id }]);
}

/** The name under which the record of a job is stored. */
export function jobRecordName(id: string): string {
  return jobRecords.folder + id;
}

/** The store of job records. Its methods throw as those of OwnRecords. */
export class JobRecords {
  readonly #own: OwnRecords;

  constructor(own: OwnRecords) {
    this.#own = own;
  }

  /** Stores a new job. The record comes first, so that a crash leaves no file without one. */
  async create(id: string, record: JobRecord & { readonly params: BulkParams }): Promise<void> {
    const bytes = utf8Of(JSON.stringify(record.params));
    const isLarge = bytes.length > inlineBytesMax;
    const stored = isLarge ? { ...record, params: undefined } : record;
    await this.#own.change(jobRecords, { id, edit: () => stored, isLikelyNew: true });
    if (!isLarge) return;
    const file = { name: paramsFolder + id, contentLength: bytes.length };
    await this.#own.files.push(ReadableStream.from([bytes]), file);
  }

  /** Stores a job's undo data so that it outlives the job. Never throws. */
  async keepUndo(id: string, { user, keyId, startedAt, undo }: JobRecord): Promise<void> {
    if (undo === undefined) return;
    try {
      await this.#own.change(undoRecords, { id, edit: () => ({ user, keyId, startedAt, undo }) });
    } catch {
      // Ignore a failure to save the undo data: jobs must run and be cancellable in a full pool.
    }
  }

  /** Returns the data needed to undo a job, if this caller started the job. */
  async undoOf(id: string, caller: Caller): Promise<string | undefined> {
    const found = await this.#own.peek(undoRecords, id) ?? await this.#own.peek(jobRecords, id);
    return found && isStartedBy(found.value, caller) ? found.value.undo : undefined;
  }

  /** Reads a record through a quorum. */
  async get(id: string): Promise<JobRecord | undefined> {
    return (await this.#own.get(jobRecords, id))?.value;
  }

  /** All records. With `fresh`, the list includes every job that any node has started. */
  all({ fresh = false } = {}): Promise<OwnRecord<JobRecord>[]> {
    return Array.fromAsync(this.#own.all(jobRecords, { fresh, tolerate: true }));
  }

  /** The parameters of a job; undefined if its node failed before it had stored them. */
  async paramsOf(id: string, record: JobRecord): Promise<BulkParams | undefined> {
    if (record.params !== undefined) return record.params;
    const file = await openIfThere(paramsFolder + id, this.#own.files, { stale: true });
    if (file === undefined) return undefined;
    const pieces = await Array.fromAsync(file.read({ start: 0, end: file.info.size }));
    return JSON.parse(new TextDecoder().decode(joined(pieces))) as BulkParams;
  }

  /**
   * Changes a record. With `node`, it does so only if the job belongs to that node.
   * @returns the new record; undefined if there is none, or if it belongs to another node
   */
  update(
    id: string,
    { node, change }: { readonly node?: string; readonly change: Partial<JobRecord> },
  ): Promise<JobRecord | undefined> {
    const test = (record: JobRecord) => node === undefined || record.node === node;
    return this.#own.changeIf(jobRecords, { id, test, change });
  }

  /** Ends a job from outside. @returns false if it has already ended */
  async end(id: string, ended: JobRecord["ended"]): Promise<boolean> {
    const test = (record: JobRecord) => record.ended === undefined;
    return await this.#own.changeIf(jobRecords, { id, test, change: { ended } }) !== undefined;
  }

  /**
   * Removes the record of a finished job that ran on `node`. The record is kept if a client polls
   * for the result, or if the job's parameters are stored in a separate file.
   */
  removeIfUnneeded(id: string, node: string): Promise<boolean> {
    const test = (record: JobRecord) =>
      record.node === node && !record.isPolled && record.params !== undefined;
    return this.#own.removeIf(jobRecords, { id, test });
  }

  /** Removes a record, which may be gone already. */
  async remove(id: string, record: JobRecord): Promise<void> {
    if (record.params === undefined) {
      await undefinedIf("not_found", this.#own.files.remove(paramsFolder + id, { isOwn: true }));
    }
    await this.#own.remove(jobRecords, id);
  }
}
