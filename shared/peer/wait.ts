// Waits for a time on the real clock, or for work, until a signal aborts. It leaves no listener on
// the signal, which may live as long as the process.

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

/** Waits for `work` without cancelling it. @throws what the work throws, or the signal's reason */
export function orAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const leave = () => reject(signal.reason);
    listenDuring(signal, { work, leave });
    work.then(resolve, reject);
  });
}

/** Calls `leave` if the signal has aborted, or aborts while the work runs. */
export function listenDuring(
  signal: AbortSignal,
  wait: { readonly work: Promise<unknown>; readonly leave: () => void },
): void {
  if (signal.aborted) return wait.leave();
  signal.addEventListener("abort", wait.leave, { once: true });
  const unlisten = () => signal.removeEventListener("abort", wait.leave);
  wait.work.then(unlisten, unlisten);
}
