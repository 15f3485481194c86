// Checks that the rows which an action reads and writes do not grow with the blocks of a file or a
// node. It runs on simulated nodes, and includes their background work. Leaves are tiny.

import assert from "node:assert/strict";
import { StatementSync } from "node:sqlite";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { utf8Of } from "../../shared/base/bytes.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../shared/blocks/dag_builder.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "../pool/local_pool.ts";
import { simulate } from "../sim/world/simulate.ts";
import { RowCounter } from "./row_counter.ts";

const name = "images/huge.img";
const leafText = (index: number) => `${index}`.padEnd(64);

const paths = [
  ...["files", "part/files"].map((page) => `/ui/${page}?prefix=images/`),
  // The whole page adds a preview of 256 KiB, which is thousands of these leaves.
  ...["part/file", "part/share"].map((page) => `/ui/${page}?name=${name}`),
  ...["info&copies=0", "info&copies=estimate", "versions", "blocks"].map((view) =>
    `/api/files/${name}?view=${view}`
  ),
  ...["/", "/ui/nodes", "/ui/ring", "/api/health", "/api/nodes", "/api/files", "/metrics"],
];

async function request(node: LocalNode, path: string, init?: RequestInit): Promise<string> {
  const response = await node.fetch(path, init);
  const text = await response.text();
  assert.ok(response.ok, `${path}: ${response.status} ${text.slice(0, 200)}`);
  return text;
}

async function importLeaves(node: LocalNode, count: number): Promise<string> {
  const dag = createDagBuilder({ linksMax: 1_024, hash: hashBlock });
  const blocks = Array.from({ length: count }, (_, index) => {
    const bytes = utf8Of(leafText(index));
    const cid = cidOfDigest(hashBlock(bytes), "raw");
    return [{ cid, bytes }, ...dag.add({ cid, size: bytes.length })];
  }).flat();
  const { root, inner } = dag.finish();
  const sections = [...blocks, ...inner].flatMap((
    { cid, bytes },
  ) => [encodeCarSection(cid, bytes.length), bytes]);
  const body = Buffer.concat([encodeCarHeader(root), ...sections]);
  await request(node, "/api/cars", { method: "POST", body });
  return root;
}

/** Counts the rows that statements change, until it is disposed. */
function countWrites() {
  const { run } = StatementSync.prototype;
  const counter = { rows: 0, [Symbol.dispose]: () => void (StatementSync.prototype.run = run) };
  StatementSync.prototype.run = function (...params) {
    const result = run.apply(this, params);
    counter.rows += Number(result.changes);
    return result;
  };
  return counter;
}

/** Overwrites a byte of one leaf on a node's disk. */
function damageLeaf(node: LocalNode, index: number): void {
  const folder = `${node.folder}/blocks/segments`;
  for (const { name } of Deno.readDirSync(folder)) {
    const bytes = Buffer.from(Deno.readFileSync(`${folder}/${name}`));
    const at = bytes.indexOf(leafText(index));
    if (at >= 0) return Deno.writeFileSync(`${folder}/${name}`, bytes.fill(0, at, at + 1));
  }
  assert.fail("the node does not have the leaf");
}

function measureActions(leaves: number): Promise<Map<string, number>> {
  return simulate(1, async () => {
    using reads = new RowCounter();
    using writes = countWrites();
    const pool = await LocalPool.start({ nodes: 2 });
    const node = pool.node(0);
    const { files } = new SkyringClient(node.url, { token: testToken });
    await files.link(name, await importLeaves(node, leaves));
    await waitFor(130_000);
    // Rows that are cached in memory would not be counted.
    for (const one of pool.nodes) await one.stop();
    for (const one of pool.nodes) await one.start();
    await waitFor(70_000);
    const costs = new Map<string, number>();
    const measure = async (label: string, action: () => Promise<unknown>, deferredMs = 0) => {
      reads.take();
      writes.rows = 0;
      await action();
      await waitFor(deferredMs);
      costs.set(`${label}: written`, writes.rows);
      for (const [query, rows] of reads.take()) {
        // The totals per slot stop growing at 16,384 rows, which these pools are too small to show.
        if (!query.includes("FROM tally")) costs.set(`${label}: ${query}`, rows);
      }
    };
    const readLeaf = (index: number) => (one: LocalNode) =>
      request(one, `/api/files/${name}`, {
        headers: { range: `bytes=${64 * index}-${64 * index + 9}` },
      });
    for (const path of paths) await measure(path, () => request(node, path));
    await measure("first bytes", () => readLeaf(0)(node));
    await measure(
      "PROPFIND",
      () => request(node, "/dav/images/", { method: "PROPFIND", headers: { depth: "1" } }),
    );
    await measure("rename", () => files.move(name, "images/b.img"), 12_000);
    await measure("folder rename", () => files.move("images/", "old/"), 12_000);
    await measure("move", () => files.move("old/b.img", name), 12_000);
    await measure(
      "exact count",
      async () => assert.equal((await files.info(name)).replicas.least, 2),
      12_000,
    );
    for (const one of pool.nodes) damageLeaf(one, leaves - 1);
    await measure(
      "a lost block",
      () => Promise.allSettled(pool.nodes.map(readLeaf(leaves - 1))),
      30_000,
    );
    assert.match(await (await node.fetch("/api/health")).text(), /huge\.img/);
    await measure("delete", () => files.delete(name), 12_000);
    return costs;
  });
}

Deno.test("only an exact count reads more rows for a file with three times the blocks", async () => {
  const small = await measureActions(1_400);
  const grown = [...await measureActions(4_200)]
    .filter(([label, rows]) => rows > 1.5 * (small.get(label) ?? 0) + 60)
    .map(([label, rows]) => `${label} (from ${small.get(label)} to ${rows} rows)`);
  assert.ok(grown.some((line) => line.startsWith("exact count")), "lookups are counted");
  assert.deepEqual(grown.filter((line) => !line.startsWith("exact count")), []);
});
