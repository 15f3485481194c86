// Snapshots of long jobs, and of the plan that some jobs show first. The API, the command line, the
// pages and the control channel use them.

import * as v from "valibot";
import { whole } from "../../cluster/consensus/register_value.ts";

/** A text of at most so many characters. */
export const text = (most: number) => v.pipe(v.string(), v.maxLength(most));
export const jobId = v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/));
const amount = v.strictObject({ done: whole, total: whole });

/** One long job, as /api/jobs shows it. Sizes are bytes, times are milliseconds since the epoch. */
export const jobShape = v.pipe(
  v.strictObject({
    id: jobId,
    kind: text(32),
    /** In plain words: "node-2 leaves". */
    what: text(256),
    /** The node that runs the job: id and name. */
    node: text(128),
    name: text(128),
    /** `waiting`: the job waits for another job of the group, or for members to come back. */
    state: v.picklist(["waiting", "running", "done", "failed", "cancelled"]),
    /** The present step, in plain words with numbers. */
    note: text(512),
    blocks: amount,
    bytes: amount,
    /** null while the time left is unknown. */
    timeLeftMs: v.nullable(whole),
    error: v.nullable(v.strictObject({ code: text(32), detail: text(1_024) })),
    /** Whether the job can still be cancelled. */
    cancellable: v.boolean(),
    startedAt: whole,
    updatedAt: whole,
    endedAt: v.nullable(whole),
  }),
  v.readonly(),
);
export type JobSnapshot = v.InferOutput<typeof jobShape>;
export type JobState = JobSnapshot["state"];

/** The progress of a job. Missing fields keep their last value. */
export interface JobReport extends Partial<Pick<JobSnapshot, "note" | "blocks" | "bytes">> {
  readonly state?: "waiting" | "running";
  /** The progress from which the remaining time is estimated, if that is not `bytes`. */
  readonly work?: Progress;
}

/** How much of some work is done, in any unit. */
export type Progress = Readonly<v.InferOutput<typeof amount>>;

/** Returns the snapshot of a job that has just started. */
export function newSnapshot(
  { startedAt, ...title }: Pick<
    JobSnapshot,
    "id" | "kind" | "what" | "node" | "name" | "startedAt"
  >,
): JobSnapshot {
  const none = { done: 0, total: 0 };
  return {
    ...title,
    state: "running",
    note: "begins",
    blocks: none,
    bytes: none,
    timeLeftMs: null,
    error: null,
    cancellable: true,
    startedAt,
    updatedAt: startedAt,
    endedAt: null,
  };
}

/** The ID under which a node reports the erasure that follows its leave job. */
export function erasureJobId(leaveId: string): string {
  return [...leaveId].reverse().join("");
}

/** Whether a job has ended, well or not. @throws never */
export function jobEnded({ state }: Pick<JobSnapshot, "state">): boolean {
  return state === "done" || state === "failed" || state === "cancelled";
}

/** What an action would do. Counts are of blocks, bytes are of their copies. */
export const planShape = v.pipe(
  v.strictObject({
    action: v.picklist(["leave", "stop", "capacity"]),
    /** The node that would leave, stop or change its capacity. */
    node: text(128),
    /** Members of the roster afterwards. */
    remaining: whole,
    /** What the node holds now. */
    held: whole,
    heldBytes: whole,
    /** Copies that must be made elsewhere. */
    blocks: whole,
    bytes: whole,
    /** Blocks that would drop below min(their replicas, remaining nodes). */
    below: whole,
    /** Blocks that would lose their last readable copy. */
    lost: whole,
    /** Bytes that the other nodes need for this, and the bytes that they have free. */
    neededBytes: whole,
    freeBytes: whole,
    /** For a change of capacity: bytes that the node would still own. */
    keptBytes: whole,
    /** k and k+m of the widest code among the shards that are `lost`, or else `below`. */
    codeNeed: v.exactOptional(whole),
    codeShards: v.exactOptional(whole),
    /** Set if the numbers come from totals per slot, and no block was looked up. */
    estimated: v.exactOptional(v.literal(true)),
  }),
  v.readonly(),
);

/** Bytes of files that still fit into the pool, now and after an action. */
export interface RoomChange {
  readonly roomBytes: number;
  readonly roomAfterBytes: number;
  /** For a new capacity: about how many bytes the node will take from the others. */
  readonly gainedBytes?: number;
  /** For a leave: the copies that files should have, and the nodes that some need, if more. */
  readonly copiesWanted?: number;
  readonly nodesWanted?: number;
}

/**
 * To the plan of a leave or a new capacity, the node that took the order adds the room, the
 * backups that would end, and why the order would be refused.
 */
export type MovePlan = v.InferOutput<typeof planShape> & Partial<RoomChange> & {
  readonly refusal?: string;
  readonly endsBackups?: readonly string[];
};
