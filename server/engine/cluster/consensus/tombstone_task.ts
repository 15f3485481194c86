// The periodic task that watches the removal of tombstones, so that health reports a stall.
// Consensus itself removes them (tombstone.ts).
//
// The task also reads all registers once, to mark the empty ones that 0.8.0 left for that removal.
// Its saved position is the last row that it has read, or "done".

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { tombstoneAgeMs, tombstoneRestMs } from "../../../../shared/base/limits.ts";
import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { lastDailyTime } from "../../../platform/work/daily_time.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import { listed } from "../../../../shared/base/words.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { TaskState, WorkerOptions } from "../../../platform/work/workers.ts";
import { emptyRowMark } from "./register_rows.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";

interface TombstoneTaskOptions {
  readonly database: Database;
  readonly netmap: {
    roster(): Roster | undefined;
    isUsable(id: NodeId): boolean;
    nameOf(id: NodeId): string;
  };
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
  /** The time by which consensus judges tombstones. */
  readonly strictNow: () => StrictTime;
  /** The pool's time of daily maintenance, at which tombstones expire. */
  readonly maintenanceTime?: () => TimeOfDay;
}

const everyMs = 30_000;
const rowsPerPage = 500;
const pagesPerStep = 20;

/** Creates the task. */
export function createTombstoneTask(options: TombstoneTaskOptions): WorkerOptions {
  const { database, netmap, now } = options;
  let [startedAt, lastStepAt] = [now(), Date.now()];
  // Consensus removes nothing during this time, so a holiday alone would raise a warning.
  const isStarting = (): boolean => now() - startedAt < tombstoneRestMs;
  let clearedCutoff: number | undefined;
  const areAllRemoved = async (): Promise<boolean> => {
    const cutoff = lastDailyTime(
      options.strictNow() - tombstoneAgeMs,
      options.maintenanceTime?.(),
    );
    if (cutoff === clearedCutoff) return true;
    const sql = "SELECT 1 FROM register_row WHERE tomb_ms < ? LIMIT 1";
    if (await database.whenCached(() => database.readOne(sql, cutoff)) !== undefined) return false;
    clearedCutoff = cutoff;
    return true;
  };
  const step: WorkerOptions["step"] = async (signal, isDiskResting, task) => {
    // Consensus treats a long suspension like a start.
    if (Date.now() - lastStepAt > tombstoneAgeMs / 2) startedAt = now();
    lastStepAt = Date.now();
    const idle = { more: false, progress: "up to date" };
    if (isDiskResting) return idle;
    if (task !== undefined && !isStarting()) {
      await undefinedIf("metadata_full", markOldEmptyRows(database, { task, signal }));
    }
    if (await areAllRemoved()) return { ...idle, completedAt: Date.now() };
    const offline = (netmap.roster()?.members ?? []).filter(({ id }) => !netmap.isUsable(id));
    const awaited = listed(offline.map(({ id }) => netmap.nameOf(id))) || "all voters";
    return { more: false, progress: `waiting for ${awaited} to confirm the deletions` };
  };
  const overdueMs = (): number => isStarting() ? Infinity : dailyTaskOverdueMs;
  return { name: "tombstones", needs: [], everyMs, overdueMs, step };
}

async function markOldEmptyRows(
  database: Database,
  { task, signal }: { readonly task: TaskState; readonly signal: AbortSignal },
): Promise<void> {
  if (task.position === "done") return;
  let after = typeof task.position === "number" ? task.position : 0;
  const unmarked = "value IS NULL AND tomb_ms IS NULL";
  for (let page = 0; page < pagesPerStep && !signal.aborted; page++) {
    // Reading first keeps the disk's seeks off the writer's thread, where votes would wait.
    const rows = await database.readAsync<{ rowid: number; isUnmarked: number }>(
      `SELECT rowid, ${unmarked} AS isUnmarked FROM register_row
       WHERE rowid > ? ORDER BY rowid LIMIT ${rowsPerPage}`,
      after,
    );
    const last = rows.at(-1)?.rowid;
    if (last === undefined) return task.savePosition("done");
    if (rows.some(({ isUnmarked }) => isUnmarked)) {
      const sql = `UPDATE register_row SET tomb_ms = ${emptyRowMark}
                   WHERE rowid > ? AND rowid <= ? AND ${unmarked}`;
      await database.write([{ sql, params: [after, last] }]);
    }
    after = last;
    task.savePosition(after);
  }
}
