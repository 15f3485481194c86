// A client that loses its cursor must list all its files again.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest("a cursor of the change feed survives a power failure", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const { files } = new SkyringClient(node.url, { token: testToken });
  for (const round of [1, 2, 3]) {
    await files.put(`before-${round}`, "text");
    const { cursor } = await node.json("/api/changes");
    await node.machine.cutPower();
    await node.start();
    await pool.settled();
    await files.put(`after-${round}`, "text");
    const { items } = await node.json(`/api/changes?cursor=${cursor}`);
    assert.deepEqual(items.map(({ name }) => name), [`after-${round}`]);
  }
});
