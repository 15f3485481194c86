// The plans and jobs of simulated nodes with several pages of blocks. Leaves are tiny, and nodes
// overstate their number of blocks, so that they behave as large nodes do.

import assert from "node:assert/strict";
import { BlockSpace } from "../../server/engine/blocks/store/block_space.ts";
import { JobCheckpoints } from "../../server/engine/upkeep/admin/job_checkpoints.ts";
import { GiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { type LocalNode, LocalPool } from "../pool/local_pool.ts";
import { importLeaves } from "../pool/tiny_leaves.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { RowCounter } from "./row_counter.ts";

const post = { method: "POST" };
const put = (body) => ({
  method: "PUT",
  headers: { "content-type": "application/json" },
  body: JSON.stringify(body),
});
const patience = { everyMs: 200, withinMs: 300_000 };
const plansOf = ({ nodes }: LocalPool) => ({
  [`/api/nodes/${nodes[0].name}/capacity`]: put({ bytes: GiB / 16 }),
  [`/api/nodes/${nodes[0].name}/leave`]: post,
  [`/api/nodes/${nodes[1].name}/leave`]: post,
  [`/api/nodes/${nodes[0].name}/kill`]: post,
  "/api/policies": put({ need: 2, replicas: 2 }),
});

/** Wraps a method until the result is disposed. */
function wrap(prototype, name, wrapper) {
  const original = prototype[name];
  prototype[name] = function (...args) {
    return wrapper.call(this, original.apply(this, args), ...args);
  };
  return { [Symbol.dispose]: () => void (prototype[name] = original) };
}

async function addFile(node: LocalNode, name: string, leaves: number): Promise<string> {
  const texts = Array.from({ length: leaves }, (_, index) => `${name} ${index}`.padEnd(64));
  const root = await importLeaves(node.url, texts);
  await node.json(`/api/files/${name}?from=${root}`, { method: "PUT" });
  await waitFor(15_000);
  return texts.join("");
}

/** The totals per slot stop growing at 16,384 rows, which this pool is too small to show. */
function rowsOf(reads: RowCounter): number {
  return reads.take().entries().filter(([query]) => !query.includes("FROM tally"))
    .reduce((sum, [, rows]) => sum + rows, 0);
}

/**
 * Starts a job, and kills and restarts its node after the first page of each of these passes.
 * @returns the positions that each pass has saved
 */
async function runWithCrashes(node: LocalNode, { path, passes, isDone }) {
  const positions = Object.fromEntries(passes.map((pass) => [pass, []]));
  let mustCrash = false;
  using _ = wrap(JobCheckpoints.prototype, "save", async function (saving, pass, stateOf) {
    await saving;
    const position = stateOf()?.after ?? stateOf()?.state?.slot;
    if (position === undefined || positions[pass].push(position) > 1) return;
    await this.flush();
    mustCrash = true;
    await new Promise(() => undefined);
  });
  node.fetch(path, post).then((response) => response.text()).catch(() => undefined);
  for (const pass of passes) {
    await until(`the first page of the ${pass}`, () => mustCrash, patience);
    mustCrash = false;
    node.kill();
    await node.start();
  }
  await until("the end of the job", isDone, patience);
  return positions;
}

simulatedTest("large nodes plan without reading blocks, and resume their jobs", async (t) => {
  using reads = new RowCounter();
  using _ = wrap(BlockSpace.prototype, "use", (use) => ({ ...use, blocks: 2_000 * use.blocks }));
  await using pool = await LocalPool.start({ nodes: 4, flags: ["--replicas", "2"] });
  const node = pool.node(0);
  const hasEnded = (kind: string) => async () => {
    const job = (await node.json("/api/jobs?ended=1")).items.find((one) => one.kind === kind);
    assert.notEqual(job?.state, "failed", job?.note);
    return job?.state === "done" && job;
  };
  const files = {};

  await t.step("no plan reads more rows with three times the blocks", async () => {
    const before = {};
    for (const [name, leaves] of [["a", 500], ["b", 1_000]]) {
      files[name] = await addFile(node, name, leaves);
      for (const [path, init] of Object.entries(plansOf(pool))) {
        reads.take();
        await node.json(`${path}?dry-run=1`, init);
        const rows = rowsOf(reads);
        before[path] ??= rows;
        assert.ok(rows <= before[path] + 60, `${path}: from ${before[path]} to ${rows} rows`);
      }
    }
  });

  await t.step("a leave repeats no page after a crash in each of its passes", async () => {
    const positions = await runWithCrashes(pool.node(3), {
      path: `/api/nodes/${pool.node(3).name}/leave`,
      passes: ["plan", "transfer", "check", "final check"],
      isDone: hasEnded("leave"),
    });
    assert.equal(new Set(positions.transfer).size, 2);
    for (const pass of ["plan", "check", "final check"]) {
      assert.equal(positions[pass].length, 2, pass);
    }
    await pool.node(3).stop();
  });

  await t.step("forget, which must check every block, resumes at its slot", async () => {
    await pool.node(2).stop();
    await waitFor(5_000);
    const { losses } = await runWithCrashes(node, {
      path: `/api/nodes/${pool.node(2).name}/forget`,
      passes: ["losses"],
      isDone: hasEnded("forget"),
    });
    assert.ok(losses[1] > losses[0]);
    assert.equal(losses.length, 4, "two pages, and two files that match their checksums");
    for (const [name, text] of Object.entries(files)) {
      assert.equal(await (await node.fetch(`/api/files/${name}`)).text(), text);
    }
  });
});
