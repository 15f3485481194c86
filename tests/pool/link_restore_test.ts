// A link that follows a file, opened on another node than the one that changes the file.

import assert from "node:assert/strict";
import { operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

simulatedTest("a link works on every node as soon as its file is restored", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const { send } = operate(pool);
  await send("PUT /api/files/docs/a", "shared");
  const wish = { names: ["docs/a"], follow: true, expires: Date.now() + 3_600_000 };
  const { pathname } = new URL((await send("POST /api/links", wish)).url, "http://pool");
  const visit = async (node) => await (await fetch(pool.node(node).url + pathname)).text();
  for (let round = 0; round < 10; round++) {
    const node = 1 + round % 2;
    await send("DELETE /api/files/docs/a");
    assert.match(await visit(node), /deleted/);
    await send("POST /api/trash?prefix=docs/a");
    assert.equal(await visit(node), "shared");
  }
});
