// Which runs of a backup stay. The rule `7d,4w,12mo` keeps the last run of each of the last 7 days,
// 4 weeks and 12 months. Only days, weeks and months with a run count, so a pause loses nothing.

import type { TrustedTime } from "../base/trusted_time.ts";
import { clockToleranceMs } from "./run_times.ts";

/** For each unit, how many of its periods keep a run. `runs` counts single runs. */
export type KeepRule = Readonly<Partial<Record<keyof typeof periods, number>>>;

/** A run, as far as the rule looks at it. */
export interface KeptRun {
  /** In ms since the epoch. */
  readonly at: number;
  /** The same on the owner's wall clock, as if that showed UTC. */
  readonly localAt: number;
  readonly files: number;
  readonly isComplete: boolean;
  /** The lineage of the pool that made it, if that is known. */
  readonly pool?: string | undefined;
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** The number of the period in which a run lies. Weeks begin on Monday; the epoch is a Thursday. */
const periods = {
  runs: ({ at }: KeptRun) => at,
  h: ({ localAt }: KeptRun) => Math.floor(localAt / hourMs),
  d: ({ localAt }: KeptRun) => Math.floor(localAt / dayMs),
  w: ({ localAt }: KeptRun) => Math.floor((localAt / dayMs + 3) / 7),
  mo: (run: KeptRun) => 12 * periods.y(run) + new Date(run.localAt).getUTCMonth(),
  y: ({ localAt }: KeptRun): number => new Date(localAt).getUTCFullYear(),
};
/** In a smaller pool, a loss of half the files is ordinary work. */
export const shrunkFilesMin = 100;
const shrunkMs = 7 * dayMs;

/** Reads a rule such as `3,7d,4w,12mo`; undefined if it is none. */
export function parseKeepRule(text: string): KeepRule | undefined {
  const rule: Partial<Record<keyof KeepRule, number>> = {};
  for (const part of text.split(",")) {
    const [, count, unit = "runs"] = /^\s*([1-9]\d{0,5})\s*(h|d|w|mo|y)?\s*$/.exec(part) ?? [];
    if (count === undefined || unit in rule) return undefined;
    rule[unit as keyof KeepRule] = Number(count);
  }
  return rule;
}

/**
 * The times of the runs that the rule drops. An incomplete run never takes the place of a complete
 * one. @param runs the newest first
 */
export function droppedRuns(runs: readonly KeptRun[], rule: KeepRule): number[] {
  const kept = new Set<KeptRun>();
  for (const some of [runs, runs.filter(({ isComplete }) => isComplete)]) {
    for (const [unit, count] of Object.entries(rule)) {
      const groups = Map.groupBy(some, periods[unit as keyof KeepRule]);
      for (const [newest] of [...groups.values()].slice(0, count)) if (newest) kept.add(newest);
    }
  }
  return runs.filter((run) => !kept.has(run)).map(({ at }) => at);
}

/**
 * The runs to keep in addition if their writer is not trusted: the first that the store received in
 * each of the rule's periods, and for a number of runs, in as many days. A writer chooses the dates
 * and the number of its runs, but it can displace these only as fast as the store's clock advances.
 * @param runs with `localAt` by the store's clock
 */
export function firstRuns(runs: readonly KeptRun[], rule: KeepRule): number[] {
  const sorted = runs.toSorted((a, b) => b.localAt - a.localAt || b.at - a.at);
  return [sorted, sorted.filter(({ isComplete }) => isComplete)].flatMap((some) =>
    Object.entries(rule).flatMap(([unit, count]) => {
      const groups = Map.groupBy(some, periods[unit === "runs" ? "d" : unit as keyof KeepRule]);
      return [...groups.values()].slice(0, count).flatMap((group) => group.at(-1)?.at ?? []);
    })
  );
}

/** The age that a run must have at the trusted time `now` before it may be dropped. */
export interface MinAge {
  readonly ms: number;
  readonly now: TrustedTime;
}

/** The same as droppedRuns(), but young runs stay. A run from the future displaces no other. */
export function droppedOldRuns(
  runs: readonly KeptRun[],
  { keep, minAge: { ms, now } }: { readonly keep: KeepRule; readonly minAge: MinAge },
): number[] {
  const dated = runs.filter(({ at }) => at <= now + clockToleranceMs);
  return droppedRuns(dated, keep).filter((at) => now - at >= ms);
}

/** Why no run may be dropped now, in words. @param runs the newest first */
export function doubtAbout(runs: readonly KeptRun[], now: number): string | undefined {
  const [newest] = runs;
  if (newest === undefined) return undefined;
  if (newest.at > now + dayMs) return "the last run is dated in the future";
  const larger = runs.find(({ files, pool = newest.pool }, at) =>
    (files >= shrunkFilesMin || pool !== newest.pool) && files > 2 * newest.files &&
    (runs[at - 1]?.at ?? 0) > newest.at - shrunkMs
  );
  return larger && `the pool has shrunk from ${larger.files} to ${newest.files} files`;
}
