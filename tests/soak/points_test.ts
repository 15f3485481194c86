// Coded files outlive every change of their nodes' points: pools that meet, and nodes that begin
// anew with their old blocks. And nodes that know no points never share a pool with them.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf, store } from "../e2e/content.ts";
import { removeDatabase, send, skyring } from "../e2e/disaster_steps.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";

const content = bytesOf(1, 5 * MiB + 17);
const secret = "--secret=secret-of-both-pools";

/** Stores the file `coded` as 2+1. */
async function storeCoded(node: NodeChild): Promise<void> {
  await send(node, `PUT ${filePath("coded")}?need=2&replicas=2`, { body: content });
  await untilWhole(node);
}

/** Waits until `coded` can be read, and has three shards at the points of their holders. */
async function untilWhole(node: NodeChild): Promise<void> {
  let info = "";
  await until(`the coded file at ${node.name}`, async () => {
    const { need, replicas } = JSON.parse(
      info = JSON.stringify(await node.json(`${filePath("coded")}?view=info`)),
    );
    return need === 2 && replicas.least >= 2;
  }, { everyMs: 500, detail: () => `${info}\n${node.output().slice(-3_000)}` });
  assertSameBytes(await (await node.request(filePath("coded"))).bytes(), content);
}

/** A collection removes no shard, and one node may fail. */
async function assertKept(nodes: readonly NodeChild[]): Promise<void> {
  const [first, last] = [nodes[0], nodes.at(-1)] as [NodeChild, NodeChild];
  for (const node of nodes) await untilWhole(node);
  await until("a collection", async () => (await skyring(first, "collect")).code === 0);
  await untilWhole(first);
  const { cid } = await first.json(`${filePath("coded")}?view=info`);
  await last.kill();
  assertSameBytes(await (await first.request(`/ipfs/${cid}`)).bytes(), content);
}

for (const isCodedElder of [true, false]) {
  Deno.test(`a coded pool meets ${isCodedElder ? "a younger" : "an elder"} pool of copies`, () => {
    const flags = [secret, `--group=meeting-${crypto.randomUUID().slice(0, 8)}`];
    const optionsOf = (isCoded: boolean) => ({
      nodes: isCoded ? 3 : 2,
      flags,
      place: (index: number) => ({ name: `${isCoded ? "coded" : "plain"}${index}` }),
    });
    return NodePool.with(
      optionsOf(isCodedElder),
      (elder) =>
        NodePool.with(optionsOf(!isCodedElder), async (younger) => {
          const [coded, plain] = isCodedElder ? [elder, younger] : [younger, elder];
          await storeCoded(coded.node(0));
          await store(plain.node(0), "copied", "copies");
          await younger.node(1).stop();
          await younger.node(1).start([`--join=${elder.node(0).url}`]);
          const nodes = [...plain.nodes, ...coded.nodes];
          await until("one pool", async () => {
            const all = await Promise.all(nodes.map((node) => node.json("/api/status")));
            return all.every(({ roster }) => roster?.members === nodes.length);
          }, { everyMs: 500 });
          await untilWhole(plain.node(0));
          assert.equal(await send(coded.node(0), `GET ${filePath("copied")}`), "copies");
          await assertKept(nodes);
        }),
    );
  });
}

Deno.test("all nodes lose their databases, and their shards move to new points", () =>
  NodePool.with({ nodes: 3 }, async (pool) => {
    await storeCoded(pool.node(0));
    await Promise.all(pool.nodes.map((node) => node.stop()));
    pool.nodes.forEach(removeDatabase);
    for (const node of pool.nodes) await node.start(["--renew", "--new-pool"]);
    await pool.settled({ membersOnly: true });
    await assertKept(pool.nodes);
  }));

Deno.test("one node is renewed, and its shards move to its new point", () =>
  NodePool.with({ nodes: 3 }, async (pool) => {
    const [first, renewed] = [pool.node(0), pool.node(1)];
    await storeCoded(first);
    const { id } = await renewed.json("/api/status");
    await renewed.stop();
    removeDatabase(renewed);
    await renewed.start(["--renew"]);
    await until("to forget it", async () => (await skyring(first, "forget", id)).code === 0);
    await pool.settled({ membersOnly: true });
    await assertKept(pool.nodes);
  }));

Deno.test("a node of the last release holds shards, and keeps them at its upgrade", async () => {
  const earlier = await programOf(lastRelease);
  await NodePool.with({ nodes: 2, flags: [secret] }, async (pool) => {
    const [first, old] = [pool.node(0), pool.add()];
    old.program = earlier;
    await old.start();
    await pool.settled({ membersOnly: true });
    await storeCoded(first);
    await untilWhole(old);
    await old.stop();
    old.program = presentProgram;
    await old.start();
    await pool.settled({ membersOnly: true });
    await untilWhole(old);
  });
});
