// Deleted files stay deleted when a computer or the whole pool returns after months.

import assert from "node:assert/strict";
import { cpSync, existsSync } from "node:fs";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("sync repeats an expired deletion, and asks after a rollback", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const laptop = `${pool.folder}/laptop`;
  const run = (...words) =>
    runVerb(words, { url: node.url, token: testToken, folder: pool.folder });
  const sync = (...flags) => run("sync", "--once", ...flags, laptop, "team");
  const put = (name) => node.json(`/api/files/team/${name}`, { method: "PUT", body: name });
  const stored = async () =>
    (await node.json("/api/files")).items.map(({ name }) => name).filter((name) =>
      name !== "team/"
    );
  await put("kept");
  await put("deleted");
  await sync();
  await node.json("/api/files/team/deleted", { method: "DELETE" });
  await node.stop();
  const snapshot = `${pool.folder}/snapshot`;
  cpSync(node.folder, snapshot, { recursive: true });
  world.epochMs += 45 * 86_400_000;
  await node.start();
  await pool.settled({ membersOnly: true });
  assert.equal((await run("collect")).code, 0);
  assert.equal((await sync()).code, 0);
  assert.ok(!existsSync(`${laptop}/deleted`));

  await put("lost");
  await sync();
  const rollBack = async () => {
    await node.stop();
    Deno.removeSync(node.folder, { recursive: true });
    cpSync(snapshot, node.folder, { recursive: true });
    await node.start();
    await pool.settled({ membersOnly: true });
  };
  // The file could also have been deleted and purged.
  await rollBack();
  const { code, text } = await sync();
  assert.equal(code, 1);
  assert.match(text, /content of 1 file in team\/: lost\./);
  assert.deepEqual(await stored(), ["team/kept"]);
  await sync("--reset");
  assert.deepEqual(await stored(), ["team/kept", "team/lost"]);
});

simulatedTest("a suspended node does not announce a file that was deleted", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [first, , sleeper] = pool.nodes;
  await sleeper.json("/api/files/deleted", { method: "PUT", body: "text" });
  {
    using _suspension = sleeper.machine.suspend();
    await world.root.sleep(2_000);
    await first.json("/api/files/deleted", { method: "DELETE" });
    // The other nodes keep comparing their catalogs, until they drop the tombstone.
    for (let days = 0; days < 40; days += 10) {
      world.epochMs += 10 * 86_400_000;
      await world.root.sleep(11_000);
    }
  }
  let complete = 0;
  for (let ms = 0; ms < 10_000; ms += 500) {
    for (const node of pool.nodes.toReversed()) {
      const response = await node.fetch("/api/files");
      const { items } = await response.json();
      if (!response.ok || response.headers.has("skyring-stale")) continue;
      assert.deepEqual(items, [], `after ${ms} ms on ${node.name}`);
      complete++;
    }
    await world.root.sleep(500);
  }
  assert.ok(complete > 0);
});

simulatedTest("a pool that is off for months keeps its last deletions", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const onEach = (init) =>
    Promise.all(pool.nodes.map((node) => node.json(`/api/files/${node.name}`, init)));
  for (const stop of ["suspended", "switched off"]) {
    await onEach({ method: "PUT", body: stop });
    await world.root.sleep(6_000);
    await onEach({ method: "DELETE" });
    if (stop === "switched off") { for (const node of pool.nodes) node.machine.cutPower(); }
    world.epochMs += 300 * 86_400_000;
    if (stop === "switched off") await Promise.all(pool.nodes.map((node) => node.start()));
    let complete = 0;
    for (let seconds = 0; seconds < 20; seconds++) {
      await world.root.sleep(1_000);
      for (const node of pool.nodes) {
        const response = await node.fetch("/api/files");
        const { items } = await response.json();
        if (!response.ok || response.headers.has("skyring-stale")) continue;
        assert.deepEqual(items, [], `${stop}, after ${seconds} s on ${node.name}`);
        complete++;
      }
    }
    assert.ok(complete > 0, stop);
  }
});
