// Unfinished jobs as their records in the pool describe them. Unlike a snapshot, which comes from
// the node that runs the job, a record is also there when that node is down.

import type { Caller } from "../../access/people/rights.ts";
import { jobEnded, type JobSnapshot, newSnapshot } from "./job.ts";

/** A job that changes files for a caller, and has not ended. */
export interface PoolJob extends Pick<JobSnapshot, "id" | "kind" | "what" | "node" | "startedAt"> {
  /** The user who started it, and the key that they used. */
  readonly user?: string | undefined;
  readonly keyId?: string | undefined;
  /** In files, as of its last checkpoint. */
  readonly progress?: JobSnapshot["blocks"] | undefined;
}

/** A folder that has two names, because its rename has not ended. */
export interface UnfinishedRename {
  readonly from: string;
  readonly to: string;
  readonly begunAt: number;
  /** The job that ran it last; null if that is unknown. */
  readonly job: string | null;
}

const fileJobKinds: readonly string[] = [
  "move",
  "copy",
  "past-copy",
  "freeze",
  "delete",
  "restore",
  "purge",
  "undo",
  "restore-to",
  "revert",
  "recovery",
];

/** Whether a job changes files for a caller. Its `blocks` then count files. */
export function isFileJob({ kind }: Pick<JobSnapshot, "kind">): boolean {
  return fileJobKinds.includes(kind);
}

/** Whether a caller has started a job. A limited key sees only those that it has started itself. */
export function isStartedBy(
  job: Pick<PoolJob, "user" | "keyId">,
  { id, keyId, isLimited }: Caller,
): boolean {
  return job.user === id && (!isLimited || job.keyId === keyId);
}

/** The snapshot of a job from its record and from what its node has last reported. */
export function snapshotOf(
  { id, kind, what, node, startedAt, progress }: PoolJob,
  { reported, name, isUp }: {
    readonly reported: JobSnapshot | undefined;
    /** The name and the state of the job's node. */
    readonly name: string;
    readonly isUp: boolean;
  },
): JobSnapshot {
  // A record may be a moment older than a report.
  if (reported !== undefined && (isUp || jobEnded(reported))) return reported;
  return {
    ...newSnapshot({ id, kind, what, node, name, startedAt }),
    state: isUp ? "running" : "waiting",
    note: isUp ? "in progress" : `${name} is offline; another node will take over`,
    ...progress && { blocks: progress },
    updatedAt: reported?.updatedAt ?? startedAt,
  };
}
