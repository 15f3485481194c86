// Upkeep of files in the code 4+2, with several nodes in virtual time: counts, repair, trim, the
// shard check, and what a node does before it leaves.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { handOff } from "../../../../../../server/engine/upkeep/admin/hand_off.ts";
import { assertPlan, planMoves } from "../../../../../../server/engine/upkeep/admin/move_plan.ts";
import {
  planResize,
  type ResizePorts,
  runResize,
} from "../../../../../../server/engine/upkeep/admin/resize.ts";
import type { JobRun } from "../../../../../../server/engine/upkeep/admin/jobs.ts";
import { encodeShard } from "../../../../../../server/engine/blocks/shards/coder.ts";
import type { HealReport } from "../../../../../../server/engine/upkeep/replication/heal.ts";
import { RareBlocks } from "../../../../../../server/engine/blocks/tabs/rare_blocks.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { isShardId, storedIdOf, wholeCidOf } from "../../../../../../shared/blocks/shard_id.ts";
import { copyBasis, poolCopies } from "../../../../../../shared/upkeep/replication/copy_count.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { createUpkeepPool, type UpkeepNode, type UpkeepPool, whileRunning } from "./upkeep_pool.ts";

const leafBytes = MiB / 4;
const content = testBytes(MiB + leafBytes + 1_000);
/** The leaves of the file by their shard ids. */
const leaves = new Map(Array.from({ length: 6 }, (_, at) => {
  const leaf = content.subarray(at * leafBytes, (at + 1) * leafBytes);
  return [storedIdOf(cidOfDigest(sha256(leaf), "raw"), 4), leaf] as const;
}));
const ids = [...leaves.keys()];
const [first] = ids as [Cid];
const { signal } = new AbortController();

function codedTest(
  name: string,
  { nodes, ...options }: { nodes: number } & NonNullable<Parameters<typeof createUpkeepPool>[2]>,
  play: (upkeep: UpkeepPool) => Promise<void>,
): void {
  Deno.test(name, () =>
    inVirtualTime(async (clock) => {
      const upkeep = createUpkeepPool(clock, nodes, { ...options, coded: true });
      await upkeep.push("a", content, { need: 4 });
      await upkeep.runAll("references");
      await play(upkeep);
    }));
}

/** For each leaf, how many of these nodes have the right shard at their own point. */
function rightShards(nodes: readonly UpkeepNode[]): Promise<number[]> {
  return Promise.all([...leaves].map(async ([id, leaf]) => {
    const held = await Promise.all(nodes.map(async ({ node: { store, point = 0 } }) => {
      const shard = await store.get(id);
      return shard !== undefined && Buffer.compare(shard, encodeShard({ id, leaf }, point)) === 0;
    }));
    return held.filter(Boolean).length;
  }));
}

const each = (count: number) => ids.map(() => count);
const restored = ({ nodes }: UpkeepPool) =>
  nodes.reduce((sum, { service }) => sum + service.counts().blocks, 0);

async function counted(upkeep: UpkeepPool, epoch: number) {
  upkeep.jump(61_000);
  await upkeep.runAll("copies", "copies");
  const [dead, alive] = [true, false].map((is) =>
    upkeep.members().filter(({ node }) => (node.manner === "dead") === is)
  );
  const gone = dead?.map(({ node }) => node.id) ?? [];
  const counts = alive?.map(({ service }) => service.copies()) ?? [];
  return poolCopies(counts, copyBasis({ lineage: "a".repeat(64), epoch, gone }));
}

async function healed(upkeep: UpkeepPool): Promise<HealReport> {
  const lines = await whileRunning(upkeep, Array.fromAsync(upkeep.at(0).service.heal(signal)));
  return lines.at(-1) as HealReport;
}

/** Gives a node a shard with the right CRC, made from other bytes. */
async function falsify({ node }: UpkeepNode, id: Cid, seed = 7): Promise<void> {
  const leaf = testBytes(leaves.get(id)?.length ?? 0, seed);
  await node.store.put(id, encodeShard({ id, leaf }, node.point ?? 0), "leaf");
}

function leaver(upkeep: UpkeepPool, staying: readonly number[]) {
  const base = upkeep.pool.ports(0);
  const { replicasOf, remoteCopies, filesWith } = upkeep.at(0).service;
  const ports = { ...base, replicasOf, remoteCopies, filesWith, freeOf: () => 2 ** 30 };
  const members = base.ring.placement().members.filter((_, at) => staying.includes(at));
  return {
    plan: () => planMoves(ports, { action: "leave", members, signal }),
    handOff: (force: boolean, until = signal) =>
      handOff(ports, { members: () => members, force, signal: until, report: () => undefined }),
  };
}

codedTest("CopyCounter counts k shards as the last copy", { nodes: 6 }, async (upkeep) => {
  await upkeep.runAll("repair", "trim");
  assert.equal(restored(upkeep), 0, "a settled pool moves nothing");
  assert.deepEqual((await counted(upkeep, 1))?.blocks, [0, 0, 0, 7]);
  for (const [at, row] of [[5, 2], [4, 1], [3, 0]] as const) {
    upkeep.at(at).node.manner = "dead";
    const { blocks, short = 0, foreign } = await counted(upkeep, 1) ?? {};
    assert.ok((blocks?.[row] ?? 0) >= ids.length && short >= ids.length, `${blocks}`);
    assert.equal(foreign, undefined);
  }
});

codedTest(
  "A pool below k+m members says so, and below k it names its files",
  { nodes: 6 },
  async (upkeep) => {
    upkeep.setMembers([0, 1, 2, 3]);
    await upkeep.runAll("references", "repair", "trim");
    const { blocks, short, narrow } = await counted(upkeep, 2) ?? {};
    assert.deepEqual([blocks, short, narrow], [[0, 6, 0, 1], 0, { blocks: 6, nodes: 6 }]);
    upkeep.setMembers([0, 1, 2]);
    const { blocksLost, files } = await healed(upkeep);
    assert.deepEqual([blocksLost, files], [6, ["a"]]);
    assert.deepEqual(upkeep.at(1).service.lostFiles(9), ["a"]);
    const { items } = upkeep.at(1).service.wantedPage(undefined, 9);
    assert.deepEqual(items.map(({ cid }) => cid).sort(), ids.map(wholeCidOf).sort());
    upkeep.setMembers([0, 1, 2, 3, 4, 5]);
    assert.equal((await healed(upkeep)).blocksLost, 0);
    assert.deepEqual([await rightShards(upkeep.nodes), restored(upkeep)], [each(6), 0]);
  },
);

codedTest(
  "Repair makes the shards of two dead nodes, and trim drops them later",
  { nodes: 8 },
  async (upkeep) => {
    for (const at of [6, 7]) upkeep.at(at).node.manner = "dead";
    upkeep.setMembers([0, 1, 2, 3, 4, 5]);
    await upkeep.runAll("references", "repair");
    assert.deepEqual(await rightShards(upkeep.members()), each(6));
    for (const at of [6, 7]) upkeep.at(at).node.manner = "well";
    upkeep.setMembers([0, 1, 2, 3, 4, 5, 6, 7]);
    await upkeep.runAll("references", "repair");
    assert.ok((await rightShards(upkeep.nodes)).some((count) => count > 6));
    for (let round = 0; round < 3; round++) {
      upkeep.jump(61_000);
      await upkeep.runAll("trim");
    }
    assert.deepEqual(await rightShards(upkeep.nodes), each(6));
  },
);

codedTest(
  "Repair replaces shards at foreign points, which count for nothing",
  { nodes: 6 },
  async (upkeep) => {
    // Two nodes have swapped their points, and the others have new ones.
    const points = upkeep.nodes.map(({ node }) => node.point);
    const free = Array.from({ length: 16 }, (_, at) => at).filter((at) => !points.includes(at));
    upkeep.nodes.forEach(({ node }, at) => node.point = at < 2 ? points[1 - at] : free[at]);
    upkeep.setMembers([0, 1, 2, 3, 4, 5]);
    await upkeep.runAll("references");
    const { blocks, foreign } = await counted(upkeep, 2) ?? {};
    assert.deepEqual([blocks?.[0], foreign], [ids.length, ids.length]);
    upkeep.jump(2 * 3_600_000);
    const collected = upkeep.at(0).service.collect();
    const isOver = collected.then(() => true);
    while (!await Promise.race([isOver, upkeep.pool.clock.sleep(10)])) {
      await upkeep.runAll("references");
    }
    assert.equal(
      upkeep.at(0).store.list(undefined, 99).filter(({ cid }) => isShardId(cid)).length,
      6,
    );
    assert.equal((await healed(upkeep)).blocksLost, 0);
    assert.deepEqual(await rightShards(upkeep.nodes), each(6));
  },
);

codedTest("Repair makes each form of a leaf from another one", { nodes: 6 }, async (upkeep) => {
  await upkeep.push("copied", content);
  await upkeep.runAll("references");
  const second = wholeCidOf(ids[1] as Cid);
  for (const { store } of upkeep.nodes) for (const id of [first, second]) await store.remove(id);
  assert.equal((await healed(upkeep)).blocksLost, 0);
  assert.deepEqual(await rightShards(upkeep.nodes), each(6));
  assert.equal(upkeep.pool.holdersOf(second).length, 3);
  upkeep.remove("copied");
  upkeep.jump(2 * 3_600_000);
  for (const { service } of upkeep.nodes) await whileRunning(upkeep, service.collect());
  assert.deepEqual(ids.map((id) => upkeep.pool.holdersOf(wholeCidOf(id)).length), each(0));
  assert.deepEqual(await rightShards(upkeep.nodes), each(6));
});

const get = (cid: Cid) =>
  Promise.resolve(cid === wholeCidOf(first) ? leaves.get(first) : undefined);
codedTest("Tabs are offered whole leaves, and repair encodes theirs", {
  nodes: 6,
  extra: { search: () => ({ get }) },
}, async (upkeep) => {
  for (const at of [4, 5]) await upkeep.at(at).store.remove(first);
  const { replicasOf } = upkeep.at(0).service;
  const randomDigest = () => new Uint8Array(32);
  const rare = new RareBlocks({ ...upkeep.pool.ports(0), replicasOf, randomDigest });
  assert.deepEqual(await rare.list({ limit: 1, seed: 1 }), [
    { cid: wholeCidOf(first), size: leafBytes, wanted: 3, copies: 1, coded: true },
  ]);
  await upkeep.at(3).store.remove(first);
  assert.equal((await healed(upkeep)).blocksLost, 0);
  assert.deepEqual(await rightShards(upkeep.nodes), each(6));
});

codedTest("One scrub replaces wrong shards that have a right CRC", { nodes: 6 }, async (upkeep) => {
  for (const [at, id] of ids.entries()) await falsify(upkeep.at(at), id);
  await falsify(upkeep.at(1), first, 8);
  upkeep.jump(31 * 86_400_000);
  await upkeep.runAll("scrubber", "repair");
  assert.deepEqual(await rightShards(upkeep.nodes), each(6));
  assert.deepEqual(upkeep.nodes.map(({ service }) => service.report().badBlocks?.found), [
    1,
    2,
    1,
    1,
    1,
    1,
  ]);
  await upkeep.at(0).service.check(upkeep.at(1).node.id, first);
  assert.equal(upkeep.at(1).service.report().badBlocks?.found, 2, "a right shard stays");
});

codedTest(
  "checkAll() names a file whose shards give no leaf, and drops none",
  { nodes: 6 },
  async (upkeep) => {
    for (const at of [0, 1, 2]) await falsify(upkeep.at(at), first, at + 2);
    await falsify(upkeep.at(3), ids[1] as Cid);
    const run = { signal, mark: "", report: () => undefined, setMark: () => Promise.resolve() };
    await assert.rejects(
      whileRunning(upkeep, upkeep.at(0).service.checkAll(run)),
      /1 block of 1 file \(a\).* 1 damaged/,
    );
    assert.deepEqual(await rightShards(upkeep.nodes), [3, 6, 6, 6, 6, 6]);
    assert.equal(upkeep.pool.holdersOf(first).length, 6);
    assert.deepEqual((await counted(upkeep, 1))?.blocks, [1, 0, 0, 6]);
    await upkeep.push("copied", content);
    await whileRunning(upkeep, upkeep.at(0).service.checkAll(run));
    assert.equal((await counted(upkeep, 1))?.blocks[0], 0);
    assert.deepEqual(await rightShards(upkeep.nodes), each(6));
  },
);

codedTest("handOff() encodes each leaf for its next owner", { nodes: 7 }, async (upkeep) => {
  const leaving = leaver(upkeep, [1, 2, 3, 4, 5, 6]);
  const plan = await leaving.plan();
  assertPlan(plan, { force: false });
  assert.ok(plan.neededBytes > 0 && plan.neededBytes === plan.heldBytes);
  await leaving.handOff(false);
  assert.deepEqual(await rightShards(upkeep.nodes.slice(1)), each(6));
});

function abortedAfter({ pool }: UpkeepPool, ms: number): AbortSignal {
  const abort = new AbortController();
  void pool.clock.sleep(ms).then(() => abort.abort());
  return abort.signal;
}

codedTest("handOff() names a file whose leaf is unreadable", { nodes: 7 }, async (upkeep) => {
  const id = ids.find((one) => upkeep.at(0).store.has(one));
  for (const { store } of upkeep.nodes.slice(3)) await store.remove(id);
  const leaving = leaver(upkeep, [1, 2, 3, 4, 5, 6]);
  await assert.rejects(leaving.handOff(false, abortedAfter(upkeep, 600_000)), /Damaged files: a$/);
  // With an offline node's shard, this node's may make the leaf readable again.
  upkeep.at(6).node.manner = "dead";
  await assert.rejects(leaving.handOff(true, abortedAfter(upkeep, 60_000)), { name: "AbortError" });
});

codedTest("handOff() by force waits until k shards are right", { nodes: 6 }, async (upkeep) => {
  await falsify(upkeep.at(2), first);
  upkeep.pool.ports(0).exchange.put = () => Promise.resolve({ ok: false, code: "busy" });
  const done = leaver(upkeep, [1, 2, 3, 4]).handOff(true, abortedAfter(upkeep, 60_000));
  await assert.rejects(done, { name: "AbortError" });
});

codedTest(
  "A leave below k+m members needs force, and one below k is refused",
  { nodes: 6 },
  async (upkeep) => {
    const five = leaver(upkeep, [1, 2, 3, 4, 5]);
    const plan = await five.plan();
    assert.throws(
      () => assertPlan(plan, { force: false }),
      /4\+2 need 6 nodes, and 5 would be left/,
    );
    assertPlan(plan, { force: true });
    const impatient = new AbortController();
    void upkeep.pool.clock.sleep(10_000).then(() => impatient.abort());
    await assert.rejects(five.handOff(false, impatient.signal), { name: "AbortError" });
    const three = await leaver(upkeep, [1, 2, 3]).plan();
    assert.throws(() => assertPlan(three, { force: true }), /unreadable: they need 4 nodes, and 3/);
    // With k shards left, a wrong one would lose the leaf.
    await falsify(upkeep.at(2), first);
    await leaver(upkeep, [1, 2, 3, 4]).handOff(true);
    assert.deepEqual(await rightShards(upkeep.nodes.slice(1, 5)), each(4));
    for (const at of [4, 5]) upkeep.at(at).node.manner = "dead";
    const offline = await five.plan();
    assert.throws(() => assertPlan(offline, { force: true }), /Start the offline nodes first/);
  },
);

codedTest(
  "The shards of a deleted file keep no node from leaving",
  { nodes: 6 },
  async (upkeep) => {
    upkeep.remove("a");
    upkeep.setMembers([0, 1, 2, 3, 4, 5]);
    await upkeep.runAll("references");
    const leaving = leaver(upkeep, [1, 2, 3]);
    assertPlan(await leaving.plan(), { force: false });
    await leaving.handOff(false);
  },
);

codedTest("A doubted shard is read back, however many wait", { nodes: 6 }, async (upkeep) => {
  const { store, service, node } = upkeep.at(0);
  upkeep.at(5).node.manner = "slow";
  const earlier = service.check(node.id, first);
  await upkeep.pool.clock.sleep(100);
  await store.put(first, (await store.get(first) ?? content).fill(0, 50, 90), "leaf");
  await upkeep.at(1).service.check(node.id, first);
  assert.equal(store.has(first), false);
  await earlier;
});

codedTest("A node that shrinks gives its shards away first", { nodes: 7 }, async (upkeep) => {
  const { store, service } = upkeep.at(0);
  const base = upkeep.pool.ports(0);
  const bytes = 1_000;
  const whenProposed: number[][] = [];
  const consensus = {
    roster: upkeep.roster,
    status: () => ({ roster: upkeep.roster(), member: true, readOnly: false }),
    propose: () => upkeep.setCapacity(0, bytes),
  };
  const ports: ResizePorts = {
    ...base,
    ring: { ...base.ring, placement: () => placement(upkeep.roster()) },
    consensus: consensus as unknown as ResizePorts["consensus"],
    replicasOf: service.replicasOf,
    freeOf: () => 2 ** 30,
    possible: () => 2 ** 30,
    referencesKnown: () => service.view.known,
    setHandingOff: (on) => void (upkeep.at(0).writable = !on),
    keep: async () => void whenProposed.push(await rightShards(upkeep.nodes.slice(1))),
  };
  const plan = await planResize(ports, MiB, { signal });
  assertPlan(plan, { force: false });
  assert.ok(plan.heldBytes > bytes && plan.neededBytes === plan.heldBytes);
  const run = { signal, params: { bytes }, report: () => undefined, setMark: () => undefined };
  const isOver = runResize(ports, run as unknown as JobRun).then(() => true);
  for (let round = 0; !await Promise.race([isOver, upkeep.pool.clock.sleep(1_000)]); round++) {
    assert.ok(round < 20, "the job ends");
    upkeep.jump(61_000);
    await upkeep.runAll("references", "trim");
  }
  assert.deepEqual([whenProposed, store.use().blockBytes], [[each(6)], 0]);
  assert.deepEqual(await rightShards(upkeep.nodes), each(6));
});

codedTest(
  "Repair replaces no foreign shard that is one of the last k",
  { nodes: 6 },
  async (upkeep) => {
    const [one, other] = [upkeep.at(0).node, upkeep.at(1).node];
    [one.point, other.point] = [other.point, one.point];
    for (const at of [4, 5]) upkeep.at(at).node.manner = "dead";
    upkeep.setMembers([0, 1, 2, 3, 4, 5]);
    await upkeep.runAll("references", "repair");
    assert.deepEqual(await rightShards(upkeep.nodes.slice(0, 2)), each(0));
  },
);
