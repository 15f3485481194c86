// The read of the copies that are the last ones once a node has left.

import assert from "node:assert/strict";
import { handOff } from "../../../../../../server/engine/upkeep/admin/hand_off.ts";
import { LastCopies } from "../../../../../../server/engine/upkeep/admin/last_copies.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { largeScene, portsOf, sceneOf, without } from "./hand_off_scene.ts";

const { signal } = new AbortController();
const isVerifying = ({ note, blocks }) => note === "verifying last copies" && blocks.done > 300;
const twoNodes = { nodes: 2, replicas: Array(1_100).fill(2) };
const singleCopies = { nodes: 3, replicas: Array(3_600).fill(1) };

function leave(scene, options = {}) {
  return handOff(portsOf(scene), { members: () => without(scene, 0), signal, ...options });
}

function diskOrder(node) {
  return node.store.listByPlace(undefined, Infinity).map(({ cid }) => cid);
}

Deno.test("handOff() replaces a rotten last copy", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 2, replicas: Array(40).fill(2) });
    const { disks, blocks, pool } = scene;
    const order = diskOrder(pool.node(1));
    disks.rot(1, order[30]);
    await leave(scene);
    assert.ok(blocks.keys().every((cid) => disks.intactCopies(cid) === 1));
    assert.deepEqual(disks.reads.map(({ cid }) => cid), order);
    assert.equal(pool.node(1).served, 0);
  }));

Deno.test("handOff() has nothing read if two copies remain, or if the node stays", () =>
  inVirtualTime(async (clock) => {
    const leaves = await sceneOf(clock, { nodes: 3, replicas: Array(10).fill(3) });
    await leave(leaves);
    const stays = await sceneOf(clock, { nodes: 2, replicas: Array(10).fill(1) });
    const members = stays.members.map((one, at) => at === 0 ? { ...one, capacity: 1 } : one);
    await leave(stays, { members: () => members });
    assert.deepEqual([leaves.disks.reads, stays.disks.reads], [[], []]);
  }));

Deno.test("handOff() does not end while the holder of a last copy does not read it", () =>
  inVirtualTime(async (clock) => {
    for (const ignored of [["locate"], ["verify"]]) {
      const scene = await sceneOf(clock, { nodes: 2, replicas: [2] });
      scene.disks.ignores = (_node, { kind }) => ignored.includes(kind);
      const abort = new AbortController();
      void clock.sleep(40_000).then(() => abort.abort());
      const done = leave(scene, { signal: abort.signal, force: true });
      await assert.rejects(done, { name: "AbortError" });
    }
  }));

Deno.test("handOff() reports a lost block that the leaver's own repair has quarantined", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 2, replicas: [2] });
    const [cid] = scene.blocks.keys();
    scene.disks.rot(1, cid);
    scene.disks.ignores = () => void scene.pool.node(0).store.remove(cid);
    await assert.rejects(leave(scene), { code: "corrupt" });
  }));

Deno.test("handOff() names the files of a block without an intact copy, even with force", () =>
  inVirtualTime(async (clock) => {
    for (const [replicas, force] of [[2, false], [2, true], [1, false]]) {
      const scene = await sceneOf(clock, { nodes: 2, replicas: Array(10).fill(replicas) });
      const [cid] = diskOrder(scene.pool.node(0));
      for (let at = 0; at < replicas; at++) scene.disks.rot(at, cid);
      const message = new RegExp(`intact copy of 1 block.*Damaged files: ${cid}$`);
      await assert.rejects(leave(scene, { force }), { code: "corrupt", message });
    }
  }));

Deno.test("handOff() has a last copy read even if the leaver's own is in quarantine", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: Array(10).fill(3) });
    const [cid] = scene.blocks.keys();
    await scene.pool.node(2).store.remove(cid);
    for (const at of [0, 1]) scene.disks.rot(at, cid);
    await assert.rejects(leave(scene), { code: "corrupt" });
  }));

Deno.test("the only remaining node sweeps its disk once, with progress, across restarts", () =>
  inVirtualTime(async (clock) => {
    const { scene: { disks, pool }, held, handOffUntil } = await largeScene(clock, twoNodes);
    const order = diskOrder(pool.node(1));
    disks.rot(1, order.at(-1));
    let shown;
    await handOffUntil((report) => isVerifying(shown = report), { stillOwns: true });
    assert.deepEqual(shown.blocks, { done: 400, total: held.length });
    // One lost response must not end the sweep.
    let requests = 0;
    disks.ignores = () => ++requests === 2;
    await handOffUntil(() => false, { stillOwns: true });
    await handOffUntil(() => false);
    assert.deepEqual(disks.reads.map(({ cid }) => cid), order);
    assert.ok(disks.reads.every(({ kind }) => kind === "sweep"));
    assert.ok(held.every((cid) => disks.intactCopies(cid) === 1));
  }));

Deno.test("a sweep reports a lost block that the leaver's own repair has quarantined", () =>
  inVirtualTime(async (clock) => {
    const { scene: { disks, pool }, held, handOffUntil } = await largeScene(clock, twoNodes);
    disks.rot(1, held[0]);
    await handOffUntil(isVerifying);
    await pool.node(0).store.remove(held[0]);
    await assert.rejects(handOffUntil(() => false), { code: "corrupt" });
  }));

Deno.test("a node that has mostly other blocks reads only the last copies", () =>
  inVirtualTime(async (clock) => {
    const { scene: { disks, pool }, held, handOffUntil } = await largeScene(clock, twoNodes);
    for (let seed = 0; seed < 1_200; seed++) {
      const bytes = testBytes(16, 5_000 + seed);
      await pool.node(1).store.put(cidOfDigest(sha256(bytes), "raw"), bytes, "leaf");
    }
    await handOffUntil(() => false);
    const reads = disks.reads.filter(({ kind }) => kind !== "sweep");
    assert.deepEqual(reads.map(({ cid }) => cid), held);
  }));

Deno.test("several holders read in disk order and resume, unless their results are stale", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, held, handOffUntil } = await largeScene(clock, singleCopies);
    const { disks, pool } = scene;
    await handOffUntil(isVerifying);
    await handOffUntil(() => false);
    for (const node of pool.nodes.slice(1)) {
      const reads = disks.reads.filter((one) => one.node === node.id).map(({ cid }) => cid);
      assert.deepEqual(reads, diskOrder(node).filter((cid) => ports.store.has(cid)));
    }
    disks.rot(pool.node(1).store.has(held[0]) ? 1 : 2, held[0]);
    ports.clock = { ...clock, now: () => clock.now() + 8 * 86_400_000 };
    await handOffUntil(() => false);
    assert.equal(disks.intactCopies(held[0]), 1);
  }));

Deno.test("handOff() reads and checks again if the read becomes stale during its check", () =>
  inVirtualTime(async (clock) => {
    const { scene: { disks }, ports, held, handOffUntil } = await largeScene(clock, twoNodes);
    await handOffUntil(() => false, { stillOwns: true });
    disks.rot(1, held[0]);
    ports.clock = { ...clock, now: () => clock.now() + 8 * 86_400_000 };
    await handOffUntil(() => false);
    assert.equal(disks.intactCopies(held[0]), 1);
  }));

Deno.test("handOff() finds a last copy on its first page alone", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, handOffUntil } = await largeScene(clock);
    const { blocks, disks, pool } = scene;
    await handOffUntil(() => false);
    const [{ cid }] = ports.store.list(undefined, 1);
    blocks.set(cid, 1);
    const members = without(scene, 0);
    const [owner] = placement({ members }).ownersOf(slotOfCid(cid), 1);
    for (const node of pool.nodes.slice(1)) if (node.id !== owner) await node.store.remove(cid);
    disks.rot(pool.nodes.findIndex(({ id }) => id === owner), cid);
    await handOffUntil(() => false);
    assert.equal(disks.intactCopies(cid), 1);
  }));

/** A leaver with these blocks, of which nodes 1 and 2 report what `holds` says. */
async function scriptedHolders(clock, cids, holds) {
  const scene = await sceneOf(clock, { nodes: 3, replicas: [] });
  const base = portsOf(scene);
  const indexOf = (id) => scene.pool.nodes.findIndex((node) => node.id === id);
  const rows = cids.toSorted().map((cid) => ({ cid }));
  const verified = [];
  const ports = {
    ...base,
    replicasOf: () => 1,
    store: {
      ...base.store,
      list: (after, limit) => rows.filter(({ cid }) => cid > (after ?? "")).slice(0, limit),
    },
    exchange: {
      have: (peer, some) => {
        const held = holds(indexOf(peer));
        return Promise.resolve(
          held === undefined ? { ok: false, code: "timeout" } : {
            ok: true,
            held: some.map(() => held),
          },
        );
      },
      stalledMs: () => undefined,
    },
    remoteCopies: {
      sortByPosition: (copies) => [...copies.cids],
      verifyFirst: (copies) => copies.cids.map(() => verified.push(indexOf(copies.holder)) > 0),
    },
  };
  const lastCopies = new LastCopies(ports, { signal, force: false, resumes: false });
  return { scene, ports, verified, lastCopies };
}

const cidOf = (seed) => cidOfDigest(sha256(testBytes(8, seed)), "raw");

Deno.test("LastCopies reads more blocks than one window has", () =>
  inVirtualTime(async (clock) => {
    const cids = Array.from({ length: 17_500 }, (_, at) => cidOf(at + 1));
    const { lastCopies, verified } = await scriptedHolders(clock, cids, (at) => at === 1);
    await lastCopies.verify(cids.length);
    assert.equal(verified.length, cids.length);
  }));

Deno.test("LastCopies needs each of the last k shards to be read", () =>
  inVirtualTime(async (clock) => {
    const shards = [storedIdOf(cidOf(1), 2)];
    const { lastCopies, ports, scene } = await scriptedHolders(clock, shards, () => true);
    const { verifyFirst } = ports.remoteCopies;
    ports.remoteCopies.verifyFirst = (copies) =>
      copies.holder === scene.pool.node(2).id ? [] : verifyFirst(copies);
    await lastCopies.verify(1);
    assert.equal(lastCopies.verifiedAt, undefined);
    ports.remoteCopies.verifyFirst = verifyFirst;
    await lastCopies.verify(1);
    assert.notEqual(lastCopies.verifiedAt, undefined);
  }));

Deno.test("LastCopies does not skip a block whose holder is silent, or has just failed", () =>
  inVirtualTime(async (clock) => {
    const silent = await scriptedHolders(clock, [cidOf(1)], (at) => at === 1 ? undefined : false);
    await silent.lastCopies.verify(1);
    assert.equal(silent.lastCopies.verifiedAt, undefined);

    // Both nodes have the block until the second one fails, which makes the first copy the last.
    const failing = await scriptedHolders(clock, [cidOf(1)], () => {
      failing.scene.pool.node(2).manner = "dead";
      return true;
    });
    await failing.lastCopies.verify(1);
    assert.equal(failing.lastCopies.verifiedAt, undefined);
    await failing.lastCopies.verify(1);
    assert.deepEqual(failing.verified, [1]);
  }));

for (const manner of ["dead", "suspect"]) {
  Deno.test(`handOff() does not pass over a lost block while another member is ${manner}`, () =>
    inVirtualTime(async (clock) => {
      const scene = await sceneOf(clock, { nodes: 3, replicas: Array(10).fill(1) });
      const [cid] = diskOrder(scene.pool.node(0));
      scene.disks.rot(0, cid);
      const other = scene.pool.node(2);
      other.manner = manner;
      const abort = new AbortController();
      const returns = manner === "suspect" &&
        clock.sleep(300_000, abort.signal).then(() => other.manner = "well");
      await assert.rejects(leave(scene).finally(() => abort.abort()), { code: "corrupt" });
      await returns;
    }));
}

Deno.test("handOff() ends despite an offline member if its damaged block has an intact copy", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: Array(10).fill(1) });
    const [cid] = diskOrder(scene.pool.node(0));
    await scene.pool.node(1).store.put(cid, await scene.pool.node(0).store.get(cid), "leaf");
    scene.disks.rot(1, cid);
    scene.pool.node(2).manner = "dead";
    await leave(scene);
    assert.equal(scene.disks.intactCopies(cid), 1);
  }));
