// tests/soak/many_nodes_test.ts has the larger pools.

import assert from "node:assert/strict";
import { counterIntervalMs } from "../../shared/cluster/membership/profile.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { bytesDuring, putSmallFiles } from "./many_nodes.ts";

simulatedTest("seven nodes start at once, and share their counters cheaply", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await Promise.all(Array.from({ length: 6 }, () => pool.add()));
  await pool.settled({ withRepair: true });
  await world.root.sleep(2_000);
  const puts = 12;
  const bytes = await bytesDuring(pool, world, () => putSmallFiles(pool, puts));
  assert.ok(bytes / puts < 30_000, `${bytes / puts} bytes per PUT`);
  await world.root.sleep(counterIntervalMs(7) + 1_000);
  for (const node of pool.nodes) {
    assert.equal(node.look().nodes.reduce((sum, { blocks }) => sum + blocks.held, 0), 3 * puts);
  }
});

simulatedTest("a node that is still joining logs no failed worker", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await pool.node(0).stop();
  const joining = pool.define();
  await joining.start([`--join=${pool.node(0).url}`]);
  await world.root.sleep(30_000);
  assert.deepEqual(joining.log.filter((line) => line.includes("worker_failed")), []);
});
