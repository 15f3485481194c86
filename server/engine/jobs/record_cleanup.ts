// The periodic task that deletes the pool's expired internal records. One node does it for the
// pool. An interrupted run needs no cursor, because the next one finds only what is left.
//
// A clock that is ahead must not delete valid links. So expiry is judged by the strict time
// (trusted_time.ts).

import { isClockSet, type StrictTime } from "../../../shared/base/trusted_time.ts";
import { isRefusal, messageOf } from "../../../shared/base/errors.ts";
import { dailyTaskOverdueMs } from "../../../shared/base/task_ledger.ts";
import { removeExpiredLinks } from "../access/links/new_links.ts";
import { dropOldEntries } from "../access/people/audit.ts";
import { removeOldReceipts } from "../access/people/form_receipts.ts";
import type { OwnRecords } from "../files/own/own_records.ts";
import { removeOldUndoRecords } from "./bulk/job_records.ts";
import { removeOldRenames } from "./folders/rename_records.ts";
import { removeOldRestores } from "./undo/restore_records.ts";
import type { WorkerOptions } from "../../platform/work/workers.ts";

export interface RecordCleanupOptions {
  readonly own: OwnRecords;
  /** How long the pool keeps earlier versions. */
  readonly retentionMs: () => number;
}

/** The pause between two batches. */
const everyMs = 30_000;
const periodMs = 12 * 3_600_000;

/** Creates the task. */
export function createRecordCleanup(options: RecordCleanupOptions): WorkerOptions {
  const step: WorkerOptions["step"] = async (_, isDiskResting, task) => {
    const now = Date.now();
    const idle = { more: false, progress: "up to date", completedAt: task?.completedAt ?? now };
    if (isDiskResting || !isClockSet(now)) return idle;
    if (Math.abs(now - idle.completedAt) < periodMs) return idle;
    try {
      const passed = options.own.clock.strict();
      const removed = isClockSet(passed) ? await removeBatch(options, passed) : 0;
      if (removed === 0) return { ...idle, completedAt: now };
      return { more: false, progress: "deleting expired records" };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress: messageOf(error) };
    }
  };
  return {
    name: "old records",
    needs: ["isOnDuty", "mayDelete"],
    everyMs,
    overdueMs: () => dailyTaskOverdueMs,
    step,
  };
}

/** Deletes a limited number of each kind. @returns how many it deleted */
async function removeBatch(
  { own, retentionMs }: RecordCleanupOptions,
  now: StrictTime,
): Promise<number> {
  await removeOldRestores(own, now);
  await removeOldReceipts(own, now);
  return await dropOldEntries(own, now) +
    await removeExpiredLinks({ own, now: () => now }) +
    await removeOldRenames(own, { now, retentionMs: retentionMs() }) +
    await removeOldUndoRecords(own, now);
}
