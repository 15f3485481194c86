// Estimates how long a background loop needs for its backlog, from its recent speed.

import { formatDuration } from "../../base/units.ts";

/** The loops work in batches, so a shorter sample would be erratic. */
const sampleMsMin = 60_000;

/** The speed of one loop. No method throws. */
export class BacklogPace {
  #sample: { readonly at: number; readonly done: number } | undefined;
  #perMs = 0;

  /**
   * Call it after each step, with the items `done` since the start, and those that are `left`.
   * @returns text to append to the loop's progress; "" while the speed is unknown
   */
  describe({ now, done, left }: Readonly<Record<"now" | "done" | "left", number>>): string {
    if (left === 0) {
      this.#sample = undefined;
      this.#perMs = 0;
      return "";
    }
    const sample = this.#sample ??= { at: now, done };
    if (Math.abs(now - sample.at) >= sampleMsMin) {
      this.#perMs = (done - sample.done) / (now - sample.at);
      this.#sample = { at: now, done };
    }
    if (this.#perMs <= 0) return "";
    return `; about ${formatDuration(Math.ceil(left / this.#perMs / 60_000) * 60_000)} left`;
  }
}
