// The order of history on nodes whose wall clocks differ, and across restarts.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

type Node = ReturnType<LocalPool["node"]>;

async function save(node: Node, name: string): Promise<number> {
  return (await node.json(`/api/files/work/${name}`, { method: "PUT", body: name })).modifiedAt;
}

async function namesAt(node: Node, at: number): Promise<string[]> {
  const { items } = await node.json(`/api/files?prefix=work/&at=${at}`);
  return items.map(({ name }: { name: string }) => name.slice("work/".length));
}

async function restart(node: Node, { skewMs }: { skewMs: number }): Promise<void> {
  await node.stop();
  node.machine.skewMs = skewMs;
  await node.start();
}

simulatedTest("past views keep the order of requests to nodes with different clocks", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await restart(pool.node(1), { skewMs: 25_000 });
  await pool.settled({ membersOnly: true });
  const [names, times] = [[..."abcdef"], new Array<number>()];
  for (const [index, name] of names.entries()) times.push(await save(pool.node(index % 3), name));
  for (const [index, at] of times.entries()) {
    assert.deepEqual(await namesAt(pool.node(0), at), names.slice(0, index + 1));
  }

  // The only fast clock is gone when a node returns that has missed its last change.
  await pool.node(0).stop();
  const missedAt = await save(pool.node(1), "g");
  await pool.node(1).stop();
  await pool.node(0).start();
  await pool.settled({ membersOnly: true });
  assert.ok(await save(pool.node(0), "h") >= missedAt);
  await waitFor(70_000);
  assert.ok(await save(pool.node(2), "i") <= Date.now(), "the lead has worn off");
});

simulatedTest("a restart moves history neither ahead nor back", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await save(node, "a");
  await restart(node, { skewMs: 0 });
  await pool.settled({ membersOnly: true });
  assert.ok(await save(node, "b") <= Date.now());
  assert.deepEqual(await namesAt(node, Date.now()), ["a", "b"]);
  await waitFor(5_000);
  const lastAt = await save(node, "c");
  await restart(node, { skewMs: -20_000 });
  await pool.settled({ membersOnly: true });
  assert.ok(await save(node, "d") >= lastAt);
});
