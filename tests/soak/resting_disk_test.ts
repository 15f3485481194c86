// An idle node must let its disk spin down, and postpone work until its daily maintenance.

import assert from "node:assert/strict";
import { bytesOf, store } from "../e2e/content.ts";
import { checkout } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";

Deno.test({
  ...needing(driveNeeds, "an idle node leaves its disk alone until the maintenance window"),
  async fn() {
    await using drive = await Drive.create();
    const program = { checkout, entry: "tests/soak/fast_forward_node.ts" };
    const flags = ["--keep=40m", "--keep-versions=0"];
    await NodePool.with({ nodes: 1, folder: drive.path, program, flags }, async (pool) => {
      const node = pool.node(0);
      let minutes = 0;
      const skipTo = async (target: number) => {
        while (minutes < target) {
          minutes += 30;
          node.signal("SIGUSR2");
          await until(`minute ${minutes}`, () => node.output().includes(`skipped ${minutes} `));
        }
        await drive.sync();
      };
      // Overwrite a file, so that its old block becomes due for garbage collection during the hour
      // in which the disk must stay idle.
      for (const seed of [1, 2]) await store(node, "file", bytesOf(seed, 5_000));
      await skipTo(30);
      const before = drive.counts();
      await skipTo(90);
      const { reads, writes } = drive.counts(before);
      assert.deepEqual({ reads, writes }, { reads: 0, writes: 0 });
      const workers = async () => JSON.stringify(await node.json("/api/workers"));
      assert.match(await workers(), /0 blocks \(0 B\) removed/);
      await skipTo(150);
      assert.match(await workers(), /1 block \(5\.00 kB\) removed/);
    });
  },
});
