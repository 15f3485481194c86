// The cases of docs/disasters.md that need several nodes, each with the commands of the page.
// The two worst ones are in tests/e2e/disasters_test.ts.

import assert from "node:assert/strict";
import { store } from "../e2e/content.ts";
import {
  assertFilled,
  commandsFor,
  copyFolder,
  fill,
  refusal,
  removeDatabase,
  send,
  skyring,
  type,
  untilAway,
  zeroPages,
} from "../e2e/disaster_steps.ts";
import { freePort } from "../e2e/free_port.ts";
import { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";

type Three = readonly [attic: NodeChild, desk: NodeChild, garage: NodeChild];

function disaster(
  heading: string,
  run: (nodes: Three, more: { pool: NodePool; lines: string[][]; ids: string[] }) => Promise<void>,
  name = heading,
): void {
  const place = (index: number) => ({ name: ["attic", "desk", "garage"][index] ?? "" });
  Deno.test(name, () =>
    NodePool.with({ nodes: 3, place }, async (pool) => {
      const nodes = [pool.node(0), pool.node(1), pool.node(2)] as const;
      await fill(nodes[0]);
      for (const node of nodes) await assertFilled(node);
      assert.equal((await skyring(nodes[0], "heal")).code, 0);
      const ids = await Promise.all(nodes.map(async (node) => (await node.json("/api/status")).id));
      await run(nodes, { pool, lines: commandsFor(heading), ids });
    }));
}

const withId = (line: readonly string[] = [], id = "") =>
  line.map((word) => word.replace("OLD-ID", id));

disaster("Some databases are lost", async (nodes, { lines: [renew, forget], ids }) => {
  const [attic, desk, garage] = nodes;
  await Promise.all([attic.stop(), desk.stop()]);
  removeDatabase(attic);
  zeroPages(desk, ["catalog"]);
  assert.match(await refusal(attic), /but no database/);
  for (const node of [attic, desk]) await type(node, renew);
  const answer = await attic.request("/api/files/new", { method: "PUT", body: "a" });
  assert.equal(answer.status, 503, await answer.text());
  await untilAway(garage, ids.slice(0, 2));
  for (const id of ids.slice(0, 2)) await type(garage, withId(forget, id));
  for (const node of nodes) await assertFilled(node);
});

disaster("All addresses have changed", async (old, { pool }) => {
  await Promise.all(old.map((node) => node.stop()));
  const moved = old.map(({ options }) => {
    const flags = options.flags.filter((flag) => !flag.startsWith("--join"));
    return new NodeChild({ ...options, flags, port: freePort(), p2pPort: freePort() });
  });
  pool.nodes.splice(0, 3, ...moved);
  await pool.node(0).start();
  const [join] = commandsFor("All addresses have changed", {
    "http://attic:8080": pool.node(0).url,
  });
  for (const node of moved.slice(1)) await type(node, join);
  await pool.settled({ membersOnly: true });
  for (const node of moved) await assertFilled(node);
});

async function rollBack(node: NodeChild): Promise<void> {
  await node.kill();
  await Deno.remove(node.data, { recursive: true });
  await Deno.rename(`${node.data}-snapshot`, node.data);
}

async function takeSnapshot(node: NodeChild): Promise<void> {
  node.signal("SIGSTOP");
  await copyFolder(node.data, `${node.data}-snapshot`).finally(() => node.signal("SIGCONT"));
}

disaster("A snapshot was rolled back", async ([attic, desk], { lines, ids: [old = ""] }) => {
  await takeSnapshot(attic);
  await store(desk, "later", "after the snapshot");
  await rollBack(attic);
  for (const line of lines) await type(attic, line);
  await untilAway(desk, [old]);
  await type(desk, ["skyring", "forget", old]);
  await assertFilled(attic);
  assert.equal(await send(attic, "GET /api/files/later"), "after the snapshot");
});

disaster("A snapshot was rolled back", async (nodes, { pool, lines: [remove, start = []] }) => {
  const [attic, desk, garage] = nodes;
  await takeSnapshot(attic);
  await store(garage, "later", "after the first snapshot");
  await until(
    "all to list it",
    async () => (await desk.json("/api/files?prefix=later")).items?.[0],
  );
  for (const node of [desk, garage]) await takeSnapshot(node);
  await Promise.all(nodes.map(rollBack));
  for (const node of nodes) {
    await type(node, remove);
    await type(node, [...start, "--new-pool"]);
  }
  await pool.settled({ membersOnly: true });
  for (const node of nodes) await assertFilled(node);
  assert.equal(await send(attic, "GET /api/files/later"), "after the first snapshot");
}, "Snapshots of all machines were rolled back");

Deno.test("A snapshot of the only node was rolled back", () =>
  NodePool.with({ nodes: 1 }, async (pool) => {
    const node = pool.node(0);
    await fill(node);
    await takeSnapshot(node);
    await rollBack(node);
    for (const line of commandsFor("A snapshot was rolled back")) await type(node, line);
    await assertFilled(node);
  }));
