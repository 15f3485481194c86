// Large pools in the simulator. `deno task bench --only many` measures real ones.

import assert from "node:assert/strict";
import { LocalPool } from "../pool/local_pool.ts";
import { idleTrafficOf, trafficOf } from "../pool/many_nodes.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

simulatedTest("traffic grows more slowly than the pool", async (_, world) => {
  async function measure<T>(
    nodes: number,
    meter: (pool: LocalPool, of: typeof world) => Promise<T>,
  ) {
    await using pool = await LocalPool.start({ nodes });
    const bytes = await meter(pool, world);
    console.log(`${nodes} nodes:`, bytes);
    return bytes;
  }
  const three = await measure(3, trafficOf);
  assert.ok((await measure(12, trafficOf)).put <= 3 * three.put);
  assert.ok(await measure(24, idleTrafficOf) <= 4 * three.idle);
});

simulatedTest("fifty nodes settle after all start at once", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  await Promise.all(Array.from({ length: 49 }, () => pool.add()));
  await pool.settled({ withRepair: true });
  console.log(`settled after ${Math.round(world.now)} ms`);
  await pool.node(17).json("/api/files/a", { method: "PUT", body: "text" });
  assert.equal(await (await pool.node(49).fetch("/api/files/a")).text(), "text");
});
