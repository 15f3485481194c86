// Is the pool one register for each name, whatever happens to it? Clients write, read and delete a
// few names through all nodes while nodes are killed, paused and wiped and the network is cut.
// Then the history of every name is judged. One pool is on a local network, and changes between
// three and five voters all the time. The other one has three sites that are 100 ms apart, with 10
// Mbit/s uplinks, two of them behind routers.
//
//   deno task soak tests/soak/linear_test.ts -- --seconds=300 --seed=7 --nodes=5

import assert from "node:assert/strict";
import type { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import { formPool, labSecret, untilWhole } from "../lab/lab_pool.ts";
import { askNames } from "./name_clients.ts";
import { hurtPool } from "./nemesis.ts";
import { judge, listed } from "./history_verdict.ts";

const argument = (name: string, standard: number) => {
  const given = Deno.args.find((arg) => arg.startsWith(`--${name}=`));
  return given === undefined ? standard : Number(given.slice(name.length + 3));
};
const seconds = argument("seconds", 120);
const nodes = argument("nodes", 5);
const seed = argument("seed", Math.floor(Math.random() * 1e6));

Deno.test({
  ...needing(["ip"], `every name is one register for ${seconds} s of faults, seed ${seed}`),
  fn: async () => {
    console.log(`  seed ${seed}`);
    await using lab = new Lab();
    const lan = await lab.lan(nodes);
    const flags = [labSecret, "--grace=10s", "--capacity=1GiB"];
    await NodePool.with(
      { nodes, flags, place: lan.place },
      async (pool) => {
        const changing = changeVoters(pool.nodes, AbortSignal.timeout(seconds * 1_000));
        await runCampaign(
          { nodes: pool.nodes, network: lan, isGentle: false },
          () => pool.settled({ membersOnly: true }),
        );
        console.log(`  ${await changing} changes of the voters`);
      },
    );
  },
});

Deno.test({
  ...needing(["ip", "nft"], `a server and two homes keep names and copies, seed ${seed}`),
  fn: async () => {
    await using lab = new Lab();
    const [slow, other] = [await lab.router("slow"), await lab.router("other")];
    const server = await lab.host("server");
    const lines = [server, slow, other];
    for (const site of lines) await site.shape({ upMbit: 10, downMbit: 50, delayMs: 25 });
    const home = await lab.host("home", { behind: slow });
    const friend = await lab.host("friend", { behind: other });
    const nodes = [server, home, friend].map((host) => host.node([labSecret]));
    await formPool(nodes, `http://${server.address}:8080`);
    const each = (fault: "cut" | "heal") => async (side: readonly number[]) => {
      for (const index of side) await lines[index]?.[fault]();
    };
    const network = { cut: each("cut"), heal: each("heal") };
    const over = new AbortController();
    const uploading = uploadUntil(nodes, over.signal);
    await runCampaign({ nodes, network, isGentle: true }, () => untilWhole(nodes))
      .finally(() => over.abort());
    await checkCopies(nodes, await uploading);
  },
});

/** Orders five and three voters in turn. A hurt pool may refuse. @returns how many it took */
async function changeVoters(nodes: readonly NodeChild[], stop: AbortSignal): Promise<number> {
  let changes = 0;
  for (let turn = 0; !stop.aborted; turn++) {
    const body = JSON.stringify({ count: changes % 2 === 0 ? 5 : 3 });
    const headers = { "content-type": "application/json" };
    const signal = AbortSignal.any([stop, AbortSignal.timeout(15_000)]);
    const isTaken = await nodes[turn % nodes.length]
      ?.request("/api/voters", { method: "PUT", body, headers, signal })
      .then((answer) => answer.text().then(() => answer.ok)).catch(() => false);
    if (isTaken) changes += 1;
    await waitFor(isTaken ? 8_000 : 500, stop);
  }
  return changes;
}

/** Uploads files of some blocks through each node in turn. @returns those that were stored */
async function uploadUntil(nodes: readonly NodeChild[], stop: AbortSignal) {
  const stored = new Map<string, Buffer>();
  while (!stop.aborted) {
    for (const node of nodes) {
      const [name, body] = [`uploads/${crypto.randomUUID()}`, randomBytes(3 * MiB)];
      const signal = AbortSignal.any([stop, AbortSignal.timeout(15_000)]);
      const isStored = await node.request(filePath(name), { method: "PUT", body, signal })
        .then((answer) => answer.text().then(() => answer.ok)).catch(() => false);
      if (isStored) stored.set(name, body);
      await waitFor(1_000, stop);
    }
  }
  return stored;
}

/** Every upload has its bytes, and repair gives each block of every file a copy on each node. */
async function checkCopies(nodes: readonly NodeChild[], stored: ReadonlyMap<string, Buffer>) {
  const [first] = nodes;
  assert.ok(first !== undefined && stored.size > 0, "no upload was stored");
  const { items: files } = await first.json("/api/files?limit=1000");
  for (const { name } of files) {
    await until(`${nodes.length} copies of ${name}`, async () => {
      const { items } = await first.json(`${filePath(name)}?view=blocks`);
      return items?.length > 0 &&
        items.every(({ holders }: { holders: string[] }) => holders.length === nodes.length);
    }, { everyMs: 500 });
  }
  for (const [name, body] of stored) {
    assert.ok(body.equals(await (await first.request(filePath(name))).bytes()), name);
  }
  console.log(`  ${stored.size} uploads are whole, ${files.length} files have all their copies`);
}

async function runCampaign(
  field: Pick<Parameters<typeof hurtPool>[0], "nodes" | "network" | "isGentle">,
  untilFormed: () => Promise<void>,
): Promise<void> {
  const began = performance.now();
  const say = (line: string) =>
    console.log(`  ${((performance.now() - began) / 1_000).toFixed(1).padStart(6)} s  ${line}`);
  const stop = AbortSignal.timeout(seconds * 1_000);
  const hurting = hurtPool({ ...field, stop, say, seed });
  const peace = hurting.then(async () => {
    await untilFormed();
    say("the pool is whole again");
  });
  peace.catch(() => undefined); // told by `hurting` or by `asking`
  const asking = askNames(field.nodes, { seed, stop, peace });
  // Both end before the pool does, also when one of them fails.
  await Promise.allSettled([hurting, asking]);
  console.log(`  faults: ${listed(await hurting)}`);
  const histories = await asking;
  console.log(`  questions: ${listed(histories.counts)}`);
  judge(histories);
  assert.ok((histories.counts.get("put done") ?? 0) >= seconds / 4, "too few writes to judge");
}
