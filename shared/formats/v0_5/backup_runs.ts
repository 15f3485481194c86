// Corrects the dates of backup runs that 0.5.0 made after a run with a future date.

import { clockToleranceMs } from "../../backup/run_times.ts";

/** Runs that inherited a date are a millisecond apart, and more once some were pruned. */
const inheritedGapMs = 60_000;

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
