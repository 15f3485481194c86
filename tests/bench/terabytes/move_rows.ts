// The rows of the `terabytes` benchmark that move, convert or check all blocks of a pool.

import assert from "node:assert/strict";
import { MiB } from "../../../shared/base/limits.ts";
import { until } from "../../e2e/until.ts";
import { ModelPool } from "./model_pool.ts";
import type { ModelRows } from "./model_row.ts";

/** Every block crosses the network several times, so the pool is smaller than the other model. */
const share = 1 / 16;
/** A file needs 1 MiB of real bytes to be erasure-coded. */
const videoLeaves = 1_024;

export const moveRows: ModelRows = {
  async moves(model) {
    const leaves = model.gib * 1_024 * share;
    await using pool = new ModelPool({ ...model, cacheBytes: model.cacheBytes * share });
    for (let count = 0; count < 3; count++) await pool.addNode();
    await pool.addFile("images/huge.img", leaves / 2);
    for (let at = 0; at < leaves / 2 / videoLeaves; at++) {
      await pool.addFile(`videos/${at}.mp4`, videoLeaves);
    }
    await pool.settle();

    async function measure(name: string, blocks: number, work: () => Promise<unknown>) {
      const before = pool.usage();
      await work();
      const { seeks, cpuSeconds, peakBytes } = pool.usage();
      const each = seeks.map((total, at) => (total - (before.seeks[at] ?? 0)) / blocks);
      const note = `by node: ${each.map((one) => one.toFixed(2)).join(", ")}; first node: ` +
        `${(cpuSeconds - before.cpuSeconds).toFixed(1)} s CPU, peak ${
          Math.round(peakBytes / MiB)
        } MiB`;
      model.add(`${name}, per block of ${blocks}`, Math.max(...each), "seeks", note);
    }

    // With two copies on four nodes, each node has half of the leaves.
    await measure("rebalance after a join", leaves / 2, async () => {
      await pool.addNode();
      await pool.settle();
    });
    await measure("heal --read", leaves / 2, () => pool.runJob("POST", "/api/heal/read"));
    await measure("leave", leaves / 2, () => pool.runJob("POST", "/api/nodes/node-2/leave"));
    for (const [folder, name] of [["images", "one huge file"], ["videos", "videos"]]) {
      const convert = () =>
        pool.runJob("PUT", `/api/policies/${folder}?force=1`, { need: 2, replicas: 2 });
      await measure(`conversion of ${name} to 2+1`, leaves / 2, convert);
    }
    await pool.nodes[2].stop();
    await until("an offline node", async () => {
      const { items } = await pool.request("GET", "/api/nodes");
      return items.filter(({ state }) => state === "alive").length === 2;
    });
    await measure("forget", leaves, async () => {
      const { done, mayBeLost } = await pool.request("POST", "/api/nodes/node-3/forget");
      assert.ok(done && mayBeLost.blocksChecked >= leaves);
    });
    await pool.verifyFiles();
  },
};
