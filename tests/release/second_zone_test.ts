// The last release put all three copies of some blocks on one of two machines. Its pool changes the
// placement rule by itself, but only once its last node has been upgraded.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { lastRelease, presentProgram, programOf, secretFlag } from "./releases.ts";

Deno.test({
  ...needing(["git"], "an upgrade gives a small second machine a copy of every file"),
  fn: async () => {
    const flagsOf = (index: number) => index === 3 ? ["--zone=second", "--capacity=1GiB"] : [];
    const options = {
      nodes: 4,
      program: await programOf(lastRelease),
      flags: [secretFlag],
      flagsOf,
    };
    await NodePool.with(options, async (pool) => {
      const [first, second] = [pool.node(0), pool.node(3)];
      const names: string[] = [];
      const store = async () => {
        for (let count = 0; count < 6; count++) {
          const name = `file-${names.length}`;
          const response = await first.request(`/api/files/${name}`, { method: "PUT", body: name });
          assert.ok(response.ok, await response.text());
          names.push(name);
        }
      };
      const hasSingleZone = async () =>
        (await first.json("/api/health")).problems.some(({ code }) => code === "single_zone");
      for (const node of pool.nodes) {
        await store();
        await until("the warning about the old rule", hasSingleZone);
        await node.stop();
        node.program = presentProgram;
        await node.start();
        await pool.settled({ membersOnly: true });
      }
      await until("the new rule", async () => !await hasSingleZone());
      await store();
      await until("every file on the second machine", async () => {
        const { items } = await second.json("/api/nodes");
        return items.find(({ name }) => name === second.name).blocks.held >= names.length;
      });
      for (const name of names) {
        assert.equal(await (await second.request(`/api/files/${name}`)).text(), name);
      }
    });
  },
});
