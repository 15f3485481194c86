// Describes the progress of long work, with an estimate of the remaining time.

import { formatDuration } from "./units.ts";

/** Measures the pace from its first call on, so the work may have begun in an earlier run. */
export class ProgressMeter {
  readonly #now: () => number;
  #first: { readonly share: number; readonly at: number } | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** For a share from 0 to 1, a text such as `40 % done, about 1 m 30 s left`. */
  describe(share: number): string {
    const at = this.#now();
    const first = this.#first ??= { share, at };
    const done = `${Math.floor(100 * share)} % done`;
    if (share <= first.share || at <= first.at) return done;
    const leftMs = (1 - share) * (at - first.at) / (share - first.share);
    return `${done}, about ${formatDuration(Math.max(1_000, leftMs))} left`;
  }
}
