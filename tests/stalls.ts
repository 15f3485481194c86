// For tests that need both real sockets and a short timeout of the product. After the test process
// has stalled, a timeout would fire before the peer in the same process had a chance to respond.

import { createAwakeClock } from "../server/platform/work/clock.ts";
import { Overrides } from "./sim/world/overrides.ts";

/** The awake clock is too coarse for shorter timers. */
const timeoutMsMin = 500;

/** Until disposed, restarts each timeout during most of which the process did not run. */
export function ignoreStalls(): Disposable {
  const { setTimeout } = globalThis;
  const awake = createAwakeClock();
  const overrides = new Overrides();
  overrides.use({ [Symbol.dispose]: awake.watch() });
  const setAwakeTimeout = (action: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
    if (ms < timeoutMsMin) return setTimeout(action, ms, ...args);
    const earliest = awake.now() + ms / 2;
    const timer = setTimeout(() => awake.now() < earliest ? timer.refresh() : action(...args), ms);
    return timer;
  };
  overrides.value(globalThis, "setTimeout", setAwakeTimeout);
  overrides.value(AbortSignal, "timeout", (ms: number) => {
    const late = new AbortController();
    setAwakeTimeout(() => late.abort(new DOMException("Timed out", "TimeoutError")), ms).unref();
    return late.signal;
  });
  return overrides;
}
