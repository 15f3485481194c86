// In a pool of one, a key is acknowledged after its vote, and reaches the catalog later.

import assert from "node:assert/strict";
import { simulatedTest } from "../sim/world/simulate.ts";
import { operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest(
  "a lone node lists each acknowledged change of a key, even after a crash",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const [node, { send }] = [pool.node(0), operate(pool)];
    const list = async () =>
      (await send("GET /api/kv")).items.map(({ key }: { key: string }) => key);
    await send("PUT /api/kv/first", "1");
    assert.deepEqual(await list(), ["first"]);
    for (const [key, crash] of [["killed", "kill"], ["unpowered", "cut"]]) {
      const [replaced] = await list();
      await send(`PUT /api/kv/${key}`, "2");
      await send(`DELETE /api/kv/${replaced}`);
      if (crash === "cut") node.machine.cutPower();
      else node.kill();
      await node.start();
      await pool.settled({ membersOnly: true });
      assert.deepEqual(await list(), [key]);
    }
  },
);
