// The times of a backup's runs when a clock was wrong. A run is named after its start, or one
// millisecond after the run before it if the clock was put back. A run that is dated in the future
// is set aside: it is never the latest one, never dates another one, and is never pruned.

/** Clocks differ, and so does a clock that was set to the wrong side of summer time. */
export const clockToleranceMs = 2 * 3_600_000;

/** Runs that inherited a date are a millisecond apart, and more once some were pruned. */
const inheritedGapMs = 60_000;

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
 * get the time at which they were written. The first one is left alone: in a copied backup, that
 * time would make it the latest run.
 * @param now the latest of all known clocks
 */
export function runsByTime<Run extends { readonly at: number; readonly writtenAt: number }>(
  runs: readonly Run[],
  now: number,
): Map<number, Run> {
  const byTime = new Map<number, Run>();
  let [previous, lastInherited] = [-Infinity, 0];
  for (const run of runs.toSorted((one, other) => one.at - other.at)) {
    const isInherited = previous > now + clockToleranceMs && run.at - previous <= inheritedGapMs &&
      run.writtenAt <= now;
    let at = isInherited ? Math.max(run.writtenAt, lastInherited) : run.at;
    while (byTime.has(at)) at++;
    if (isInherited) lastInherited = at;
    previous = run.at;
    byTime.set(at, run);
  }
  return byTime;
}

/** The retry delay after consecutive failed backup runs. It doubles from a minute up to an hour. */
export function retryDelayMs(failures: number): number {
  return Math.min(60, 2 ** (failures - 1)) * 60_000;
}
