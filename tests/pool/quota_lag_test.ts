// A quota decision must include every change that another node has already acknowledged.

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

simulatedTest("a quota refuses a write right after another node has used it up", async () => {
  const pool = await LocalPool.start({ nodes: 3 });
  const [one, other] = pool.nodes.map(({ url }) =>
    asking(url, { authorization: `Bearer ${testToken}` })
  );
  const body = "x".repeat(1_000);
  const { cid } = (await one("PUT /api/files/source/a", { body })).json;
  const upload = (name: string) => other(`PUT /api/files/${name}`, { body });
  const writes = {
    upload,
    copy: (name: string) => other(`PUT /api/files/${name}?from=${cid}`),
    parts: (name: string) =>
      other("POST /api/parts", { body: { name, size: 1_000, partBytes: 2 ** 20, key: name } }),
  };
  const useQuota = async (folder: string, quota: number) => {
    await one(`PUT /api/buckets/${folder}`, { body: { quota } });
    await waitFor(1_000);
    assert.equal((await one(`PUT /api/files/${folder}/first`, { body })).status, 201);
  };
  const statuses: Record<string, number> = {};
  for (const [folder, write] of Object.entries(writes)) {
    await useQuota(folder, 1_000);
    statuses[folder] = (await write(`${folder}/second`)).status;
  }
  assert.deepEqual(statuses, { upload: 507, copy: 507, parts: 507 });

  // All three seem to fit at first. Their provisional reservations must not block each other.
  await useQuota("many", 3_000);
  const answers = await Promise.all(["many/a", "many/b", "many/c"].map(upload));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [201, 201, 507]);
});
