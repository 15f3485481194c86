// What needs many nodes, on one pool of eight: the ring, agreement on names and keys, a wide code,
// conversions, gossip, and one admin token for all.

import assert from "node:assert/strict";
import { encodeCursor } from "../../server/api/http/requests.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { MiB, nameBytesMax } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { readByName, readInAllWays, storeCoded } from "../e2e/coded_steps.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { withEdge } from "../e2e/edge_child.ts";
import { checkout } from "../e2e/node_child.ts";
import { lookUpOwners } from "../e2e/ring_steps.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, type LocalNode, LocalPool } from "./local_pool.ts";

Deno.test({
  ...inProcess,
  name: "eight nodes are one pool",
  async fn(test) {
    await using pool = await LocalPool.start({
      nodes: 8,
      flags: ["--zone=here", "--capacity=1GiB"],
    });
    const step = (name: string, run: (pool: LocalPool) => Promise<void>) =>
      test.step({ ...inProcess, name, fn: () => run(pool) });
    await step("lookups find the roster's owners", ({ nodes }) => lookUpOwners(nodes));
    await step("each node reads what another one has just acknowledged", readWrites);
    await step("no increment of a key is lost or doubled", countUp);
    await step("the example stores a set through all nodes, and checks it from each", runExample);
    await step("a policy converts stored files, and its end converts them back", convert);
    await step("gossip alone brings names to all catalogs", gossip);
    await step("a coded file is read in every way, also without two nodes", readCoded);
    await step("a new admin token reaches all nodes, also those that were off", changeToken);
  },
});

function clientAt({ url }: LocalNode): SkyringClient {
  return new SkyringClient(url, { token: testToken, patienceMs: 60_000 });
}

async function readWrites(pool: LocalPool): Promise<void> {
  const clients = pool.nodes.map(clientAt);
  for (const [round, { files }] of clients.entries()) {
    await files.put("newest", `version ${round}`);
    const read = clients.map(async ({ files }) => (await files.get("newest")).text());
    assert.deepEqual(await Promise.all(read), clients.map(() => `version ${round}`));
  }
}

/** Each client has its own count in the value, so it can repeat a change that got no answer. */
async function countUp(pool: LocalPool): Promise<void> {
  const increments = 3;
  await Promise.all(pool.nodes.map(async (node) => {
    const { keys } = clientAt(node);
    for (let count = 1; count <= increments; count++) {
      await until(
        `increment ${count} at ${node.name}`,
        () =>
          keys.update("visits", (old = "{}") => {
            const counts: Record<string, number> = JSON.parse(old);
            assert.ok([count - 1, count].includes(counts[node.name] ?? 0), old);
            return JSON.stringify({ ...counts, [node.name]: count });
          }).catch((error) => {
            if (!hasCode(error, "outcome_unknown")) throw error;
          }),
      );
    }
  }));
  const counts = JSON.parse((await clientAt(pool.node(0)).keys.get("visits"))?.text ?? "{}");
  assert.deepEqual(Object.values(counts), pool.nodes.map(() => increments));
}

async function runExample(pool: LocalPool): Promise<void> {
  const urls = pool.nodes.map(({ url }) => url);
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--no-check", "-A", "server/apps/example/main.ts", `${urls}`, "10"],
    cwd: checkout,
    env: { SKYRING_TOKEN: testToken },
  }).output();
  const [out = "", err = ""] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.equal(code, 0, err);
  assert.equal(out.match(/^checked 10 files from /gm)?.length, urls.length, out);
}

async function convert(pool: LocalPool): Promise<void> {
  const { files, policies } = clientAt(pool.node(0));
  const contents = new Map([1, 2].map((seed) => [`films/${seed}`, bytesOf(seed, 2 * MiB)]));
  const untilStoredAs = async (need: number | undefined) => {
    for (const [name, bytes] of contents) {
      await until(`the new form of ${name}`, async () => (await files.info(name)).need === need);
      assertSameBytes(await (await clientAt(pool.node(5)).files.get(name)).bytes(), bytes, name);
    }
    await until("the end of the conversion", async () => {
      return (await policies.list()).every(({ state }) => state === "done");
    });
  };
  for (const [name, bytes] of contents) await files.put(name, bytes);
  await policies.set("films", "3+2", { force: true });
  await untilStoredAs(3);
  await policies.unset("films", { force: true });
  await untilStoredAs(undefined);
}

async function gossip(pool: LocalPool): Promise<void> {
  const tellLoops = async (verb: "pause" | "resume") => {
    for (const node of pool.nodes) {
      for (const loop of ["catalog sync", "record sweep"]) {
        await node.json(`/api/workers/${loop}/${verb}`, { method: "POST" });
      }
    }
  };
  await tellLoops("pause");
  // Short messages are sent directly, so only a long name is gossiped by itself.
  for (const node of pool.nodes) {
    await clientAt(node).files.put(`news/${node.name}`.padEnd(nameBytesMax, "x"), "new");
  }
  // A later page of a list asks no other node.
  const ownCatalog = `/api/files?copies=0&prefix=news/&cursor=${encodeCursor("news/")}`;
  for (const node of pool.nodes) {
    await until(`all names at ${node.name}`, async () => {
      return (await node.json(ownCatalog)).items.length === pool.nodes.length;
    });
  }
  await tellLoops("resume");
}

async function readCoded(pool: LocalPool): Promise<void> {
  const first = pool.node(0);
  const file = await storeCoded(first.url);
  await readInAllWays(pool.node(1).url, file);
  await withEdge(pool, readByName);
  // An upload is answered before the last shard is stored.
  await until("six shards of each leaf", async () => {
    return (await first.json("/api/files/coded.bin?view=info")).replicas.least >= 3;
  });
  await Promise.all(pool.nodes.slice(-2).map((node) => node.stop()));
  await readInAllWays(pool.node(3).url, file);
}

async function changeToken(pool: LocalPool): Promise<void> {
  const token = "the-next-token-of-the-pool";
  const as = (bearer: string, { url }: LocalNode) =>
    asking(url, { authorization: `Bearer ${bearer}` });
  const off = pool.nodes.filter(({ isRunning }) => !isRunning);
  const changed = await as(testToken, pool.node(0))("PUT /api/token", { body: { token } });
  assert.equal(changed.status, 200, changed.text);
  for (const node of off) await node.start();
  for (const node of pool.nodes) {
    await until(`the new token at ${node.name}`, async () => {
      return (await as(token, node)("GET /api/status")).status === 200;
    });
    assert.equal((await as(testToken, node)("GET /api/status")).status, 401, node.name);
  }
}
