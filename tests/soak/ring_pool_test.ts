// The Chord ring of real nodes, twelve under `deno task soak`. All run in this process, since as
// many processes would need minutes to start on two processors. They use loopback.

import assert from "node:assert/strict";
import { join } from "node:path";
import { startNode } from "../../server/apps/node/node.ts";
import type { RunningNode } from "../../server/apps/node/node_process.ts";
import { readProcessConfig } from "../../server/apps/launch/process_config.ts";
import { type Seat, takeSeat } from "../../server/apps/node/seat.ts";
import { createStderrLog } from "../../server/platform/work/log.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { freePort } from "../e2e/free_port.ts";
import { until } from "../e2e/until.ts";

const nodesMax = Number(Deno.env.get("SKYRING_E2E_NODES") ?? 6);
const keysEach = 4;

interface Placed {
  readonly node: RunningNode;
  readonly seat: Seat;
}

Deno.test({
  name: "lookups of all nodes, and of one that just came, find the roster's owners",
  // The nodes end before the folder is removed, but timers of libp2p may end later.
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const folder = await Deno.makeTempDir({ prefix: "skyring-ring-" });
    const pool: Placed[] = [];
    const add = async () => {
      const placed = await start(folder, pool);
      pool.push(placed);
      return placed.node;
    };
    try {
      await add();
      await Promise.all(Array.from({ length: nodesMax - 1 }, add));
      for (const { node } of pool) await seesRing(node, pool);
      for (const { node } of pool) await agrees(node, pool);
      const late = await add();
      const isConnected = async () => (await ask(late, "/api/peers")).items.length > 0;
      await until("the last node to meet another one", isConnected);
      const found = await ask(late, `/api/ring/lookup?key=early`);
      assert.ok(found.node !== null && found.owners.length > 0, JSON.stringify(found));
    } finally {
      await Promise.all(pool.map(({ node }) => node.stop()));
      await Promise.all(pool.map(({ seat }) => seat.lock.release()));
      await Deno.remove(folder, { recursive: true });
    }
  },
});

async function start(folder: string, pool: readonly Placed[]): Promise<Placed> {
  const name = `r${freePort()}`;
  const config = readProcessConfig([
    ...[`--name=${name}`, `--data=${join(folder, name)}`, `--token=${testToken}`, "--no-mdns"],
    ...[`--port=${freePort()}`, `--p2p-port=${freePort()}`, "--group=ring", "--zone=here"],
    ...pool.slice(0, 1).map(({ node }) => `--join=${node.http}`),
  ]);
  const seat = await takeSeat(config, Date.now);
  const log = createStderrLog({ format: "text", level: "error" });
  return { seat, node: await startNode({ config, seat, log }) };
}

async function ask(node: RunningNode, path: string) {
  const answer = await fetchWithToken(`${node.http}${path}`);
  const body = await answer.json();
  assert.equal(answer.status, 200, JSON.stringify(body));
  return body;
}

/** Waits until the roster has all nodes, and a walk over the network passes each of them. */
async function seesRing(node: RunningNode, pool: readonly Placed[]): Promise<void> {
  let fault: string | null = null;
  const isRound = async () => (fault = await faultOf(node, pool)) === null;
  await until(`${node.http} to see the ring`, isRound, { detail: () => `${fault}` });
}

/** What is wrong, as the node sees it: the roster, or the walk. Null if nothing is. */
async function faultOf(node: RunningNode, pool: readonly Placed[]): Promise<string | null> {
  const { epoch, nodes } = await ask(node, "/api/ring");
  const members = new Set(nodes.map(({ id }: { id: string }) => id));
  const missing = pool.map(({ node: { id } }) => id).filter((id) => !members.has(id));
  if (missing.length > 0) return `the roster of epoch ${epoch} lacks ${missing}`;
  const answer = await fetchWithToken(`${node.http}/api/ring?walk=1`);
  const walk = await answer.json();
  const isWhole = answer.ok && walk.broken === null && walk.steps.length === pool.length;
  return isWhole ? null : `the walk is not whole: ${JSON.stringify(walk)}`;
}

/** Compares lookups over the network with the slots of the roster. */
async function agrees(node: RunningNode, pool: readonly Placed[]): Promise<void> {
  const { slots } = await ask(node, "/api/ring");
  for (let count = 0; count < keysEach; count++) {
    const key = `${node.id.slice(-6)}/${count}`;
    const { slot, owners, path, node: found } = await ask(node, `/api/ring/lookup?key=${key}`);
    const run = slots.find(({ from, to }: { from: number; to: number }) =>
      from <= slot && slot <= to
    );
    assert.deepEqual(owners, run.owners, `${key} from ${node.id}`);
    assert.equal(path.at(-1).node, found);
    assert.ok(path.every(({ answered }: { answered: boolean }) => answered));
    assert.ok(path.length <= 5 && pool.some(({ node: { id } }) => id === found), path.length);
  }
}
