// Handing off, over real placement and an exchange with faults: what a plan counts, what is sent,
// and when a node may call its blocks safe.

import assert from "node:assert/strict";
import { fc } from "../../../../../property.ts";
import { handOff } from "../../../../../../server/engine/upkeep/admin/hand_off.ts";
import { assertPlan, planMoves } from "../../../../../../server/engine/upkeep/admin/move_plan.ts";
import { assertFits, runResize } from "../../../../../../server/engine/upkeep/admin/resize.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { createMemoryStore } from "../../../../shared/blocks/memory_store.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import type { JobReport } from "../../../../../../shared/upkeep/admin/job.ts";
import { killRisks, mayLackCopies } from "../../../../../../shared/upkeep/admin/kill_risks.ts";
import {
  blockBytes,
  elsewhere,
  GiB,
  largeScene,
  portsOf,
  type Scene,
  sceneOf,
  without,
} from "./hand_off_scene.ts";

function leave(scene: Scene, force = false, signal = new AbortController().signal) {
  const reports: JobReport[] = [];
  const members = () => without(scene, 0);
  const report = (one: JobReport) => void reports.push(one);
  return { reports, done: handOff(portsOf(scene), { members, force, signal, report }) };
}

Deno.test("handOff() leaves every block at its next owners, in any pool", async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 2, max: 7 }),
      fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 30 }),
      (nodes, replicas) =>
        inVirtualTime(async (clock) => {
          const scene = await sceneOf(clock, { nodes, replicas });
          const held = scene.pool.node(0).store.use().blocks;
          const { done, reports } = leave(scene);
          await done;
          const placed = placement({ members: without(scene, 0) });
          for (const [cid, wanted] of scene.blocks) {
            if (!scene.pool.node(0).store.has(cid)) continue;
            for (const id of placed.ownersOf(slotOfCid(cid), wanted)) {
              const owner = scene.pool.nodes.find((node) => node.id === id);
              assert.ok(owner?.store.has(cid), "a next owner has it");
            }
          }
          assert.deepEqual(reports.at(-1)?.blocks, { done: held, total: held });
          assert.equal(scene.pool.node(0).store.use().blocks, held, "nothing is removed");
        }),
    ),
    { numRuns: 25 },
  );
});

Deno.test("planMoves() counts what handOff() then sends", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 5, replicas: Array(60).fill(3) });
    const signal = new AbortController().signal;
    const members = without(scene, 0);
    const plan = await planMoves(portsOf(scene), { action: "leave", members, signal });
    const before = scene.pool.nodes.slice(1).reduce((sum, one) => sum + one.store.use().blocks, 0);
    await leave(scene).done;
    const after = scene.pool.nodes.slice(1).reduce((sum, one) => sum + one.store.use().blocks, 0);
    assert.equal(plan.blocks, after - before);
    assert.equal(plan.bytes, plan.blocks * blockBytes);
    assert.equal(plan.held, scene.pool.node(0).store.use().blocks);
    assert.deepEqual([plan.below, plan.lost, plan.remaining], [0, 0, 4]);
    assertPlan(plan, { force: false });
  }));

Deno.test("handOff() lets another stand in for an owner that is full", () =>
  inVirtualTime(async (clock) => {
    const now = () => clock.now();
    const storeOf = (at: number) =>
      createMemoryStore({ capacityBytes: at === 2 ? blockBytes : GiB, now });
    const scene = await sceneOf(clock, { nodes: 5, replicas: Array(40).fill(2), storeOf });
    await leave(scene).done;
    for (const cid of scene.blocks.keys()) {
      if (!scene.pool.node(0).store.has(cid)) continue;
      assert.ok(elsewhere(scene, cid) >= 2, "two copies without the leaver");
    }
  }));

Deno.test("handOff() goes on until a silent owner answers, and never takes its word before", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 4, replicas: Array(20).fill(3) });
    scene.pool.node(1).manner = "unreachable";
    const { done } = leave(scene);
    let ended = false;
    void done.then(() => ended = true);
    await clock.sleep(20_000);
    assert.equal(ended, false, "blocks are short of copies");
    scene.pool.node(1).manner = "well";
    await done;
    for (const cid of scene.blocks.keys()) assert.ok(elsewhere(scene, cid) === 3);
  }));

Deno.test("handOff() is not content with who confirms puts and keeps nothing", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 2, replicas: [1, 1, 1, 1, 1, 1, 1, 1] });
    scene.pool.node(1).manner = "forgetful";
    const abort = new AbortController();
    const { done } = leave(scene, true, abort.signal);
    const outcome = done.then(() => "safe", () => "given up");
    await clock.sleep(60_000);
    abort.abort();
    assert.equal(await outcome, "given up");
  }));

Deno.test("handOff() goes on past a damaged block, which is in quarantine from then on", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 4, replicas: Array<number>(20).fill(3) });
    const { store } = scene.pool.node(0);
    const held = store.list(undefined, 100).map(({ cid }) => cid);
    const bad = held.find((cid) => {
      return placement({ members: without(scene, 0) }).ownersOf(slotOfCid(cid), 3)
        .some((id) => !scene.pool.holdersOf(cid).some((node) => node.id === id));
    });
    assert.ok(bad !== undefined);
    const get = async (cid: Cid) => {
      if (cid !== bad || !store.has(cid)) return await store.get(cid);
      await store.remove(cid);
      throw new SkyringError("corrupt", `Cannot read block ${cid}: its bytes do not match`);
    };
    const signal = new AbortController().signal;
    const members = () => without(scene, 0);
    const ports = { ...portsOf(scene), store: { ...store, get } };
    await handOff(ports, { members, force: false, signal, report: () => undefined });
    for (const cid of held) assert.equal(elsewhere(scene, cid), cid === bad ? 2 : 3);
  }));

Deno.test("handOff() by force is content with one verified copy, and with nothing less", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 4, replicas: Array(20).fill(3) });
    for (const at of [1, 2]) scene.pool.node(at).manner = "dead";
    await leave(scene, true).done;
    for (const cid of scene.blocks.keys()) {
      if (scene.pool.node(0).store.has(cid)) assert.ok(scene.pool.node(3).store.has(cid));
    }
    const lying = await sceneOf(clock, { nodes: 4, replicas: Array(5).fill(3) });
    for (const at of [1, 2]) lying.pool.node(at).manner = "dead";
    lying.pool.node(3).manner = "lying";
    const abort = new AbortController();
    const outcome = leave(lying, true, abort.signal).done.then(() => "safe", () => "given up");
    await clock.sleep(60_000);
    abort.abort();
    assert.equal(await outcome, "given up", "a copy that cannot be read back is none");
  }));

Deno.test("handOff() by force reads a block back even if two nodes report it", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 4, replicas: Array(5).fill(3) });
    scene.pool.node(1).manner = "dead";
    for (const at of [2, 3]) scene.pool.node(at).manner = "lying";
    const abort = new AbortController();
    void clock.sleep(60_000).then(() => abort.abort());
    await assert.rejects(leave(scene, true, abort.signal).done, { name: "AbortError" });
  }));

Deno.test("planMoves() tells what would be thin or lost, and assertPlan() refuses it", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: [3, 3, 3] });
    const signal = new AbortController().signal;
    const plan = () =>
      planMoves(portsOf(scene), { action: "leave", members: without(scene, 0), signal });
    scene.pool.node(1).manner = "dead";
    const thin = await plan();
    assert.deepEqual([thin.below, thin.lost], [3, 0]);
    assert.throws(() => assertPlan(thin, { force: false }), { code: "conflict" });
    assertPlan(thin, { force: true });
    scene.pool.node(2).manner = "dead";
    const lost = await plan();
    assert.equal(lost.lost, 3);
    assert.throws(() => assertPlan(lost, { force: true }), { code: "conflict" });
    for (const at of [1, 2]) scene.pool.node(at).manner = "well";
    const cramped = { ...await plan(), neededBytes: 10, freeBytes: 9 };
    assert.throws(() => assertPlan(cramped, { force: false }), { code: "full" });
    const kept = { ...cramped, action: "capacity" as const, keptBytes: 11 };
    assert.throws(() => assertFits(kept, 10), { code: "full" });
    assertFits(kept, 11);
  }));

Deno.test("planMoves() of a stop tells what is short of copies meanwhile", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: [3, 2, 1, 3] });
    const { members } = scene;
    const signal = new AbortController().signal;
    const plan = await planMoves(portsOf(scene), { action: "stop", members, signal });
    const held = [...scene.blocks].filter(([cid]) => scene.pool.node(0).store.has(cid));
    assert.equal(plan.below, held.length, "each loses a copy for the time being");
    assert.equal(plan.lost, held.filter(([, replicas]) => replicas === 1).length);
    assert.deepEqual([plan.blocks, plan.bytes], [0, 0]);
  }));

Deno.test("planMoves() estimates a slow plan if it may, with the same result in a healthy pool", () =>
  inVirtualTime(async (clock) => {
    const replicas = Array.from({ length: 1_200 }, (_, at) => at % 10 === 0 ? 1 : 3);
    const scene = await sceneOf(clock, { nodes: 4, replicas });
    // Virtual time would jump to the plan's deadline whenever a lookup yields to the event loop.
    const sleep = (ms) => ms === 0 ? Promise.resolve() : new Promise(() => undefined);
    const fast = { ...portsOf(scene), clock: { now: () => 0, sleep } };
    const have = (...query) => clock.sleep(2_000).then(() => fast.exchange.have(...query));
    const slow = { ...fast, clock, exchange: { ...fast.exchange, have } };
    const { signal } = new AbortController();
    const shrunk = scene.members.map((one) =>
      one.id === fast.ring.self ? { ...one, capacity: one.capacity / 4 } : one
    );
    const rosters = { leave: without(scene, 0), stop: scene.members, capacity: shrunk };
    for (const [action, members] of Object.entries(rosters)) {
      const planned = { action, members, signal, mayEstimate: true };
      const exact = await planMoves(slow, { ...planned, mayEstimate: false });
      assert.ok(exact.blocks + exact.lost > 0 && !exact.estimated);
      assert.deepEqual(await planMoves(fast, planned), exact);
      assert.deepEqual(await planMoves(slow, planned), { ...exact, estimated: true });
    }
    await clock.sleep(2_000);
  }));

Deno.test("runResize() checks an estimated plan exactly before it changes anything", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: Array(300).fill(3) });
    const roster = { members: scene.members };
    const ports = {
      ...portsOf(scene),
      consensus: { roster: () => roster, status: () => ({ roster, member: true }) },
      referencesKnown: () => true,
      possible: () => GiB,
      setHandingOff: (isOn) => assert.ok(!isOn),
    };
    const notes = [];
    const run = {
      params: { bytes: 2 ** 20, estimated: true },
      signal: new AbortController().signal,
      report: ({ note }) => notes.push(note),
    };
    await assert.rejects(runResize(ports, run), { code: "full" });
    assert.deepEqual(notes, ["planning"]);
  }));

Deno.test("mayLackCopies() accepts a full member only if the pool has counted all copies", () => {
  const facts = { incomplete: ["a"], full: ["a"], blocksShort: 0 };
  assert.equal(mayLackCopies(facts), false);
  assert.equal(mayLackCopies({ ...facts, blocksShort: 1 }), true);
  assert.equal(mayLackCopies({ ...facts, blocksShort: null }), true);
  assert.equal(mayLackCopies({ ...facts, incomplete: ["a", "b"] }), true);
  assert.equal(mayLackCopies({ incomplete: [], full: [], blocksShort: null }), false);
});

Deno.test("killRisks() trusts an estimate only if no copy is missing", () => {
  const doubts = (estimated, mayLackCopies) =>
    /may be missing/.test(killRisks({ lost: 0, estimated }, { mayLackCopies }).join());
  assert.deepEqual(
    [doubts(true, true), doubts(true, false), doubts(false, true)],
    [true, false, false],
  );
});

Deno.test("handOff() ends although uploads bring a new block during every pass", () =>
  inVirtualTime(async (clock) => {
    const storeOf = () => createMemoryStore({ capacityBytes: GiB, now: () => clock.now() });
    const scene = await sceneOf(clock, { nodes: 4, replicas: Array(20).fill(3), storeOf });
    const ports = portsOf(scene);
    const old = ports.store.list(undefined, 100);
    let passes = 0;
    const members = () => {
      assert.ok(++passes <= 2, "one attempt sends the old blocks, and one confirms them");
      const bytes = testBytes(blockBytes, 1_000 + passes);
      ports.store.put(cidOfDigest(sha256(bytes), "raw"), bytes, "leaf");
      return without(scene, 0);
    };
    const { signal } = new AbortController();
    await handOff(ports, { members, signal, report: () => undefined, stillOwns: true });
    assert.ok(old.every(({ cid }) => elsewhere(scene, cid) === 3));
  }));

const isPastFirstPage = ({ note, blocks }) => /^checking/.test(note) && blocks.done > 600;

Deno.test("handOff() reads in disk order, and waits for a receiver that is offline", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, held, handOffUntil, isSafe } = await largeScene(clock);
    const { store } = ports;
    const read = [];
    ports.store = {
      ...store,
      get: () => assert.fail("a lookup costs a seek"),
      readInPlace: ({ cid }) => read.push(cid) && store.get(cid),
    };
    scene.pool.node(1).manner = "dead";
    await handOffUntil(({ note }) => {
      if (note === "waiting for 1 offline node") scene.pool.node(1).manner = "well";
    });
    assert.deepEqual(read.slice(512), held.slice(512));
    assert.ok(isSafe());
  }));

Deno.test("A plan and a hand-off end although no run lasts for two pages", () =>
  inVirtualTime(async (clock) => {
    const { ports, members, runUntil, handOffUntil, isSafe } = await largeScene(clock);
    const plan = (run) => planMoves(ports, { ...run, action: "leave", members });
    const uninterrupted = await plan({ signal: new AbortController().signal });
    for (let page = 0; page < 3; page++) await runUntil(() => true, plan);
    assert.deepEqual(await runUntil(() => true, plan), uninterrupted);
    let runs = 0;
    for (let reports = 0; !await handOffUntil(() => ++reports > 600); reports = 0) {
      assert.ok(++runs < 10);
    }
    assert.ok(runs >= 3 && isSafe());
  }));

Deno.test("handOff() checks from the start again if earlier confirmations may be stale", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, handOffUntil, isSafe } = await largeScene(clock);
    const [{ cid }] = ports.store.list(undefined, 1);
    const changes = {
      "the check has ended": () => handOffUntil(() => false),
      "a week has passed": () =>
        ports.clock = { ...clock, now: () => clock.now() + 8 * 86_400_000 },
      "a node lacks blocks": () => ports.askIfComplete = () => false,
    };
    for (const [name, change] of Object.entries(changes)) {
      await handOffUntil(isPastFirstPage);
      await scene.pool.node(1).store.remove(cid);
      await change();
      await handOffUntil(() => false);
      assert.ok(isSafe(), name);
    }
  }));

Deno.test("handOff() does not rely on what the transfer presumed", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, held, handOffUntil, isSafe } = await largeScene(clock);
    for (const cid of held.slice(0, 50)) await scene.pool.node(1).store.remove(cid);
    ports.presumeReplicas = (cids) => cids.map((_, index) => index % 4);
    await handOffUntil(() => false);
    assert.ok(isSafe());
  }));

Deno.test("handOff() delivers blocks that arrive behind the position of its last check", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, handOffUntil } = await largeScene(clock);
    const contents = Array.from({ length: 20 }, (_, at) => testBytes(64, 5_000 + at));
    const cids = contents.map((bytes) => cidOfDigest(sha256(bytes), "raw"));
    // Last copies would cause a further pass, which would find the blocks anyway.
    for (const cid of cids) scene.blocks.set(cid, 3);
    await handOffUntil((report) => {
      if (!isPastFirstPage(report)) return;
      contents.splice(0).forEach((bytes, at) => ports.store.put(cids[at], bytes, "leaf"));
    });
    assert.ok(cids.every((cid) => elsewhere(scene, cid) === 3));
  }));

Deno.test("handOff() does not end if a node fails after it has confirmed its blocks", () =>
  inVirtualTime(async (clock) => {
    const { scene, held, handOffUntil } = await largeScene(clock);
    const outcome = await handOffUntil((report) => {
      const isAtEnd = isPastFirstPage(report) && report.blocks.done === held.length;
      if (isAtEnd) scene.pool.node(1).manner = "dead";
      return report.note === "waiting for 1 offline node";
    });
    assert.equal(outcome, undefined);
  }));

Deno.test("handOff() does not end while its first page has too few copies", () =>
  inVirtualTime(async (clock) => {
    const { scene, ports, held, handOffUntil, isSafe } = await largeScene(clock);
    const [{ cid }] = ports.store.list(undefined, 1);
    const { store } = scene.pool.node(1);
    await store.remove(cid);
    const { put } = store;
    store.put = (id, ...rest) => id === cid ? { ok: false } : put(id, ...rest);
    const forSomePasses = (reports = 0) => handOffUntil(() => ++reports > 4 * held.length);
    assert.equal(await forSomePasses(), undefined);
    // A node that accepts the block and then loses it has not confirmed it.
    store.put = (id, ...rest) => id === cid ? { ok: true } : put(id, ...rest);
    assert.equal(await forSomePasses(), undefined);
    store.put = put;
    assert.equal(await handOffUntil(() => false), "done");
    assert.ok(isSafe());
  }));

Deno.test("handOff() waits for an owner that cannot store a block, even if others have it", () =>
  inVirtualTime(async (clock) => {
    const scene = await sceneOf(clock, { nodes: 3, replicas: Array(20).fill(1) });
    for (const { cid } of scene.pool.node(0).store.list(undefined, 100)) {
      await scene.pool.node(2).store.put(cid, await scene.pool.node(0).store.get(cid), "leaf");
    }
    const ports = portsOf(scene);
    ports.exchange = { ...ports.exchange, put: () => Promise.resolve({ ok: false, code: "busy" }) };
    const abort = new AbortController();
    void clock.sleep(10_000).then(() => abort.abort());
    const options = { members: () => without(scene, 0), signal: abort.signal };
    await assert.rejects(handOff(ports, options), { name: "AbortError" });
  }));
