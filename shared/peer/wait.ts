// Waits on the real clock until a time has passed or a signal aborts. It leaves no listener on the
// signal, which may live as long as the process.

import { SkyringError } from "../base/errors.ts";

/**
 * The reason when the owner of some work ends what is left of it. abort() without a reason makes a
 * new error with a stack, which takes as long as storing a small block.
 */
export const workIsOver = new SkyringError("stopped", "Cannot continue: the operation was stopped");

/** Resolves after `ms`, or at once when `signal` aborts or has aborted. @throws never */
export function waitFor(ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal?.addEventListener("abort", end);
  });
}
