// Waiting on a condition with a deadline. The deadlines are long, since only a failure meets them:
// machines of users and of CI are slow at times. What must be fast is measured by its test.

import { waitFor } from "../../shared/peer/wait.ts";

/** Longest wait where none is given. */
export const untilMsMax = 150_000;

/** Polls take the processor from what they wait for, so a long wait has fewer of them. */
function pauseAfter(waitedMs: number): number {
  return Math.min(500, 50 + waitedMs / 8);
}

/**
 * Polls until `probe` gives something other than undefined or false. A failed connection or a
 * request that took too long is a no; any other error ends the wait.
 * @returns what the probe gave
 */
export async function until<T>(
  what: string,
  probe: () => Promise<T> | T,
  options: {
    readonly withinMs?: number;
    /** A fixed pause between two polls, in place of one that grows. */
    readonly everyMs?: number;
    readonly detail?: () => string;
  } = {},
): Promise<Exclude<T, undefined | false>> {
  const { withinMs = untilMsMax, everyMs, detail } = options;
  const began = performance.now();
  let last: unknown;
  while (true) {
    try {
      const seen = await probe();
      if (seen !== undefined && seen !== false) return seen as Exclude<T, undefined | false>;
      last = seen;
    } catch (error) {
      if (!isConnectionFailure(error)) throw error;
      last = error;
    }
    const waitedMs = performance.now() - began;
    if (waitedMs > withinMs) {
      throw new Error(`Cannot see ${what} within ${withinMs} ms: ${last}\n${detail?.() ?? ""}`);
    }
    await waitFor(everyMs ?? pauseAfter(waitedMs));
  }
}

/**
 * Whether fetch() could not connect, lost its connection or timed out. It reports the first two as
 * a TypeError, like a mistake in a test, so only the message tells them apart.
 */
export function isConnectionFailure(error: unknown): boolean {
  if (error instanceof DOMException) return error.name === "TimeoutError";
  if (!(error instanceof TypeError)) return false;
  return /^(fetch failed|error reading a body from connection)/.test(error.message) ||
    isConnectionFailure(error.cause);
}

/**
 * Polls a number until it stands still: for tests in which no more must come, and no event says so.
 * @returns the number after it was above zero and the same at each of twenty looks
 */
export async function standingStill(
  what: string,
  value: () => number,
  { withinMs = untilMsMax }: { readonly withinMs?: number } = {},
): Promise<number> {
  let last = 0;
  let same = 0;
  await until(`${what} standing still`, () => {
    same = last > 0 && value() === last ? same + 1 : 0;
    last = value();
    return same === 20;
  }, { withinMs, everyMs: 15, detail: () => `now ${last}` });
  return last;
}
