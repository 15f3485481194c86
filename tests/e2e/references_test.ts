// The table of references on real nodes: after the last release has changed the catalog, after the
// file was damaged or lost, and after a crash. Each time the pool must count its blocks right,
// repair what is missing, and collect exactly what no file has.

import assert from "node:assert/strict";
import { join } from "node:path";
import { needing } from "../gate/needs.ts";
import { lastRelease, presentProgram, programOf, secretFlag } from "../release/releases.ts";
import type { NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const flags = ["--keep=2s", "--keep-versions=0s", "--grace=10m", secretFlag];

async function put(node: NodeChild, name: string): Promise<void> {
  await until(`${name} to be stored`, async () => {
    const response = await node.request(`/api/files/${name}`, { method: "PUT", body: name });
    await response.text();
    return response.ok;
  });
}

async function remove(node: NodeChild, name: string): Promise<void> {
  await until(`${name} to be deleted`, async () => {
    const response = await node.request(`/api/files/${name}`, { method: "DELETE" });
    await response.text();
    return response.ok || response.status === 404;
  });
}

/** Waits until each node holds one block for each name, and no other. Then reads them. */
async function assertHoldsExactly(pool: NodePool, names: ReadonlySet<string>): Promise<void> {
  for (const node of pool.nodes) {
    let last = "";
    await until(`${node.name} to hold ${names.size} blocks`, async () => {
      const { blocks, phase } = await node.json("/api/status");
      last = JSON.stringify([blocks, (await node.json("/api/workers?limit=100")).items], null, 1);
      return blocks.held === names.size && blocks.wanted === 0 && phase.phase === "seeding";
    }, { everyMs: 500, detail: () => last + node.output().slice(-2_000) });
  }
  for (const name of names) {
    assert.equal(await (await pool.node(0).request(`/api/files/${name}`)).text(), name);
  }
}

Deno.test({
  ...needing(["git"], "references follow the last release, damage and a crash"),
  fn: async (test) =>
    NodePool.with({ nodes: 2, flags, program: await programOf(lastRelease) }, async (pool) => {
      // A downgrade is possible only while one node stays on the last release.
      const [other, node] = [pool.node(0), pool.node(1)];
      await node.stop();
      node.program = presentProgram;
      await node.start();
      const file = join(node.data, "references.db");
      const names = new Set<string>();
      let next = 0;
      const change = async (through: NodeChild) => {
        for (const name of [...names].slice(0, 2)) {
          await remove(through, name);
          names.delete(name);
        }
        for (const name of [0, 1, 2, 3].map(() => `file-${next++}`)) {
          await put(through, name);
          names.add(name);
        }
      };
      await change(other);
      await assertHoldsExactly(pool, names);

      await test.step("damaged file", async () => {
        await node.stop();
        await Deno.writeFile(file, (await Deno.readFile(file)).fill(0x55, 4_096));
        await node.start();
        await until("the table to be made again", () => /references_rebuilt/.test(node.output()));
        await assertHoldsExactly(pool, names);
      });
      await test.step("last release, then a crash", async () => {
        await node.stop();
        node.program = await programOf(lastRelease);
        await node.start();
        await change(node);
        await node.stop();
        node.program = presentProgram;
        await node.start();
        await change(node);
        await node.kill();
        await node.start();
        await assertHoldsExactly(pool, names);
      });
      await test.step("lost file", async () => {
        await node.stop();
        await Deno.remove(file);
        await node.start();
        await assertHoldsExactly(pool, names);
      });
      for (const one of pool.nodes) assert.doesNotMatch(one.output(), /worker_failed.*references/);
    }),
});
