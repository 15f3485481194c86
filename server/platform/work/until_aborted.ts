// Waits for work, a signal or a time, whichever comes first. The work itself continues, but nobody
// waits for it, and its later errors are ignored.

import { listenDuring } from "../../../shared/peer/wait.ts";

/** The result of the work; undefined as soon as the signal aborts. @throws what the work throws */
export function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const leave = () => resolve(undefined);
    listenDuring(signal, { work, leave });
    work.then(resolve, reject);
  });
}

/** The result of the work; undefined if it takes longer. @throws what the work throws */
export async function within<T>(work: Promise<T>, ms: number): Promise<T | undefined> {
  const { promise: late, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(resolve, ms, undefined);
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
