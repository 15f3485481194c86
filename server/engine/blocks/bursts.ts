// Releases the leaves of a long upload in groups. A holder then wakes up, writes, syncs and
// responds once for several blocks. Those steps cost it more than the bytes of one shard do.

import { burstWaitMs } from "../../../shared/base/limits.ts";
import { workIsOver } from "../../../shared/peer/wait.ts";
import type { Clock } from "../../platform/work/clock.ts";

interface Burst {
  readonly released: Promise<void>;
  readonly early: AbortController;
  leaves: number;
}

/** The leaves of one upload that wait for others. No method throws. */
export class Bursts {
  readonly #clock: Pick<Clock, "sleep">;
  #open: Burst | undefined;

  constructor(clock: Pick<Clock, "sleep">) {
    this.#clock = clock;
  }

  /** Adds a leaf. Resolves once `leavesMax` leaves wait, or the first has waited `burstWaitMs`. */
  join(leavesMax: number): Promise<void> {
    const burst = this.#open ??= this.#begin();
    if (++burst.leaves >= leavesMax) this.release();
    return burst.released;
  }

  /** Releases the waiting leaves now. */
  release(): void {
    this.#open?.early.abort(workIsOver);
    this.#open = undefined;
  }

  #begin(): Burst {
    const early = new AbortController();
    const released = this.#clock.sleep(burstWaitMs, early.signal).then(() => {
      if (this.#open?.early === early) this.#open = undefined;
    });
    return { released, early, leaves: 0 };
  }
}
