// Seven nodes convert a folder between three copies and 4+2, back and forth, while clients write.
// Meanwhile nodes are killed, join and leave, and one disk damages its blocks. Every acknowledged
// file must come back whole, and the pool must end at 1.5 times its files.
//
//   SKYRING_ERASURE_ROUNDS=9 SKYRING_SOAK_SEED=7 deno task soak tests/soak/erasure_test.ts

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { Files, folder, type Listed } from "./erasure_files.ts";
import { leavePool, order, patient, say, untilDone } from "./pool_orders.ts";
import { damageBlocks } from "./rotten_shards.ts";

/** Conversions. The last one leads to 4+2. */
const rounds = Number(Deno.env.get("SKYRING_ERASURE_ROUNDS") ?? 3);
const seed = Number(Deno.env.get("SKYRING_SOAK_SEED") ?? Math.floor(Math.random() * 2 ** 31));
/** Files that are only converted and read, and the names of each of the two writers. */
const [oldFiles, writerFiles] = [16, 5];
const flags = ["--grace=10m", "--keep-versions=0s"];

interface Campaign {
  readonly pool: NodePool;
  readonly files: Files;
  readonly prng: Prng;
  /** The nodes that have joined and were not told to leave. Some may be dead for a moment. */
  readonly members: NodeChild[];
  /** The only node that damages blocks: a new file can spare one shard and no more. */
  readonly badDisk: NodeChild;
}

Deno.test(`${rounds} conversions under kills, joins, leaves and rot, seed ${seed}`, async () => {
  await NodePool.with({ nodes: 7, flags }, async (pool) => {
    const members = [...pool.nodes];
    const files = new Files(() => members);
    const campaign = { pool, files, members, prng: createPrng(seed), badDisk: pool.node(1) };
    try {
      await convertUnderFaults(campaign);
      await files.assertWhole(campaign.prng);
      say(`every file is whole: ${JSON.stringify(files.counts)}`);
      await assertWrongShardsGo(campaign);
      await assertSettles(campaign);
      await assertTwoMayFail(campaign);
    } catch (error) {
      for (const node of pool.nodes) console.log(`${node.name}:\n${node.output().slice(-2_500)}`);
      throw error;
    }
  });
});

async function convertUnderFaults(campaign: Campaign): Promise<void> {
  const { pool, files, prng } = campaign;
  const needIn = (round: number) => (rounds - round) % 2 === 0 ? 4 : 1;
  if (needIn(0) > 1) await setPolicy(pool.node(0), needIn(0));
  for (let at = 0; at < oldFiles; at++) {
    assert.ok(await files.change(pool.node(at % 7), `${folder}/old/${at}`));
  }
  const stop = new AbortController();
  const clients = Promise.all([1, 2].map((client) => {
    const names = Array.from({ length: writerFiles }, (_, at) => `${folder}/${client}/${at}`);
    return files.work(names, { prng: createPrng(seed + client), stop: stop.signal });
  }));
  const faults = async () => {
    for (let round = 1; round <= rounds && !stop.signal.aborted; round++) {
      await playRound(campaign, { need: needIn(round), leavesFirst: round % 2 === 1 });
    }
  };
  const ends = await Promise.allSettled(
    [faults(), clients].map((work) => work.finally(() => stop.abort())),
  );
  for (const end of ends) if (end.status === "rejected") throw end.reason;
  await untilConverted(campaign, { need: 4, node: prng.pick(campaign.members) as NodeChild });
}

/** One conversion. Its node is killed, then another one. A node leaves, before or after a join. */
async function playRound(
  campaign: Campaign,
  { need, leavesFirst }: { readonly need: number; readonly leavesFirst: boolean },
): Promise<void> {
  const { pool, prng, members, badDisk } = campaign;
  const asked = prng.pick(members) as NodeChild;
  const { name } = await setPolicy(asked, need);
  const converter = members.find((node) => node.name === name) ?? asked;
  say(`policy ${need === 1 ? "3 copies" : "4+2"}: ${converter.name} converts`);
  const leaver = prng.pick(members.filter((node) => ![converter, badDisk].includes(node)));
  const kills = async () => {
    await waitFor(prng.between(0, 1_500));
    await killForAWhile(converter, prng);
    say(`${badDisk.name} damages ${JSON.stringify(damageBlocks(badDisk.data, prng))}`);
    await killForAWhile(prng.pick(members.filter((node) => node !== leaver)) as NodeChild, prng);
  };
  const changes = async () => {
    if (!leavesFirst) await join(campaign);
    await leave(campaign, leaver as NodeChild);
    if (leavesFirst) await join(campaign);
  };
  for (const end of await Promise.allSettled([kills(), changes()])) {
    if (end.status === "rejected") throw end.reason;
  }
  await pool.settled({ membersOnly: true });
  await untilConverted(campaign, { need, node: asked.running ? asked : badDisk });
}

async function killForAWhile(node: NodeChild, prng: Prng): Promise<void> {
  say(`kill -9 ${node.name}`);
  await node.kill();
  await waitFor(prng.between(0, 6_000));
  await node.start();
}

async function join({ pool, members, badDisk }: Campaign): Promise<void> {
  const node = pool.add({ flags: [`--join=${[badDisk, ...members].map(({ url }) => url)}`] });
  await node.start();
  await until(`${node.name} to join`, async () => (await node.json("/ready")).ok === true, patient);
  members.push(node);
  say(`${node.name} has joined`);
}

async function leave({ members }: Campaign, node: NodeChild): Promise<void> {
  members.splice(members.indexOf(node), 1);
  await leavePool(node);
}

async function setPolicy(node: NodeChild, need: number): Promise<{ readonly name?: string }> {
  const answer = await order(node, `PUT /api/policies/${folder}?force=1`, { need, replicas: 3 });
  assert.ok(answer.job !== undefined, JSON.stringify(answer));
  return answer;
}

async function untilConverted(
  { files }: Campaign,
  { need, node }: { readonly need: number; readonly node: NodeChild },
): Promise<void> {
  let left: readonly Listed[] = [];
  await until("all files in their new form", async () => {
    const listed = await files.list(node);
    left = listed.filter((file) => (file.need ?? 1) !== (file.size < MiB ? 1 : need));
    return listed.length >= oldFiles && left.length === 0;
  }, { ...patient, detail: () => JSON.stringify(left) });
  say("converted");
}

/** New damage reaches no client, and one check of all disks mends it. */
async function assertWrongShardsGo({ files, prng, badDisk, members }: Campaign): Promise<void> {
  const damage = damageBlocks(badDisk.data, prng);
  assert.ok(damage.rotten > 0 && damage.wrong > 0, JSON.stringify(damage));
  await untilDone(members[0] as NodeChild, "POST /api/heal/read");
  await files.assertWhole(prng);
  say(`mended ${JSON.stringify(damage)}`);
}

/** The pool holds 1.5 times its large files, and three times its small ones. Nothing is to move. */
async function assertSettles({ files, members }: Campaign): Promise<void> {
  const [node] = members as [NodeChild];
  let seen = "";
  await until("a settled pool", async () => {
    await untilDone(node, "POST /api/collect");
    const listed = await files.list(node);
    const due = listed.reduce((sum, { size }) => sum + size * (size < MiB ? 3 : 1.5), 0);
    const { items } = await node.json("/api/nodes");
    const used = items.reduce((sum: number, { used }: { used: number }) => sum + used, 0);
    const all = await Promise.all(members.map((one) => one.json("/api/status")));
    const moving = all.map(({ blocks }) => blocks.wanted + blocks.surplus);
    const least = Math.min(...listed.map(({ replicas }) => replicas.least));
    const { status, summary } = await node.json("/api/health");
    seen = `${used} bytes on ${items.length} nodes, ${(used / due).toFixed(4)} of what is due; ` +
      `blocks to move: ${moving}; ${least} copies at least; ${status}: ${summary}`;
    return Math.abs(used / due - 1) < 0.01 && moving.every((count) => count === 0) && least === 3;
  }, { ...patient, everyMs: 3_000, detail: () => seen });
  say(seen);
}

/** Without two good disks, most leaves need the shards that were mended on the bad one. */
async function assertTwoMayFail({ files, prng, members, badDisk }: Campaign): Promise<void> {
  for (const node of prng.shuffle(members.filter((one) => one !== badDisk)).slice(0, 2)) {
    members.splice(members.indexOf(node), 1);
    await node.kill();
  }
  await files.assertWhole(prng);
  say("every file is whole without two nodes");
}
