// The clocks, disks, connections and stalls of one story. None of them may change a step's result.

import { stallRepeatedly } from "../../sim/world/stalls.ts";
import type { LocalPool } from "../local_pool.ts";

/** How far the fastest clock is ahead of the clients'. The pool allows 30 seconds. */
const skewMsMax = 25_000;
/** The share of machines that are overloaded, and how their threads stall. */
const overload = { share: 0.3, msMax: 2_000, gapMsMax: 1_000 };

/**
 * Draws the conditions from the world's seed. With `delayMs`, the first node is that far away and
 * has the slowest clock, and the second has the fastest. @returns comments that describe them
 */
export function applyConditions(pool: LocalPool, { delayMs }: { delayMs: number }): string[] {
  const { prng, network } = pool.node(0).machine.world;
  const skews = [0, skewMsMax, prng.int(skewMsMax)].slice(0, pool.nodes.length);
  const order = delayMs > 0 ? skews : prng.shuffle(skews);
  network.jitterMs = prng.pick([0.2, 1, 4]) ?? 0;
  return pool.nodes.map(({ machine }, index) => {
    machine.skewMs = order[index] ?? 0;
    machine.disk.fsyncMs = prng.pick([0.2, 1, 1, 5, 30]) ?? 0;
    const drawnMs = pool.nodes.length > 1 && prng.chance(0.15) ? 12 : 0;
    const distanceMs = index === 0 && delayMs > 0 ? delayMs : drawnMs;
    if (distanceMs > 0) network.uplinks.set(machine, { delayMs: distanceMs, megabits: 10 });
    const isOverloaded = prng.chance(overload.share);
    if (isOverloaded) stallRepeatedly(machine, overload);
    return `# Node ${index + 1}: clock ${machine.skewMs} ms ahead, ` +
      `fsync ${machine.disk.fsyncMs} ms, ${distanceMs} ms away${
        isOverloaded ? ", with stalls" : ""
      }.`;
  });
}
