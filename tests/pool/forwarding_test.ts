// Real nodes in several homes, which share their uplinks for uploads and downloads.
// tests/sim/links/ has many more scenes, on a cheaper model.

import assert from "node:assert/strict";
import { MiB, profileIntervalMs } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import type { World } from "../sim/world/world.ts";
import { testBytes } from "../unit/server/engine/blocks/test_pool.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const fileBytes = 16 * MiB;

/** Returns a function that tells how many bytes a node has sent since this call. */
function countSentBytes({ network }: World): (node: LocalNode) => number {
  const sent = new Map<object, number>();
  const transitMs = network.transitMs.bind(network);
  network.transitMs = (from, to, bytes = 0) => {
    sent.set(from, (sent.get(from) ?? 0) + bytes);
    return transitMs(from, to, bytes);
  };
  return ({ machine }) => sent.get(machine) ?? 0;
}

/** A pool whose first node has measured its routes, and a function that uploads there. */
async function startHomes(world: World, { delayMs }: { readonly delayMs: number }) {
  const pool = await LocalPool.start({ nodes: 3 });
  const [entry, { network }] = [pool.node(0), world];
  // New connections forget the round trips of the saved pool.
  for (const node of pool.nodes) await node.stop();
  for (const { machine } of pool.nodes) {
    network.uplinks.set(machine, { delayMs, megabits: 20, isRemote: true });
  }
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled();
  for (const node of pool.nodes) await node.json("/api/workers/repair/pause", { method: "POST" });
  const sentBy = countSentBytes(world);
  let uploads = 0;
  const upload = async (name: string, size = fileBytes) => {
    const [body, before] = [testBytes(size, ++uploads), sentBy(entry)];
    const { replicas } = await entry.json(`/api/files/${name}`, { method: "PUT", body });
    return { body, least: replicas.least, uplinkCopies: (sentBy(entry) - before) / size };
  };
  await upload("first", 10 * MiB);
  await waitFor(5_000);
  return { pool, upload, [Symbol.asyncDispose]: () => pool[Symbol.asyncDispose]() };
}

async function usedBytesOf(node: LocalNode): Promise<number> {
  // A node's profile follows its store with a delay.
  await waitFor(2 * profileIntervalMs);
  const { items } = await node.json("/api/nodes");
  return items.find(({ name }) => name === node.name).used;
}

async function assertReads(
  pool: LocalPool,
  { name, body }: { readonly name: string; readonly body: Uint8Array },
): Promise<void> {
  await until("a quorum", async () => (await pool.node(2).fetch("/ready", { method: "HEAD" })).ok);
  const response = await pool.node(2).fetch(`/api/files/${name}`);
  assert.ok(Buffer.from(await response.bytes()).equals(body), `${name} differs`);
}

simulatedTest("an upload crosses the uplink once, and its copies are durable", async (_, world) => {
  await using homes = await startHomes(world, { delayMs: 7.5 });
  const { pool } = homes;
  const before = await Promise.all(pool.nodes.map(usedBytesOf));
  const { body, least, uplinkCopies } = await homes.upload("film");
  for (const { machine } of pool.nodes) machine.cutPower();
  assert.equal(least, 3);
  assert.ok(uplinkCopies < 1.3, `${uplinkCopies} copies crossed the uplink`);
  await Promise.all(pool.nodes.map((node) => node.start()));
  for (const at of [1, 2]) {
    assert.ok(await usedBytesOf(pool.node(at)) >= before[at] + fileBytes, `n${at}`);
  }
  pool.node(0).kill();
  await assertReads(pool, { name: "film", body });
});

simulatedTest("an upload survives a source that is cut off, or dies", async (_, world) => {
  await using homes = await startHomes(world, { delayMs: 7.5 });
  const { pool, upload } = homes;
  const [entry, victim, survivor] = pool.nodes;
  const killing = waitFor(3_000).then(() => victim.kill());
  const [{ body, least }] = await Promise.all([upload("dies"), killing]);
  assert.equal(least, 2);
  await victim.start();
  await pool.settled({ membersOnly: true });
  await victim.json("/api/workers/repair/pause", { method: "POST" });
  await waitFor(60_000);
  assert.ok((await upload("again")).uplinkCopies < 1.8, "forwarding did not resume");
  const cutting = waitFor(2_000)
    .then(() => world.network.partition([victim.machine], [survivor.machine]));
  assert.equal((await upload("cut")).least, 3);
  (await cutting)[Symbol.dispose]();
  await pool.settled({ membersOnly: true });
  entry.kill();
  await assertReads(pool, { name: "dies", body });
});

simulatedTest("on a LAN, the node that receives an upload sends every copy", async (_, world) => {
  await using homes = await startHomes(world, { delayMs: 0.2 });
  assert.ok((await homes.upload("film", 8 * MiB)).uplinkCopies >= 2);
});

simulatedTest("a download uses the uplinks of all its holders", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 5 });
  const body = testBytes(64 * MiB);
  await pool.node(0).json("/api/files/film", { method: "PUT", body });
  // The node with the fewest blocks lacks at least two fifths of them.
  const used = new Map<LocalNode, number>();
  for (const node of pool.nodes) used.set(node, await usedBytesOf(node));
  const [reader, ...holders] = pool.nodes.toSorted((one, other) => used.get(one) - used.get(other));
  for (const { machine } of pool.nodes) {
    const megabits = machine === reader.machine ? 100 : 10;
    world.network.uplinks.set(machine, { delayMs: 7.5, megabits, isRemote: true });
  }
  const sentBy = countSentBytes(world);
  const startedAt = performance.now();
  const bytes = await (await reader.fetch("/api/files/film")).bytes();
  assert.ok(Buffer.from(bytes).equals(body));
  const sent = holders.map(sentBy);
  const total = sent.reduce((sum, one) => sum + one);
  const megabits = total / 125 / (performance.now() - startedAt);
  const missing = body.length - used.get(reader);
  assert.ok(total < 1.1 * missing, `${total} bytes were sent for ${missing}`);
  assert.ok(Math.max(...sent) < total / 3, `the holders sent ${sent} bytes`);
  assert.ok(megabits >= 22, `${megabits} Mbit/s from four uplinks of 10`);
});
