// Compares the figures that make a pool purge versions and trash with the bytes on its disks.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { parseSize } from "../../shared/base/units.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { bytesOf, store } from "../e2e/content.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const minuteMs = 60_000;

async function trash(node: LocalNode, name: string, content: Uint8Array, query = "") {
  await node.json(`/api/files/${name}${query}`, { method: "PUT", body: content });
  await node.json(`/api/files/${name}`, { method: "DELETE" });
}

async function trashedNames(node: LocalNode): Promise<string[]> {
  return (await node.json("/api/trash")).items.map(({ name }) => name).sort();
}

function put(node: LocalNode, path: string, body: object, method = "PUT") {
  const headers = { "content-type": "application/json" };
  return node.json(path, { method, headers, body: JSON.stringify(body) });
}

async function setShare(node: LocalNode, value: string): Promise<void> {
  await put(node, "/api/settings/versions-share?force=1", { value });
  await waitFor(3 * minuteMs);
}

async function storedBytes(pool: LocalPool): Promise<number> {
  const all = await Promise.all(pool.nodes.map((node) => node.json("/api/status")));
  return all.reduce((sum, { used }) => sum + used, 0);
}

async function countedBytes(pool: LocalPool): Promise<number> {
  const all = await Promise.all(pool.nodes.map((node) => node.json("/api/workers")));
  return parseSize(/deleted files use at most ([^"]+)/.exec(JSON.stringify(all))[1]);
}

function warningOf(node: LocalNode): string | undefined {
  return node.look().health.problems.find(({ code }) => code === "retention_shortened")?.message;
}

for (const [nodes, form] of [[1, ""], [2, ""], [3, "?need=2&replicas=2"]] as const) {
  simulatedTest(`trash counts with its stored bytes on ${nodes} nodes${form}`, async () => {
    await using pool = await LocalPool.start({ nodes, flags: ["--capacity=32MiB"] });
    const node = pool.node(0);
    await put(node, "/api/settings/keep-versions?force=1", { value: "1d" });
    for (const seed of [1, 2, 3]) await store(node, "old/edited", bytesOf(seed, MiB));
    node.machine.world.epochMs += 25 * 60 * minuteMs;
    await pool.settled();
    const before = await storedBytes(pool);
    await trash(node, "a/copy-of-current", bytesOf(3, MiB));
    await trash(node, "a/twin", bytesOf(4, MiB), form);
    await trash(node, "b/twin", bytesOf(4, MiB), form);
    await trash(node, "b/single", bytesOf(5, MiB), form);
    await setShare(node, "7");
    const ratio = await countedBytes(pool) / (await storedBytes(pool) - before);
    assert.ok(Math.abs(ratio - 1) < 0.01, `counted ${ratio} times the stored bytes`);
    assert.equal((await trashedNames(node)).length, 4);
    assert.equal(warningOf(node), undefined);
  });
}

simulatedTest("a full pool keeps its trash until someone empties it", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: ["--capacity=8MiB"] });
  const node = pool.node(0);
  await store(node, "notes", bytesOf(1, 2 * MiB + MiB / 2));
  await trash(node, "video", bytesOf(2, 5 * MiB));
  await waitFor(17 * minuteMs);
  assert.deepEqual(await trashedNames(node), ["video"]);
  const refusal = await node.fetch("/api/files/more", { method: "PUT", body: bytesOf(3, MiB) });
  assert.equal(refusal.status, 507);
  assert.match(await refusal.text(), /trash holds 5.24 MB, which emptying it frees/);
  await node.json("/api/trash", { method: "DELETE" });
  await waitFor(5_000);
  const next = await node.fetch("/api/files/more", { method: "PUT", body: bytesOf(3, MiB) });
  assert.match(await next.text(), /; 5\.\d+ MB of unused blocks await deletion[^;]*Space page"/);
  await waitFor(5 * minuteMs);
  await store(node, "more", bytesOf(3, MiB));
});

simulatedTest("versions that share most of their blocks do not displace the trash", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: ["--capacity=32MiB"] });
  const node = pool.node(0);
  await trash(node, "vm/notes", bytesOf(1, 1_000));
  const image = bytesOf(2, 3 * MiB + 1);
  for (let edit = 0; edit < 4; edit++) await store(node, "vm/image", image.with(-1, edit));
  await setShare(node, "5");
  assert.ok(await countedBytes(pool) > 2 * await storedBytes(pool));
  assert.deepEqual(await trashedNames(node), ["vm/notes"]);
});

simulatedTest("a quota ignores copies of a current file, and reports what it purges", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await put(node, "/api/buckets/docs", { quota: 3_000 });
  await trash(node, "docs/only", bytesOf(1, 1_000));
  await store(node, "docs/current", bytesOf(2, 1_000));
  for (let copy = 0; copy < 5; copy++) await trash(node, `docs/copy${copy}`, bytesOf(2, 1_000));
  assert.ok((await trashedNames(node)).includes("docs/only"));
  const advice = async () => (await node.json("/api/health")).advice ?? [];
  await waitFor(minuteMs);
  assert.deepEqual(await advice(), []);
  for (let seed = 3; seed < 7; seed++) await trash(node, `docs/new${seed}`, bytesOf(seed, 1_000));
  const remaining = await trashedNames(node);
  assert.ok(!remaining.includes("docs/only"));
  assert.equal(remaining.filter((name) => name.startsWith("docs/new")).length, 4);
  await waitFor(minuteMs);
  const [{ message }] = await advice();
  assert.match(message, /^Some deleted files in docs\/ were purged after \d+ \w+ instead of 30/);
  assert.match(message, /because the trash alone exceeded/);
  assert.equal(warningOf(node), undefined);
});

simulatedTest(
  "a quota purges earlier versions, and no deleted file while the trash fits",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const past = (name: string) => node.json(`/api/files/${name}?view=versions`);
    await put(node, "/api/buckets/docs", { quota: 5_000 });
    await trash(node, "docs/expired", bytesOf(20, 2_000));
    node.machine.world.epochMs += 31 * 24 * 60 * minuteMs;
    await pool.settled();
    await store(node, "docs/photo", bytesOf(21, 500));
    await trash(node, "docs/photo", bytesOf(1, 1_000));
    await trash(node, "docs/displaced", bytesOf(2, 1_000));
    await waitFor(minuteMs);
    await store(node, "docs/displaced", bytesOf(3, 10));
    // The photo's content is also an earlier version of the mailbox, and newer there.
    for (const seed of [1, 4, 5, 6, 7, 8, 9, 10, 11]) {
      await waitFor(minuteMs);
      await store(node, "docs/mailbox", bytesOf(seed, 1_000));
    }
    assert.deepEqual(await trashedNames(node), ["docs/displaced", "docs/photo"]);
    assert.deepEqual((await past("docs/photo")).items.map(({ size }) => size), [1_000]);
    const earlier = (await past("docs/mailbox")).items.filter(({ replacedAt }) => replacedAt);
    assert.equal(earlier.length, 3, "the newest versions fill the rest of the limit");
    await waitFor(minuteMs);
    const advice = (await node.json("/api/health")).advice.filter(({ code }) =>
      code.startsWith("quota")
    );
    assert.deepEqual(advice.map(({ message }) => message.slice(0, 30)), [
      "Some earlier versions in docs/",
    ]);
  },
);

simulatedTest("versions-share purges a folder's earlier versions before its trash", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: ["--capacity=32MiB"] });
  const node = pool.node(0);
  await trash(node, "docs/photo", bytesOf(1, MiB));
  await waitFor(10_000);
  for (const seed of [2, 3, 4]) await store(node, "docs/mailbox", bytesOf(seed, MiB));
  await setShare(node, "5");
  assert.deepEqual(await trashedNames(node), ["docs/photo"]);
  assert.match(warningOf(node), /exceeded their share/);
});

simulatedTest("every node reports an early purge, even after a restart", async () => {
  await using pool = await LocalPool.start({ nodes: 2, flags: ["--capacity=32MiB"] });
  await trash(pool.node(0), "older", bytesOf(1, MiB));
  await waitFor(10_000);
  await trash(pool.node(0), "newer", bytesOf(2, MiB));
  await setShare(pool.node(0), "5");
  assert.deepEqual(await trashedNames(pool.node(0)), ["newer"]);
  for (const node of pool.nodes) await node.stop();
  await Promise.all(pool.nodes.map((node) => node.start()));
  await waitFor(minuteMs);
  for (const node of pool.nodes) {
    assert.match(warningOf(node), /purged after \d+ \w+ instead of 30 days, because they exceeded/);
  }
});
