// Which folder jobs may run at the same time. A rename beside another rename or a deletion of the
// same folder would divide its files between them, and both could report success.
//
// A job stores its record, and then reads the records of all others. So of two such jobs, at least
// one sees the other. If both do, the older one wins.

import { foldersOf, foldersOfAll } from "../../base/paths.ts";

/** The folders that a job renames, fills with renamed files, or deletes. */
export interface FolderClaim {
  readonly folders: readonly string[];
  /** Jobs with the same goal finish each other's work, as two deletions do. */
  readonly goal: string;
}

/** A recorded job that has not ended. */
export interface ClaimingJob extends FolderClaim {
  readonly id: string;
  readonly startedAt: number;
  /** Whether it has saved a checkpoint, so that it will not give up. */
  readonly isAtWork?: boolean;
}

/** Why a job cannot make its first change. */
export interface Rivalry {
  /** The job's own folder that another job needs. */
  readonly folder: string;
  /** Whether all its rivals are younger, and may yet give up. */
  readonly mayWin: boolean;
}

/** @returns undefined if no other job is in the way */
export function rivalryOf(own: ClaimingJob, jobs: readonly ClaimingJob[]): Rivalry | undefined {
  const rivals = jobs.filter(({ id, goal }) => id !== own.id && goal !== own.goal)
    .flatMap((job) => {
      const folder = sharedFolder(own.folders, job.folders);
      return folder === undefined ? [] : [{ folder, mayYield: isOlder(own, job) && !job.isAtWork }];
    });
  const [first] = rivals;
  return first && { folder: first.folder, mayWin: rivals.every(({ mayYield }) => mayYield) };
}

/** The first of `own` that is one of `others`, or is above or inside one. */
function sharedFolder(own: readonly string[], others: readonly string[]): string | undefined {
  const claimed = new Set(others.map((folder) => folder.normalize("NFC")));
  const withAncestors = foldersOfAll(claimed);
  return own.map((folder) => folder.normalize("NFC"))
    .find((folder) =>
      withAncestors.has(folder) || foldersOf(folder).some((one) => claimed.has(one))
    );
}

function isOlder(one: ClaimingJob, other: ClaimingJob): boolean {
  return one.startedAt === other.startedAt ? one.id < other.id : one.startedAt < other.startedAt;
}
