// Real nodes keep 10 GB intact through a join, a resize, a kill and a leave. The test needs about
// 45 GB of free space. `-- --gb=1` runs it with a tenth of the bytes.

import assert from "node:assert/strict";
import { digestOfBody, digestOfSeed, pushStream } from "../e2e/content.ts";
import { filePath } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { cliOf, presentProgram } from "../release/releases.ts";

const gigabytes = Number(Deno.args.find((arg) => arg.startsWith("--gb="))?.split("=")[1] ?? 10);
const totalBytes = gigabytes * 1e9;
const stepMsMax = 30 * 60_000;
const shares = [0.5, ...Array(9).fill(0.045), ...Array(190).fill(0.0005)];
const files = shares.map((share, seed) => ({
  name: `real/${seed}`,
  seed,
  size: Math.round(share * totalBytes),
}));

Deno.test(`${gigabytes} GB survive a join, a resize, a kill and a leave`, async (test) => {
  const flags = [`--capacity=${Math.round(1.4 * totalBytes)}`, "--grace=1h"];
  await NodePool.with({ nodes: 3, flags }, async (pool) => {
    const first = pool.node(0);
    const cli = cliOf(presentProgram, {
      url: first.url,
      folder: pool.folder,
      timeoutMs: stepMsMax,
    });
    const step = async (name, change) => {
      const hasPassed = await test.step(name, async () => {
        await change();
        await untilRepaired(first);
      });
      assert.ok(hasPassed, `the later steps depend on "${name}"`);
    };

    await step("upload", async () => {
      for (const file of files) {
        const response = await pushStream(first, file.name, file);
        assert.equal(response.status, 201, await response.text());
      }
    });
    await step("join", async () => {
      await pool.add().start();
      await pool.settled({ membersOnly: true });
    });
    await step("resize", async () => {
      const capacity = Math.round(0.6 * totalBytes);
      assert.ok((await pool.node(1).json("/api/status")).used > capacity);
      await cli("resize", "n1", `${capacity}`);
      assert.ok((await pool.node(1).json("/api/status")).used <= capacity);
    });
    await step("kill", async () => {
      await cli("kill", "n2");
      await pool.node(2).ended();
      await assertIntact(first, files[1]);
      await pool.node(2).start();
      await pool.settled({ membersOnly: true });
    });
    await step("leave", async () => {
      await cli("leave", "n1");
      assert.equal(await pool.node(1).ended(), 0);
    });
    await step("download through the node that joined", async () => {
      for (const file of files) await assertIntact(pool.node(3), file);
    });
    const peaks = pool.nodes.filter((node) => node.running).map((node) => node.peakMemory());
    console.log(`  peak memory of a node: ${Math.round(Math.max(...peaks) / 2 ** 20)} MiB`);
  });
});

/** Waits until no node fetches blocks, and then counts every file's copies exactly. */
async function untilRepaired(node) {
  let state;
  await until("the end of all repairs", async () => {
    const { items } = await node.json("/api/nodes");
    const { blocksShort } = await node.json("/api/health");
    const phases = items.filter((row) => row.state === "alive").map((row) => row.phase.phase);
    state = { blocksShort, phases };
    return blocksShort === 0 && phases.every((phase) => ["seeding", "full"].includes(phase));
  }, { withinMs: stepMsMax, everyMs: 2_000, detail: () => JSON.stringify(state) });
  for (const { name } of files) {
    const { replicas } = await node.json(`${filePath(name)}?view=info`, stepMsMax);
    assert.ok(replicas.least >= 3, `${name} has ${replicas.least} copies`);
  }
}

async function assertIntact(node, { name, seed, size }) {
  const response = await node.request(filePath(name));
  assert.equal(response.status, 200, name);
  assert.deepEqual(await digestOfBody(response.body), { size, digest: digestOfSeed(seed, size) });
}
