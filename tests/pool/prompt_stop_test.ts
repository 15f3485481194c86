// A node's process gives up on a clean stop after eight seconds, and its next start must then check
// the database. So a stop must not wait for other nodes, which may have stopped first.

import assert from "node:assert/strict";
import { sampleOf } from "../repetitions.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

async function assertStopsPromptly(nodes: readonly LocalNode[]): Promise<void> {
  const startedAt = performance.now();
  await Promise.all(nodes.map((node) => node.stop()));
  const ms = performance.now() - startedAt;
  assert.ok(ms < 4_000, `the stop took ${ms} ms`);
}

for (const afterMs of sampleOf([0, 40, 160, 240, 320, 640], 2)) {
  simulatedTest(`nodes stop promptly ${afterMs} ms after they began to join`, async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const joiners = [pool.define(), pool.define()];
    await Promise.all(joiners.map((node) => node.start([`--join=${pool.node(0).url}`])));
    await world.root.sleep(afterMs);
    await assertStopsPromptly([pool.node(0)]);
    await assertStopsPromptly(joiners);
  });
}

for (const afterMs of sampleOf([0, 1_500, 6_000, 40_000], 1)) {
  simulatedTest(`a node stops promptly ${afterMs} ms after the others died`, async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const [last, ...others] = pool.nodes;
    for (const node of others) node.kill();
    await world.root.sleep(afterMs);
    await assertStopsPromptly([last]);
    await last.start();
    await world.root.sleep(afterMs);
    await assertStopsPromptly([last]);
  });
}
