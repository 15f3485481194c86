// The periodic task that deletes the pool's expired internal records. One node does it for the
// pool. An interrupted run needs no cursor, because the next one finds only what is left.
//
// A clock that is ahead must not delete valid links. So unless another machine confirms the time,
// expiry is judged by an earlier one (running_days.ts). The task's saved position lists those days.

import * as v from "valibot";
import { addRunningDay, safelyPassedTime } from "../../../shared/base/running_days.ts";
import { isClockSet } from "../../../shared/cluster/consensus/clock.ts";
import { isRefusal, messageOf } from "../../../shared/base/errors.ts";
import { dailyTaskOverdueMs } from "../../../shared/base/task_ledger.ts";
import { removeExpiredLinks } from "../../engine/access/links/new_links.ts";
import { dropOldEntries } from "../../engine/access/people/audit.ts";
import type { OwnRecords } from "../../engine/files/own/own_records.ts";
import { removeOldUndoRecords } from "../../engine/jobs/bulk/job_records.ts";
import { removeOldRenames } from "../../engine/jobs/folders/rename_records.ts";
import { removeOldRestores } from "../../engine/jobs/undo/restore_records.ts";
import type { WorkerOptions, Workers } from "../../platform/work/workers.ts";

export interface RecordCleanupOptions {
  readonly own: OwnRecords;
  readonly workers: Pick<Workers, "start">;
  readonly isOnDuty: () => boolean;
  /** False while this node refuses changes because of its clock. */
  readonly clockIsRight: () => boolean;
  /** Whether a member on another machine has the same time. */
  readonly isClockConfirmed: () => boolean;
  /** How long the pool keeps earlier versions. */
  readonly retentionMs: () => number;
}

/** The pause between two batches. */
const everyMs = 30_000;
const periodMs = 12 * 3_600_000;
const daysShape = v.fallback(v.array(v.number()), []);

/** Starts the task. */
export function startRecordCleanup(options: RecordCleanupOptions): void {
  const step: WorkerOptions["step"] = async (_, isDiskResting, task) => {
    const now = Date.now();
    const idle = { more: false, progress: "up to date", completedAt: task?.completedAt ?? now };
    if (isDiskResting || !isClockSet(now)) return idle;
    const savedDays = v.parse(daysShape, task?.position);
    const days = addRunningDay(savedDays, now);
    if (days !== savedDays) task?.savePosition(days);
    if (Math.abs(now - idle.completedAt) < periodMs) return idle;
    if (!options.isOnDuty()) return { more: false, progress: "left to another node" };
    if (!options.clockIsRight()) return { more: false, progress: "waiting for a correct clock" };
    try {
      const passed = options.isClockConfirmed() ? now : safelyPassedTime(days);
      const removed = passed === undefined ? 0 : await removeBatch(options, passed);
      if (removed === 0) return { ...idle, completedAt: now };
      return { more: false, progress: "deleting expired records" };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress: messageOf(error) };
    }
  };
  options.workers.start({
    name: "old records",
    everyMs,
    overdueMs: () => dailyTaskOverdueMs,
    step,
  });
}

/** Deletes a limited number of each kind. @returns how many it deleted */
async function removeBatch(
  { own, retentionMs }: RecordCleanupOptions,
  now: number,
): Promise<number> {
  await removeOldRestores(own, now);
  return await dropOldEntries(own, now) +
    await removeExpiredLinks({ own, now: () => now }) +
    await removeOldRenames(own, { now, retentionMs: retentionMs() }) +
    await removeOldUndoRecords(own, now);
}
