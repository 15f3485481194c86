// Checks that the rows which an action reads and writes do not grow with the blocks of a file or a
// node. It runs on simulated nodes, and includes their background work. Leaves are tiny.

import assert from "node:assert/strict";
import { StatementSync } from "node:sqlite";
import { waitFor } from "../../shared/peer/wait.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "../pool/local_pool.ts";
import { importLeaves } from "../pool/tiny_leaves.ts";
import { simulate } from "../sim/world/simulate.ts";
import { sendEveryRequest } from "./every_request.ts";
import { RowCounter } from "./row_counter.ts";

const name = "images/huge.img";
/** The first leaf is as long as a preview, which would otherwise read thousands of tiny ones. */
const head = "-".repeat(256 * 1_024);
const leafText = (index: number) => `${index}`.padEnd(64);

const paths = ["info&copies=0", "info&copies=estimate", "versions", "blocks"]
  .map((view) => `/api/files/${name}?view=${view}`);

/**
 * Queries on the tables of blocks. Those on names depend on when background work happens to run,
 * and the totals per slot stop growing only at 16,384 rows.
 */
const onBlocks = /\b(FROM|INTO|UPDATE|JOIN) \w*(block|sums|uses|unused|segment|prefixes)/;

/** Loads the Bloom filter in the background. Stores over 128 GiB have none, which bounds it. */
const loadsFilter = /^SELECT cid FROM blocks WHERE cid > /;

async function request(node: LocalNode, path: string, init?: RequestInit): Promise<string> {
  const response = await node.fetch(path, init);
  const text = await response.text();
  assert.ok(response.ok, `${path}: ${response.status} ${text.slice(0, 200)}`);
  return text;
}

/** Counts the rows that statements change, until it is disposed. */
function countWrites() {
  const { run } = StatementSync.prototype;
  const counter = { rows: 0, [Symbol.dispose]: () => void (StatementSync.prototype.run = run) };
  StatementSync.prototype.run = function (...params) {
    const result = run.apply(this, params);
    if (onBlocks.test(this.sourceSQL)) counter.rows += Number(result.changes);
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
    const texts = Array.from({ length: leaves }, (_, index) => leafText(index));
    const { cid } = await files.link(name, await importLeaves(node.url, [head, ...texts]));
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
        if (onBlocks.test(query) && !loadsFilter.test(query)) costs.set(`${label}: ${query}`, rows);
      }
    };
    const readLeaf = (index: number) => (one: LocalNode) =>
      request(one, `/api/files/${name}`, {
        headers: { range: `bytes=${head.length + 64 * index}-${head.length + 64 * index + 9}` },
      });
    for (const path of paths) await measure(path, () => request(node, path));
    await measure("first bytes", () => readLeaf(0)(node));
    await measure("restart", () => node.stop().then(() => node.start()), 20_000);
    node.kill();
    await measure("start after a kill", () => node.start(), 20_000);
    await measure(
      "PROPFIND",
      () => request(node, "/dav/images/", { method: "PROPFIND", headers: { depth: "1" } }),
    );
    await sendEveryRequest(node.url, { name, cid, measure });
    await waitFor(15_000);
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
    .filter(([label, rows]) => rows > 1.5 * (small.get(label) ?? 0) + 200)
    .map(([label, rows]) => `${label} (from ${small.get(label)} to ${rows} rows)`);
  assert.ok(grown.some((line) => line.startsWith("exact count")), "lookups are counted");
  // A start checks the block index only if it reads the whole database anyway, up to 256 MiB.
  const isStartCheck = /^(restart|start after a kill): [^(]*\(SELECT count.* AS isIntact /s;
  const others = grown.filter((line) =>
    !line.startsWith("exact count") && !isStartCheck.test(line)
  );
  assert.deepEqual(others, []);
});
