// Simulated tests share a process, so a trace must not depend on what ran before it.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool, savedPools } from "./local_pool.ts";

simulatedTest("reading a large file gives the same trace in a second run", async (_, world) => {
  // Only a root block with many links is cached.
  const body = bytesOf(1, 24 * MiB);
  const run = async () => {
    world.reset(1);
    const node = (await LocalPool.start({ nodes: 1 })).node(0);
    await node.json("/api/files/large", { method: "PUT", body });
    const response = await node.fetch("/api/files/large", { headers: { range: "bytes=0-9" } });
    assertSameBytes(await response.bytes(), body.subarray(0, 10));
    return world.trace;
  };
  assert.equal(await run(), await run());
});

simulatedTest(
  "a test has the same trace whether or not it had to save its pool",
  async (_, world) => {
    const run = async (seed: number) => {
      world.reset(seed);
      // No other test uses this seed, so the first run must form the pool.
      world.savedPoolSeed = -1;
      const pool = await LocalPool.start({ nodes: 2 });
      await pool.node(0).json("/api/files/a", { method: "PUT", body: "a" });
      assert.equal(await (await pool.node(1).fetch("/api/files/a")).text(), "a");
      return world.trace;
    };
    const before = savedPools.size;
    const [first, otherSeed, again] = [await run(1), await run(2), await run(1)];
    assert.equal(savedPools.size, before + 1);
    assert.equal(again, first);
    assert.notEqual(otherSeed, first);
  },
);
