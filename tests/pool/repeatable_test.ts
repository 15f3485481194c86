// Simulated tests share a process, so a trace must not depend on what ran before it.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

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
