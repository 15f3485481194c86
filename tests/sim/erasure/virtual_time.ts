// Runs the engines of the product in virtual time. They wait with promises and timers, so this file
// replaces the timers, clocks and random numbers of the process while a run lasts. The next timer
// fires when all work that can go on without it has ended. So a seed always gives the same run.

import { setImmediate as turn } from "node:timers/promises";
import type { Prng } from "../../../shared/base/prng.ts";
import { createEventQueue } from "../event_queue.ts";

const startWallMs = Date.UTC(2030, 0, 1);

/** What a run may do to its time. */
export interface VirtualTime {
  /** All clocks go on by so much, and no timer fires for it. */
  skip(ms: number): void;
}

/** Runs `play` to its end. Only one run at a time. @throws as `play` */
export async function inVirtualTime<Result>(
  prng: Prng,
  play: (time: VirtualTime) => Promise<Result>,
): Promise<Result> {
  const queue = createEventQueue(0);
  const waiting = new Set<number>();
  let [timers, skipped, hasFired] = [0, 0, false];
  const later = (action: () => void, ms = 0, id = ++timers) => {
    waiting.add(id);
    queue.put(queue.now + Math.max(1, ms), () => {
      if (!waiting.delete(id)) return;
      hasFired = true;
      action();
    });
    return id;
  };
  const every = (action: () => void, ms: number, id = ++timers): number =>
    later(() => every(action, ms, id) && action(), ms, id);
  const clear = (id: number) => waiting.delete(id);
  const timeout = (ms: number) => {
    const late = new AbortController();
    later(() => late.abort(new DOMException("Signal timed out", "TimeoutError")), ms);
    return late.signal;
  };
  const restore = [
    replace(globalThis, { setTimeout: later, clearTimeout: clear }),
    replace(globalThis, { setInterval: every, clearInterval: clear }),
    replace(Date, { now: () => Math.floor(startWallMs + queue.now + skipped) }),
    replace(performance, { now: () => queue.now + skipped }),
    replace(Math, { random: () => prng.next() }),
    replace(AbortSignal, { timeout }),
  ];
  try {
    let hasEnded = false;
    const played = play({ skip: (ms) => void (skipped += ms) });
    played.finally(() => hasEnded = true).catch(() => undefined); // `played` tells it
    for (await turn(); !hasEnded; await turn()) {
      for (hasFired = false; !hasFired;) {
        if (!queue.runNext(Infinity)) throw new Error("Cannot go on: nothing waits for a timer");
      }
    }
    return await played;
  } finally {
    for (const undo of restore) undo();
  }
}

/** @returns what puts the former properties back */
function replace(target: object, values: Readonly<Record<string, unknown>>): () => void {
  const former = Object.keys(values).map((name) =>
    [name, Object.getOwnPropertyDescriptor(target, name)] as const
  );
  for (const [name, value] of Object.entries(values)) {
    Object.defineProperty(target, name, { value, configurable: true, writable: true });
  }
  return () => {
    for (const [name, descriptor] of former) {
      if (descriptor === undefined) Reflect.deleteProperty(target, name);
      else Object.defineProperty(target, name, descriptor);
    }
  };
}
