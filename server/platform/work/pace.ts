// A bandwidth limit that several transfers share.

import { waitFor } from "../../../shared/peer/wait.ts";

/** Waits until so many more bytes fit a rate. */
export type Pace = (bytes: number) => Promise<void>;

/** One rate for all callers together. Its waits throw the signal's reason. */
export function paceOf(bytesPerSecond: number, signal: AbortSignal): Pace {
  let freeAt = 0;
  return async (bytes) => {
    const now = performance.now();
    // Timers are late, so a little of the time before counts too.
    freeAt = Math.max(freeAt, now - 50) + bytes / bytesPerSecond * 1_000;
    if (freeAt > now) await waitFor(freeAt - now, signal);
    signal.throwIfAborted();
  };
}
