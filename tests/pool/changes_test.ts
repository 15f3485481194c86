// The change feed when requests reach different nodes, as they do behind a gateway.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "./local_pool.ts";
import { withGateway } from "../unit/server/apps/gateway/gateway_bench.ts";

Deno.test("any node accepts a cursor, even after its issuer restarts", inProcess, async () => {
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
  await withGateway([], async ({ base }) => {
    const gateway = new SkyringClient(base, { token: testToken, patienceMs: 60_000 }).files;
    for (let index = 0; index < 3; index++) {
      const poll = gateway.changes("f/", { cursor, waitMs: 50_000 });
      await files(index).delete(`f/${index}`);
      const page = await poll;
      assert.deepEqual(page.items, [{ name: `f/${index}`, file: null }]);
      cursor = page.cursor;
    }
    assert.deepEqual((await gateway.changes("f/", { cursor, waitMs: 1_000 })).items, []);
  }, { nodes: pool.nodes.map(({ url }) => url) });

  await pool.node(0).stop();
  await files(1).put("f/missed", "x");
  await assert.rejects(files(1).changes("f/", { cursor, patienceMs: 0 }), { code: "not_ready" });
  await pool.node(0).start();
  await pool.settled({ membersOnly: true });
  assert.deepEqual(await changedNames(1), ["f/missed"]);
});
