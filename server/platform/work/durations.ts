// How long a kind of work took, counted in ranges, as Prometheus histograms want it.

/** Upper ends of the ranges, in seconds. The last range has no end. */
// deno-fmt-ignore
export const durationBounds = [
  0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300,
] as const;

/** Counts so far. `counts` has one number for each of durationBounds, and one for longer work. */
export interface DurationCounts {
  readonly counts: readonly number[];
  readonly sumSeconds: number;
}

/** Counts durations. No method throws. */
export class Durations {
  readonly #counts: number[] = Array.from({ length: durationBounds.length + 1 }, () => 0);
  #sumMs = 0;

  /** Counts work that took `ms`. */
  add(ms: number): void {
    const found = durationBounds.findIndex((bound) => ms <= bound * 1_000);
    const at = found < 0 ? durationBounds.length : found;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#sumMs += ms;
  }

  /** What was counted since the start. */
  read(): DurationCounts {
    return { counts: [...this.#counts], sumSeconds: this.#sumMs / 1_000 };
  }
}
