// The change feed when requests reach different nodes. large_pool_test.ts adds a real gateway.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest("any node accepts a cursor, even after its issuer restarts", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const files = (index: number) =>
    new SkyringClient(pool.node(index % 3).url, { token: testToken, patienceMs: 60_000 }).files;
  let { cursor } = await files(0).changes("f/");
  const changedNames = async (index: number, waitMs = 0) => {
    const page = await until("a page that is not stale", async () => {
      const page = await files(index).changes("f/", { cursor, waitMs });
      return !page.stale && page;
    });
    cursor = page.cursor;
    return page.items.map(({ name }) => name);
  };
  for (let index = 0; index < 9; index++) {
    await files(index).put(`f/${index}`, "x");
    assert.deepEqual(await changedNames(Math.floor(index / 3)), [`f/${index}`]);
  }
  const waiting = changedNames(1, 50_000);
  await files(2).put("f/awaited", "x");
  assert.deepEqual(await waiting, ["f/awaited"]);

  await pool.node(0).stop();
  await files(1).put("f/missed", "x");
  await assert.rejects(files(1).changes("f/", { cursor, patienceMs: 0 }), { code: "not_ready" });
  await pool.node(0).start();
  await pool.settled();
  assert.deepEqual(await changedNames(1), ["f/missed"]);
});
