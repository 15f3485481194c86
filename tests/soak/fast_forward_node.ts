// Runs a node with a fake clock that starts at 01:00 UTC. Each SIGUSR2 advances the clock by 30
// minutes, fires the timers that become due, and prints "skipped N minutes".

import { dailyMaintenanceBefore } from "../../shared/base/maintenance_window.ts";

const [skipMs, stepMs] = [1_800_000, 500];
const real = { wall: Date.now, now: performance.now.bind(performance), setTimeout, clearTimeout };
const wallShiftMs = dailyMaintenanceBefore(real.wall()) + 22 * 3_600_000 - real.wall();
const timers = new Map<ReturnType<typeof setTimeout>, { dueAt: number; fire: () => void }>();
let skippedMs = 0;

Date.now = () => real.wall() + wallShiftMs + skippedMs;
performance.now = () => real.now() + skippedMs;
Object.assign(globalThis, {
  setTimeout(callback: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) {
    const fire = () => {
      clearTimeout(timer);
      callback(...args);
    };
    const timer = real.setTimeout.call(globalThis, fire, ms) as ReturnType<typeof setTimeout>;
    timers.set(timer, { dueAt: performance.now() + ms, fire });
    return timer;
  },
  clearTimeout(timer: ReturnType<typeof setTimeout>) {
    timers.delete(timer);
    real.clearTimeout.call(globalThis, timer);
  },
});
Deno.addSignalListener("SIGUSR2", async () => {
  for (const end = skippedMs + skipMs; skippedMs < end; skippedMs += stepMs) {
    for (const { dueAt, fire } of timers.values()) if (dueAt < performance.now() - 1) fire();
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  console.log(`skipped ${skippedMs / 60_000} minutes`);
});

await import("../../server/main.ts");
