// The times of a backup's runs when a clock was wrong. A run is named after its start, or one
// millisecond after the run before it if the clock was put back. A run that is dated in the future
// is set aside: it is never the latest one, never dates another one, and is never pruned.

import { backoffMs } from "../base/backoff.ts";
import { sinceText } from "../base/words.ts";

/** Clocks differ, and so does a clock that was set to the wrong side of summer time. */
export const clockToleranceMs = 2 * 3_600_000;

/** The runs that are not dated in the future, in the same order. */
export function runsUpTo(runs: readonly number[], now: number): number[] {
  return runs.filter((at) => at <= now + clockToleranceMs);
}

/**
 * The time of a new run. `now` is the latest of all known clocks.
 * @param runs the newest first
 */
export function timeOfNewRun(
  runs: readonly number[],
  { startedAt, now }: { readonly startedAt: number; readonly now: number },
): number {
  return Math.max(startedAt, (runsUpTo(runs, now)[0] ?? 0) + 1);
}

/** The retry delay after consecutive failed backup runs. It doubles from a minute up to an hour. */
export function retryDelayMs(failures: number): number {
  return backoffMs(failures - 1, { firstMs: 60_000, maxMs: 3_600_000 });
}

/** Consecutive runs whose process died, and when the last of them started. */
export interface Crashes {
  readonly count: number;
  readonly startedAt: number;
}

/**
 * Delays a backup that keeps crashing, since it may be the cause. The delay counts from the start
 * of the last attempt, so a long backup on a computer that loses power every night still resumes.
 * @returns undefined if there is nothing to report. After a long attempt, `retryAt` has passed.
 */
export function pauseAfter(
  crashes: Crashes | undefined,
  now: number,
): { readonly retryAt: number; readonly error: string } | undefined {
  if (crashes === undefined || crashes.count < 2 || crashes.startedAt > now) return undefined;
  const delayMs = backoffMs(crashes.count - 2, { firstMs: 15 * 60_000, maxMs: 12 * 3_600_000 });
  const retryAt = crashes.startedAt + delayMs;
  const error = `Its process crashed or was killed during ${crashes.count} attempts in a row, so ` +
    `attempts now start at least ${sinceText(delayMs)} apart. Check whether that computer ran ` +
    "out of memory";
  return { retryAt, error };
}

/** How long a stopped run may take to write its last checkpoint. */
export const lastCheckpointMsMax = 2_500;
/** The same, including the time to save its cache. It must fit within a node's stop. */
export const backupStopMsMax = lastCheckpointMsMax + 1_000;
