// Lets weeks pass for a single node, which believes a long gap only after a day of running time.
// Simulating that day would take minutes.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import type { LocalNode } from "./local_pool.ts";

const jumpMs = 2 * 86_400_000;

/** Moves the clocks ahead in jumps that the running node believes at once. */
export async function passInShortJumps(node: LocalNode, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= jumpMs) {
    node.machine.world.epochMs += Math.min(left, jumpMs);
    await waitFor(10_000);
  }
  const advice = node.look().health.advice ?? [];
  assert.ok(!advice.some(({ code }) => code === "clock_unconfirmed"), "a jump was not believed");
}

/** Restarts a node that is waiting after a long gap, as if it had run for a day since. */
export async function skipWaitForGap(node: LocalNode): Promise<void> {
  await node.stop();
  const path = `${node.folder}/health.json`;
  const health = JSON.parse(Deno.readTextFileSync(path));
  assert.equal(health.time.gaps.length, 1, "the node is waiting after one gap");
  health.time.gaps[0].waitMs = 1;
  Deno.writeTextFileSync(path, JSON.stringify(health));
  await node.start();
  await waitFor(2_000);
}
