// Runs a node that empties its caches and collects its garbage at each SIGUSR2, and then prints a
// line such as `measured 3 {"heapBytes":...}`. The number counts the signals.

import { ByteCache } from "../../shared/base/byte_cache.ts";
import { RecentMap } from "../../shared/base/recent_map.ts";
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

// These classes enforce their limits, but some take thousands of rounds to fill. Until then, their
// growth would hide a leak.
const caches = new Set<WeakRef<{ clear(): void }>>();
const known = new WeakSet<object>();
for (const { prototype } of [RecentMap, ByteCache]) {
  const { set } = prototype;
  Object.assign(prototype, {
    set(this: { clear(): void }, ...args: unknown[]) {
      if (!known.has(this)) caches.add(new WeakRef(this));
      known.add(this);
      Reflect.apply(set, this, args);
    },
  });
}

function emptyCaches(): void {
  for (const cache of caches) {
    if (cache.deref() === undefined) caches.delete(cache);
    cache.deref()?.clear();
  }
}

let count = 0;
Deno.addSignalListener("SIGUSR2", () => {
  if (!("gc" in globalThis)) throw new Error("Cannot measure the heap without --expose-gc");
  emptyCaches();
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
