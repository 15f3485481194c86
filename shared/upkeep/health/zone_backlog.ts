// Follows the zone backlog: data that should survive the loss of a zone, but whose copies or shards
// have not reached the other zones yet. A backlog is normal after an upload. One that keeps growing
// means that data is written faster than the connection between the zones can carry it.

import { formatSize } from "../../base/units.ts";
import { sinceText } from "../../base/words.ts";
import { type Problem, problem, type ZoneBacklog } from "./problem.ts";

/**
 * The period for trend detection. The backlog counts as growing if its minimum size rose across
 * three consecutive periods.
 */
const periodMs = 20 * 60_000;
const sampleEveryMs = 10_000;
/** The time to catch up is extrapolated from at most this much history. */
const recentMs = 10 * 60_000;

/** Whether the backlog is growing or shrinking. */
export interface BacklogTrend {
  /** The net rate at which the backlog shrinks, counting new uploads; 0 if it is not shrinking. */
  readonly shrinkPerSecond: number;
  readonly isGrowing: boolean;
}

/** The last hour of a backlog, in any unit. Times are milliseconds of a monotonic clock. */
export class BacklogHistory {
  #samples: { readonly at: number; readonly size: number }[] = [];
  #sampledAt = -Infinity;

  /** Records the backlog's size if a sample is due. `measure` returns the size, if known. */
  sample(now: number, measure: () => number | undefined): void {
    if (now - this.#sampledAt < sampleEveryMs) return;
    this.#sampledAt = now;
    const size = measure();
    this.#samples = size === 0 ? [] : this.#samples.filter(({ at }) => now - at < 3 * periodMs);
    if (size) this.#samples.push({ at: now, size });
  }

  get trend(): BacklogTrend {
    const last = this.#samples.at(-1);
    if (last === undefined) return { shrinkPerSecond: 0, isGrowing: false };
    const peak = this.#samples.filter(({ at }) => last.at - at <= recentMs)
      .reduce((most, sample) => sample.size > most.size ? sample : most);
    const minimum = (periodsAgo: number) =>
      this.#samples.filter(({ at }) => Math.floor((last.at - at) / periodMs) === periodsAgo)
        .reduce((least, { size }) => Math.min(least, size), Infinity);
    const isGrowing = minimum(2) < minimum(1) && minimum(1) < minimum(0);
    const rate = 1_000 * (peak.size - last.size) / Math.max(1, last.at - peak.at);
    return { shrinkPerSecond: isGrowing ? 0 : rate, isGrowing };
  }
}

/** The backlog for the health report; null while its size is unknown. */
export function zoneBacklogOf(bytes: number | undefined, trend?: BacklogTrend): ZoneBacklog | null {
  if (bytes === undefined) return null;
  if (bytes === 0) return { bytes, catchUpSeconds: 0, isGrowing: false };
  const { shrinkPerSecond: rate = 0, isGrowing = false } = trend ?? {};
  return { bytes, catchUpSeconds: rate > 0 ? Math.ceil(bytes / rate) : null, isGrowing };
}

/** Describes a backlog that is not empty, in one sentence. */
export function describeBacklog({ bytes, catchUpSeconds, isGrowing }: ZoneBacklog): string {
  const outlook = isGrowing
    ? ", and this backlog keeps growing"
    : catchUpSeconds === null
    ? ""
    : `; about ${sinceText(1_000 * catchUpSeconds)} to catch up`;
  return `${formatSize(bytes)} is waiting to be copied to another zone${outlook}.`;
}

/** The warning about a backlog that keeps growing. */
export function backlogProblems(backlog: ZoneBacklog | null): Problem[] {
  if (!backlog?.isGrowing) return [];
  return [problem("zone_backlog_growing", {
    message: describeBacklog(backlog),
    action: "Raise the repair limit if one is set, upload less, or use a faster connection " +
      "between the zones. Until the copies arrive, losing one zone can lose this data.",
  })];
}
