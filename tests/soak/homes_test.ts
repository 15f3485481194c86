// A small server and two homes behind routers are a pool, and one home has a slow line. It has
// limits of time, so it runs by itself. tests/e2e/relay_test.ts tests the rest of such a pool.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { store } from "../e2e/content.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { needing } from "../gate/needs.ts";
import { formHomes, relayedBytes } from "../lab/homes.ts";
import { Lab } from "../lab/lab.ts";

const upMbit = 20;

Deno.test({
  ...needing(["ip", "nft"], "an upload fills a slow line, and keys are written meanwhile"),
  async fn() {
    await using lab = new Lab();
    const { router, server, home, friend } = await formHomes(lab);
    await router.shape({ upMbit, downMbit: 100 });
    const body = randomBytes(24 * MiB);
    const { tookMs, slowestMs } = await whileKeysAreWritten(home, () => store(home, "big", body));
    // Each byte crosses the line once for each of the two copies elsewhere.
    const used = 2 * body.length * 8 / (tookMs * upMbit * 1_000);
    console.log(`line used: ${used.toFixed(2)}, slowest key write: ${Math.round(slowestMs)} ms`);
    assert.ok(used >= 0.8 && slowestMs < 1_000);
    assert.ok(body.equals(await (await friend.request(filePath("big"))).bytes()));
    assert.ok(await relayedBytes(server) > body.length);
    for (const node of [server, home, friend]) assert.doesNotMatch(node.output(), /state=dead/);
  },
});

async function whileKeysAreWritten(node: NodeChild, work: () => Promise<void>) {
  const startedAt = performance.now();
  let tookMs: number | undefined;
  let slowestMs = 0;
  const writes = async () => {
    for (let index = 0; tookMs === undefined; index++) {
      const askedAt = performance.now();
      const answer = await node.request(`/api/kv/key${index}`, { method: "PUT", body: "value" });
      assert.ok(answer.ok, await answer.text());
      slowestMs = Math.max(slowestMs, performance.now() - askedAt);
      await waitFor(100);
    }
  };
  await Promise.all([work().finally(() => tookMs = performance.now() - startedAt), writes()]);
  return { tookMs: tookMs ?? Infinity, slowestMs };
}
