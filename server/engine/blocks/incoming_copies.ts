// Tracks the copies that other nodes are sending to this one. An upload may be acknowledged while
// they are still in transit, and repair would then fetch the same blocks a second time.

import { waitFor } from "../../../shared/peer/wait.ts";

const pollMs = 20;
/**
 * Limits on how long repair waits for incoming block copies while new ones keep arriving. If N
 * copies were in transit when the wait began, it ends once N + `inTransitBlocks` copies have
 * finished and at least `inTransitMs` have passed.
 */
const inTransitMs = 1_000;
const inTransitBlocks = 2;
const waitMsMax = 60_000;

/** The copies that are being received or written. No method throws. */
export class IncomingCopies {
  #begun = 0;
  #ended = 0;
  #lastAt = -Infinity;

  /** When the latest copy began to arrive, on the monotonic clock. */
  get lastAt(): number {
    return this.#lastAt;
  }

  /** Records that a copy has begun to arrive. Call end() once it is stored or has failed. */
  begin(): void {
    this.#begun++;
    this.#lastAt = performance.now();
  }

  end(): void {
    this.#ended++;
  }

  /** Waits for the copies that are in transit now. Later uploads cannot prolong the wait. */
  async settled(signal: AbortSignal): Promise<void> {
    const last = this.#begun + inTransitBlocks;
    for (let ms = 0; ms < waitMsMax && !signal.aborted; ms += pollMs) {
      if (this.#ended === this.#begun || ms >= inTransitMs && this.#ended >= last) return;
      await waitFor(pollMs, signal);
    }
  }
}
