// Tests which requests a pool accepts and refuses while one of its nodes is dead.

import assert from "node:assert/strict";
import { CatalogRecovery } from "../../server/engine/names/catalog_recovery.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { stamped } from "../http/html_forms.ts";

const post = { method: "POST" };

async function untilSeen(observer: LocalNode, id: string, state: string): Promise<void> {
  const isSeen = () => observer.look().nodes.some((row) => row.id === id && row.state === state);
  await until(`a node to be ${state}`, isSeen);
}

/** Starts three nodes with one file, and kills n2. */
async function startWithDeadNode(): Promise<LocalPool> {
  const pool = await LocalPool.start({ nodes: 3 });
  await pool.node(0).json("/api/files/a", { method: "PUT", body: "text" });
  const { id } = pool.node(2).running;
  pool.node(2).kill();
  await untilSeen(pool.node(0), id, "dead");
  return pool;
}

simulatedTest("forget is refused until a crashed node has recovered its file list", async () => {
  await using pool = await startWithDeadNode();
  const { prototype } = CatalogRecovery;
  const original = Object.getOwnPropertyDescriptors(prototype);
  Object.defineProperty(prototype, "isComplete", { get: () => false });
  const refusal = await pool.node(0).fetch("/api/nodes/n2/forget", post)
    .finally(() => Object.defineProperties(prototype, original));
  assert.match(await refusal.text(), /cannot update its list of files/);
  assert.equal((await pool.node(0).json("/api/nodes/n2/forget", post)).done, true);
});

simulatedTest(
  "the check of forget needs the file list of every node that is not dead",
  async () => {
    await using pool = await startWithDeadNode();
    const [node, { id }] = [pool.node(0), pool.node(1).running];
    pool.node(1).machine.cutPower();
    for (const [state, isComplete] of [["suspect", false], ["dead", true]] as const) {
      await untilSeen(node, id, state);
      const { mayBeLost } = await node.json("/api/nodes/n2/forget?dry-run=1", post);
      assert.equal(mayBeLost.complete, isComplete, state);
    }
  },
);

simulatedTest("the dashboard shares a file although a dead node's release is unknown", async () => {
  await using pool = await startWithDeadNode();
  const survivors = pool.running;
  for (const node of survivors) await node.stop();
  for (const node of survivors) await node.start();
  await pool.settled({ membersOnly: true });
  const body = stamped({ pick: "a", days: "1" });
  const page = await pool.node(0).fetch("/ui/forms/files/share", {
    ...post,
    body,
    redirect: "manual",
  });
  const text = await page.text();
  assert.equal(page.status, 303, /Cannot [^<]*/.exec(text)?.[0]);
  assert.equal((await pool.node(0).json("/api/links")).items.length, 1);
});
