// The times of a backup's runs when a clock was wrong. A run is named after its start, or one
// millisecond after the run before it if the clock was put back. A run that is dated in the future
// is set aside: it is never the latest one, never dates another one, and is never pruned.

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

/**
 * Runs by their times. Release 0.5.0 named each run after a future one as its successor. Such runs
 * get the time at which they were written.
 */
export function runsByTime<Run extends { readonly at: number; readonly writtenAt: number }>(
  runs: readonly Run[],
  now: number,
): Map<number, Run> {
  const named = new Set(runs.map(({ at }) => at));
  const byTime = new Map<number, Run>();
  let last = 0;
  for (const run of runs.toSorted((one, other) => one.at - other.at)) {
    const isFuture = run.at > now + clockToleranceMs;
    const isInherited = isFuture && named.has(run.at - 1) && run.writtenAt <= now;
    const at = isInherited ? Math.max(run.writtenAt, last + 1) : run.at;
    if (isInherited || !isFuture) last = at;
    byTime.set(at, run);
  }
  return byTime;
}
