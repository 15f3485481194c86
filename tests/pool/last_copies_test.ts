// Nodes that leave or shrink while the copies that should remain have rotted unnoticed.

import assert from "node:assert/strict";
import { namesIn } from "../../server/platform/disk/durable_file.ts";
import { codedBytesMin } from "../../shared/base/code_limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { importLeaves } from "./tiny_leaves.ts";
import { corrupt, storedOn } from "./years/data_folder.ts";

const textOf = (name: string, length = 5_000) => `content of ${name} `.padEnd(length, "text ");
const read = async (node, name: string) => await (await node.fetch(`/api/files/${name}`)).text();
const put = (node, path: string, body: string) =>
  node.json(`/api/files/${path}`, { method: "PUT", body });

function run(pool: LocalPool, line: string) {
  return runVerb(line.split(" "), { url: pool.node(0).url, token: testToken, folder: pool.folder });
}

/** Damages copies and pauses the scrub, so that only the job can find the damage. */
async function rot(node, texts: readonly string[]): Promise<void> {
  await node.json("/api/workers/scrubber/pause", { method: "POST" });
  await until("the copies", () => storedOn(node, texts).length === texts.length);
  corrupt(node, texts);
}

async function cutPowerInLastCheck(pool: LocalPool, leaver): Promise<void> {
  const countMembers = () => leaver.report().status.roster.members;
  const before = countMembers();
  await run(pool, `leave --erase --detach ${leaver.name}`);
  await until("its removal", () => countMembers() < before, { everyMs: 1 });
  leaver.machine.cutPower();
  assert.ok(!namesIn(leaver.folder).includes("left"));
}

for (const line of ["leave n1", "leave --erase n1"]) {
  simulatedTest(`${line} replaces a rotten last copy`, async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    await put(pool.node(0), "thesis", textOf("thesis"));
    await rot(pool.node(0), [textOf("thesis")]);
    const { code, text } = await run(pool, line);
    assert.equal(code, 0, text);
    await pool.node(1).running.exited;
    await pool.node(1).stop();
    assert.equal(await read(pool.node(0), "thesis"), textOf("thesis"));
  });
}

simulatedTest("leave stops and names the files if both copies are damaged", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const names = ["deleted", "thesis"];
  for (const name of [...names, "intact"]) await put(pool.node(0), name, textOf(name));
  await pool.node(0).json("/api/files/deleted", { method: "DELETE" });
  for (const node of pool.nodes) await rot(node, names.map((name) => textOf(name)));
  const { code, text } = await run(pool, "leave --erase n1");
  assert.match(
    text,
    /intact copy of 2 blocks\. Nothing was erased.* (deleted, thesis|thesis, del)/,
  );
  assert.notEqual(code, 0);
  assert.ok(!namesIn(pool.node(1).folder).includes("left"));

  await put(pool.node(0), "thesis", textOf("thesis"));
  assert.equal((await run(pool, "leave --erase n1")).code, 0);
  assert.equal(await read(pool.node(0), "thesis"), textOf("thesis"));
});

simulatedTest("a node whose last check finds a lost file rejoins after a restart", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const [stays, leaves] = pool.nodes;
  await put(stays, "thesis", textOf("thesis"));
  await rot(stays, []);
  await cutPowerInLastCheck(pool, leaves);
  for (const node of pool.nodes) corrupt(node, [textOf("thesis")]);
  await leaves.start();
  const { error } = await until(
    "the failure",
    async () => (await leaves.json("/api/jobs")).items.find(({ state }) => state === "failed"),
  );
  assert.match(error.detail, /Damaged files: thesis\. .* restart it first/);
  await leaves.stop();
  await leaves.start();
  await pool.settled({ membersOnly: true });
  assert.match((await run(pool, "leave --erase n1")).text, /Damaged files: thesis$/m);
  await stays.json("/api/files/thesis", { method: "DELETE" });
  assert.equal((await run(pool, "leave --erase n1")).code, 0);
});

for (const remedy of ["other content", "--force"]) {
  simulatedTest(`a repeated leave stops for a lost file, until ${remedy} is used`, async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    await put(pool.node(0), "thesis", textOf("thesis"));
    for (const node of pool.nodes) await rot(node, [textOf("thesis")]);
    for (let attempt = 0; attempt < 2; attempt++) {
      const { code, text } = await run(pool, "leave --erase n1");
      assert.match(text, /Nothing was erased.* Damaged files: thesis$/m);
      assert.notEqual(code, 0);
      await waitFor(40_000);
    }
    assert.equal(namesIn(`${pool.node(1).folder}/blocks/quarantine`).length, 1);
    const isForced = remedy === "--force";
    if (!isForced) await put(pool.node(0), "thesis", textOf("new thesis"));
    const { code, text } = await run(pool, `leave --erase ${isForced ? "--force " : ""}n1`);
    assert.equal(code, 0, text);
    assert.match(text, /other nodes have all its intact blocks/);
  });
}

simulatedTest("a sweep of the remaining disk repairs one block, and names a lost one", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const [stays, leaves] = pool.nodes;
  const texts = Array.from({ length: 600 }, (_, at) => textOf(`leaf ${at}`, 64));
  await stays.json(`/api/files/big?from=${await importLeaves(stays.url, texts)}`, {
    method: "PUT",
  });
  await put(stays, "lost", textOf("lost"));
  await rot(stays, [texts[590], textOf("lost")]);
  await rot(leaves, [textOf("lost")]);
  assert.match((await run(pool, "leave n1")).text, /Damaged files: lost$/m);
  assert.deepEqual(storedOn(stays, [texts[590]]), [texts[590]]);
});

simulatedTest("leave --force replaces a rotten shard before the last spare one goes", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [node, , leaver] = pool.nodes;
  const set = await run(pool, "policy coded 2+1 --force");
  assert.equal(set.code, 0, set.text);
  const body = textOf("coded", codedBytesMin);
  assert.equal((await put(node, "coded/file", body)).need, 2);
  await node.json("/api/workers/scrubber/pause", { method: "POST" });
  await waitFor(5_000);
  const path = `${node.folder}/blocks/segments/1`;
  const segment = await Deno.readFile(path);
  segment[segment.length - 10_000] ^= 1;
  await Deno.writeFile(path, segment);
  const { code, text } = await run(pool, "leave --force --erase n2");
  assert.equal(code, 0, text);
  await leaver.running.exited;
  assert.ok(await read(node, "coded/file") === body);
  assert.equal(namesIn(`${node.folder}/blocks/quarantine`).length, 1);
});

simulatedTest("resize keeps its copies until the new owner has read its own", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const [node, shrinks] = pool.nodes;
  const texts = Array.from({ length: 16 }, (_, at) => textOf(`${at}`, 250_000));
  for (const [at, body] of texts.entries()) await put(node, `${at}?replicas=1`, body);
  const moving = storedOn(shrinks, texts).filter((text) => storedOn(node, [text]).length === 0);
  const resized = run(pool, "resize n1 1MiB");
  await rot(node, moving);
  assert.equal((await resized).code, 0);
  assert.ok(storedOn(node, moving).length > 0, "it has found and replaced the damage");
  for (const [at, body] of texts.entries()) assert.ok(await read(node, `${at}`) === body);
});

simulatedTest("a node that is off for 20 days in its last check finishes", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [node, , leaver] = pool.nodes;
  for (const name of ["kept", "deleted"]) await put(node, name, textOf(name));
  await cutPowerInLastCheck(pool, leaver);
  await waitFor(20_000);
  await node.json("/api/files/deleted", { method: "DELETE" });
  for (let day = 0; day < 20; day++) {
    world.epochMs += 86_400_000;
    await waitFor(6_000);
  }
  await leaver.start();
  let exit;
  void leaver.running.exited.then((code) => exit = code);
  await until("its exit", () => exit !== undefined, { withinMs: 600_000 });
  await leaver.stop();
  assert.deepEqual([exit, namesIn(leaver.folder).sort()], [0, ["left", "lock"]]);
  assert.deepEqual((await node.json("/api/files")).items.map(({ name }) => name), ["kept"]);
  assert.equal(await read(node, "kept"), textOf("kept"));
});
