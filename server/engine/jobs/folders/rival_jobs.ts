// Lets a folder job start only if no other job is renaming or deleting the same folder.
// shared/jobs/folders/folder_claims.ts has the rule.

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  type ClaimingJob,
  type FolderClaim,
  rivalryOf,
} from "../../../../shared/jobs/folders/folder_claims.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { BulkRun } from "../bulk/bulk_run.ts";
import { type BulkParams, JobRecords } from "../bulk/job_records.ts";

interface RivalPorts {
  readonly own: OwnRecords;
  /** Makes the next read of `own` fetch the other nodes' changes again. */
  readonly expire: () => void;
  readonly claimOf: (kind: string, params: BulkParams) => FolderClaim | undefined;
}

/**
 * A younger rival ends or saves a checkpoint, however slow its node is. This limit is for one whose
 * node has failed, and which no other node takes over.
 */
const rivalWaitMsMax = 45_000;
const [pauseMsMin, pauseMsMax] = [50, 1_000];

/** Call it before the job's first change. @throws {SkyringError} conflict, no_quorum */
export async function outlastRivals(
  run: BulkRun,
  { claim, ...ports }: RivalPorts & { readonly claim: FolderClaim },
): Promise<void> {
  const endsAt = performance.now() + rivalWaitMsMax;
  for (let pauseMs = pauseMsMin;; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    const jobs = await claimingJobs(ports);
    // No rival can see a job that a full pool could not record, so that one must give way.
    const startedAt = jobs.find(({ id }) => id === run.id)?.startedAt ?? Infinity;
    const rivalry = rivalryOf({ ...claim, id: run.id, startedAt }, jobs);
    if (rivalry === undefined) return;
    if (!rivalry.mayWin || performance.now() > endsAt) throw inUse(rivalry.folder);
    await waitFor(pauseMs, run.signal);
    run.signal.throwIfAborted();
    ports.expire();
  }
}

async function claimingJobs({ own, claimOf }: RivalPorts): Promise<ClaimingJob[]> {
  const records = new JobRecords(own);
  const jobs: ClaimingJob[] = [];
  for (const { id, value } of await records.all({ fresh: true })) {
    // A job whose parameters are not stored yet has not looked for rivals either.
    const params = value.ended === undefined ? await records.paramsOf(id, value) : undefined;
    const claim = params && claimOf(value.kind, params);
    if (claim === undefined) continue;
    jobs.push({ ...claim, id, startedAt: value.startedAt, isAtWork: Boolean(value.mark) });
  }
  return jobs;
}

/** It does not describe the other job, which may belong to someone else. */
function inUse(name: string): SkyringError {
  const text = `Cannot change ${name}: another job is renaming or deleting it, or a folder above ` +
    "or inside it. Nothing was changed; try again when that job has finished";
  return new SkyringError("conflict", text, { data: { name } });
}
