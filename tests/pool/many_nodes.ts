// Forms simulated pools of any size, and measures the traffic between their nodes.

import { waitFor } from "../../shared/peer/wait.ts";
import type { World } from "../sim/world/world.ts";
import type { LocalPool } from "./local_pool.ts";

const putEveryMs = 500;
/** Longer than the interval between two profiles with new counters. */
const windowMs = 30_000;

/** Measures an idle node's bytes per minute, and the pool's additional bytes per PUT of 4 kB. */
export async function trafficOf(
  pool: LocalPool,
  world: World,
): Promise<{ idle: number; put: number }> {
  const idle = await idleTrafficOf(pool, world);
  const [puts, beganAt] = [windowMs / putEveryMs, world.now];
  const bytes = await bytesDuring(pool, world, () => putSmallFiles(pool, puts));
  return { idle, put: (bytes - idle * pool.nodes.length * (world.now - beganAt) / 60_000) / puts };
}

/** Measures the bytes that a node of a settled pool sends per minute. */
export async function idleTrafficOf(pool: LocalPool, world: World): Promise<number> {
  await pool.settled({ withRepair: true });
  await world.root.sleep(windowMs / 3);
  const bytes = await bytesDuring(pool, world, () => world.root.sleep(windowMs));
  return bytes / pool.nodes.length * 60_000 / windowMs;
}

/** Stores new files of 4 kB at a steady rate. */
export async function putSmallFiles(pool: LocalPool, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const body = crypto.getRandomValues(new Uint8Array(4_000));
    await pool.node(0).json(`/api/files/small/${index}`, { method: "PUT", body });
    await waitFor(putEveryMs);
  }
}

/**
 * Counts the bytes that nodes send each other during some work. Gossip counts once per receiver,
 * which is a lower bound: real gossipsub delivers several copies.
 */
export async function bytesDuring(
  pool: LocalPool,
  world: World,
  work: () => Promise<void>,
): Promise<number> {
  const { onTrace } = world;
  let total = 0;
  world.onTrace = (line) => {
    onTrace?.(line);
    const [, verb, bytes = 0] = /^\S+ n\d+ (> n\d+|gossips) \S+ (\d+) B/.exec(line) ?? [];
    total += Number(bytes) * (verb === "gossips" ? pool.nodes.length - 1 : 1);
  };
  await work();
  world.onTrace = onTrace;
  return total;
}
