// Tracks the copies that other nodes are sending to this one. An upload may be acknowledged while
// they are still in transit, and repair would then fetch the same blocks a second time.

import { waitFor } from "../../../shared/peer/wait.ts";

const pollMs = 20;
/**
 * Repair waits for the block copies that this node is receiving. If new ones keep arriving, it
 * stops waiting once `inTransitMs` have passed and the initial number of copies, plus
 * `inTransitBlocks` more, have finished.
 */
const inTransitMs = 1_000;
const inTransitBlocks = 2;
const waitMsMax = 60_000;

/** The copies that are being received or written. No method throws. */
export class IncomingCopies {
  #begun = 0;
  #ended = 0;

  /** Records that a copy has begun to arrive. Call end() once it is stored or has failed. */
  begin(): void {
    this.#begun++;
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
