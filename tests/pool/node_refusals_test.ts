// Administrative requests that real nodes must refuse, because they could lose data.

import assert from "node:assert/strict";
import { get, store } from "../e2e/content.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("the last node can neither leave nor forget itself", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await store(node, "a", "a");
  for (const [command, reason] of [["leave", /last node/], ["forget", /cannot forget itself/]]) {
    const response = await node.fetch(`/api/nodes/n0/${command}?force=1`, { method: "POST" });
    assert.match(await response.text(), reason);
    assert.equal(response.status, 409);
  }
  assert.equal((await get(node, "a")).text, "a");
});

simulatedTest("one of two simultaneous changes of a setting is refused", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  // A slow disk lets both requests read the setting before either has written it.
  pool.node(0).machine.disk.fsyncMs = 200;
  // Each raises the default, but one would lower the other's value without a confirmation.
  const texts = await Promise.all(["90d", "60d"].map(async (value) => {
    const response = await pool.node(0).fetch("/api/settings/keep-versions", {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ value }),
    });
    return await response.text();
  }));
  assert.equal(texts.filter((text) => text.includes("has just changed it")).length, 1, `${texts}`);
});

simulatedTest("a node without a quorum does not list its records for a backup", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await store(pool.node(0), "a", "a");
  for (const node of pool.nodes.slice(1)) node.kill();
  const response = await pool.node(0).fetch("/api/backup/records");
  assert.match(await response.text(), /Cannot list all files for the backup/);
  assert.equal(response.status, 504);
});

simulatedTest("a backup and a restore fail if they lose the quorum midway", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const node = pool.node(0);
  for (const key of ["a", "b"]) await node.fetch(`/api/kv/${key}`, { method: "PUT", body: key });
  const { items } = await (await node.fetch("/api/backup/records")).json();
  const { next } = await (await node.fetch("/api/backup/records?limit=1")).json();
  for (const other of pool.nodes.slice(1)) other.kill();
  const page = await node.fetch(`/api/backup/records?cursor=${next}`);
  assert.match(await page.text(), /Cannot list all files for the backup/);
  assert.equal(page.status, 504);
  const restore = () =>
    node.fetch("/api/backup/records", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ items }),
    });
  // Until the node notices that it is alone, it attempts each record.
  const attempted = await (await restore()).json();
  assert.deepEqual(attempted.items.map(({ outcome }) => outcome), ["failed", "failed"]);
  assert.match(await (await restore()).text(), /read_only|no_quorum/);
});

simulatedTest("a restarted node collects nothing while earlier holds may apply", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await store(node, "a", "a");
  for (const path of ["/api/files/a", "/api/trash"]) await node.fetch(path, { method: "DELETE" });
  await node.stop();
  const restartedAt = Date.now();
  await node.start();
  const { url, folder } = node;
  const { text } = await runVerb(["collect"], { url, folder, token: testToken });
  assert.match(text, /started less than a minute ago/);
  assert.ok(Date.now() - restartedAt >= 60_000, text);
});
