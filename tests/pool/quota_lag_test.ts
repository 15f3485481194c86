// A node must not refuse a write because it has yet to hear that another node has freed quota.

import assert from "node:assert/strict";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest("a full quota accepts a write right after another node has made room", async () => {
  const pool = await LocalPool.start({ nodes: 3 });
  const [one, other] = pool.nodes.map(({ url }) =>
    asking(url, { authorization: `Bearer ${testToken}` })
  );
  const put = async (name: string, letter: string) =>
    (await other(`PUT /api/files/team/${name}`, { body: letter.repeat(1_000) })).status;
  assert.equal(await put("a", "1"), 201);
  await one("PATCH /api/buckets/team", { body: { quota: 1_000 } });
  await waitFor(1_000);
  assert.equal(await put("b", "2"), 507);
  await one("POST /api/moves", { body: { from: "team/a", to: "team/b" } });
  assert.equal(await put("b", "3"), 200);
  await one("DELETE /api/files/team/b");
  assert.equal(await put("c", "4"), 201);
});
