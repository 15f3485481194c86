// Runs a node that collects its garbage at each SIGUSR2, and then prints a line such as
// `measured 3 {"heapBytes":...}`. The number counts the signals.

import { collectGarbage } from "../../server/platform/work/idle_memory.ts";

/** What a node keeps after a collection. */
export interface Measures {
  /** V8's heap, and the buffers outside it. */
  readonly heapBytes: number;
  readonly timers: number;
}

const timers = new Set<unknown>();
const real = { setTimeout, setInterval, clearTimeout };
const clear = (timer: ReturnType<typeof setTimeout>): void => {
  timers.delete(timer);
  real.clearTimeout.call(globalThis, timer);
};
Object.assign(globalThis, {
  setTimeout(callback: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) {
    const timer: unknown = real.setTimeout.call(globalThis, () => {
      timers.delete(timer);
      callback(...args);
    }, ms);
    return timers.add(timer) && timer;
  },
  setInterval(...args: Parameters<typeof setInterval>) {
    const timer = real.setInterval.apply(globalThis, args);
    return timers.add(timer) && timer;
  },
  clearTimeout: clear,
  clearInterval: clear,
});

let count = 0;
Deno.addSignalListener("SIGUSR2", () => {
  if (!("gc" in globalThis)) throw new Error("Cannot measure the heap without --expose-gc");
  collectGarbage();
  // Finalizers and the release of buffers run after the collection.
  real.setTimeout.call(globalThis, () => {
    collectGarbage();
    const { heapUsed, external } = Deno.memoryUsage();
    const measures: Measures = { heapBytes: heapUsed + external, timers: timers.size };
    console.log(`measured ${++count} ${JSON.stringify(measures)}`);
  }, 200);
});

await import("../../server/main.ts");
