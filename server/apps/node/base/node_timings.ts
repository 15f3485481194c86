// How long this node needs for what its users wait for: pushes, pulls, first bytes and decisions.
// /metrics shows them as histograms. Failed work is not counted.

import type { MetricFamily } from "../../../api/app/metrics_text.ts";
import { Durations } from "../../../platform/work/durations.ts";

const families = {
  push: "Time to store a file, excluding failed uploads",
  pull: "Time to send a file or range, including waits for the client",
  first_byte: "Time from a request for a file to its first byte",
  decision: "Time for a quorum read or write of one name or key",
} as const;

/** Durations by kind. */
export type Timings = Readonly<Record<keyof typeof families, Durations>>;

/** Counts from zero. @throws never */
export function createTimings(): Timings {
  return {
    push: new Durations(),
    pull: new Durations(),
    first_byte: new Durations(),
    decision: new Durations(),
  };
}

/** Runs work and counts its time when it succeeds. @throws as the work */
export async function timed<T>(durations: Durations, work: () => Promise<T>): Promise<T> {
  const startedAt = performance.now();
  const result = await work();
  durations.add(performance.now() - startedAt);
  return result;
}

/** The histograms for /metrics. @throws never */
export function timingFamilies(timings: Timings): readonly MetricFamily[] {
  return (Object.keys(families) as (keyof Timings)[]).map((kind) => ({
    name: `skyring_${kind}_duration_seconds`,
    help: families[kind],
    type: "histogram",
    durations: timings[kind].read(),
  }));
}
