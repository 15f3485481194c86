// Wakes a loop that waits for work.

import { waitFor, workIsOver } from "../../../shared/peer/wait.ts";

/** The longest delay that a timer supports. */
const foreverMs = 2 ** 31 - 1;

/** A notification for one waiter. If nobody is waiting, the next wait returns immediately. */
export class Wakeup {
  #pending = new AbortController();

  notify(): void {
    this.#pending.abort(workIsOver);
  }

  /** Resolves after a notification or `msMax`, or when the signal aborts. */
  async wait(signal: AbortSignal, msMax: number = foreverMs): Promise<void> {
    await waitFor(msMax, AbortSignal.any([signal, this.#pending.signal]));
    if (!signal.aborted && this.#pending.signal.aborted) this.#pending = new AbortController();
  }
}
