// Splits the gate among machines. Each machine computes the split by itself, so it depends only on
// the checkout: the jobs and their recorded costs.

import type { Job } from "./jobs.ts";
import type { RecordedTimes, Tier } from "./test_times.ts";

/** The CPU seconds assumed for a file that has no record, or whose record was rounded to zero. */
const unknownSeconds = 1;

/**
 * The jobs of one shard, such as "2/3", or all of them without one. Each job, from the most
 * expensive one down, goes to the shard that has the least work so far.
 * Source: Bounds on Multiprocessing Timing Anomalies; Graham, 1969
 * @throws if `shard` is not N/M with N from 1 to M
 */
export function shardOf(
  jobs: readonly Job[],
  { shard = "1/1", recorded }: {
    readonly shard?: string | undefined;
    readonly recorded: RecordedTimes[Tier];
  },
): Job[] {
  const [, own = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(shard)?.map(Number) ?? [];
  if (own < 1 || own > count) {
    throw new Error(`Cannot run shard "${shard}": expected N/M with N from 1 to M, such as 2/3`);
  }
  const costOf = ({ name, tests = [name] }: Job): number =>
    tests.reduce((sum, file) => sum + (recorded[file]?.[0] || unknownSeconds), 0);
  const loads: number[] = Array(count).fill(0);
  const chosen = new Set<Job>();
  for (const job of jobs.toSorted((one, other) => costOf(other) - costOf(one))) {
    const least = Math.min(...loads);
    const index = loads.indexOf(least);
    loads[index] = least + costOf(job);
    if (index === own - 1) chosen.add(job);
  }
  return jobs.filter((job) => chosen.has(job));
}
