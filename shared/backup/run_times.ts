// The times of a backup's runs when a clock was wrong. A run is named after its start, or one
// millisecond after the run before it if the clock was put back. A run that is dated in the future
// is set aside: it is never the latest one, never dates another one, and is never pruned.

import { backoffMs } from "../base/backoff.ts";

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
