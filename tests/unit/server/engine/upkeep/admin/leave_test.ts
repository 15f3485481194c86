// The conditions of the jobs `leave` and `resize`, with a scripted roster.

import assert from "node:assert/strict";
import { runLeave } from "../../../../../../server/engine/upkeep/admin/leave.ts";
import { createLocalActions } from "../../../../../../server/engine/upkeep/admin/local_actions.ts";
import { runResize } from "../../../../../../server/engine/upkeep/admin/resize.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { elsewhere, GiB, portsOf, sceneOf } from "./hand_off_scene.ts";

/** A node with a pool that agrees to everything at once, unless `state` says otherwise. */
async function setUp(clock, { nodes = 3, replicas = Array(20).fill(1) } = {}) {
  const scene = await sceneOf(clock, { nodes, replicas });
  const base = portsOf(scene);
  const { self } = base.ring;
  const roster = { lineage: "a", members: scene.members };
  const state = { readOnly: false, mayExit: true, offered: true, known: true, ignored: "" };
  const events = [];
  const isMember = () => roster.members.some(({ id }) => id === self);
  const change = (fields) =>
    roster.members = roster.members.map((one) => one.id === self ? { ...one, ...fields } : one);
  const isSafe = () =>
    base.store.list(undefined, 999).every(({ cid }) => elsewhere(scene, cid) > 0);
  const hooks = { onLeft() {}, onSettled() {}, isHandingOff: false, asked: 0 };
  const propose = ({ kind, leaving, capacity }) => {
    if (kind === state.ignored) return;
    if (kind === "turn") return change({ leaving });
    if (!isMember()) return;
    events.push(`${kind}, ${isSafe() ? "safe" : "unsafe"}`);
    if (kind === "resize") return change({ capacity });
    roster.members = roster.members.filter(({ id }) => id !== self);
    hooks.onLeft();
  };
  const status = () => ({
    roster,
    member: isMember(),
    readOnly: state.readOnly,
    unsettled: 0,
    get mayExit() {
      hooks.onSettled();
      return state.mayExit;
    },
  });
  const put = (...block) => {
    assert.ok(hooks.isHandingOff, "the receiver would drop its copy as surplus");
    return base.exchange.put(...block);
  };
  const ports = {
    ...base,
    exchange: { ...base.exchange, put },
    consensus: { roster: () => roster, status, propose },
    offered: () => assert.ok(++hooks.asked < 1_000, "the job spins") ?? state.offered,
    checkRecords: () => ({ unrepaired: [], silent: state.silent ?? [self] }),
    referencesKnown: () => state.known,
    endCatalogRebuild: () => events.push("rebuilt"),
    listQuarantined: () => [],
    nameOf: (id) => id,
    replicas: () => 1,
    possible: () => 10 * GiB,
    keep: () => events.push("kept"),
    setHandingOff: (isOn) => hooks.isHandingOff = isOn,
    markDeparted: ({ erase }) => events.push(`${erase ? "erase" : "mark"}, ${isSafe()}`),
  };
  /** Runs a job until it ends or has polled 30 times. @returns its last note if it is waiting */
  async function run(runner, job = {}) {
    const abort = new AbortController();
    let polls = 0;
    const sleep = (ms, signal) => {
      if (ms > 0 && signal === abort.signal && ++polls > 30) abort.abort();
      return clock.sleep(ms, signal);
    };
    ports.clock = { now: () => 0, sleep };
    let last = "";
    const report = ({ note }) => last = note;
    const { signal } = abort;
    try {
      return await runner(ports, { params: {}, mark: "", setMark() {}, signal, report, ...job });
    } catch (error) {
      if (error !== signal.reason) throw error;
      return last;
    }
  }
  const upload = (seed) => {
    const bytes = testBytes(64, seed);
    return base.store.put(cidOfDigest(sha256(bytes), "raw"), bytes, "leaf");
  };
  return { scene, ports, roster, state, events, hooks, run, upload };
}

const shrink = { params: { bytes: MiB } };

Deno.test("runLeave() hands off before it leaves the roster, and again afterwards", () =>
  inVirtualTime(async (clock) => {
    for (const erase of [false, true]) {
      const { run, events, hooks, upload } = await setUp(clock);
      hooks.onLeft = () => upload(1_000);
      await run(runLeave, { params: { erase } });
      assert.deepEqual(events, ["leave, safe", `${erase ? "erase" : "mark"}, true`]);
    }
  }));

Deno.test("runLeave() resumes after its mark with the last hand-off", () =>
  inVirtualTime(async (clock) => {
    const { run, events } = await setUp(clock);
    await run(runLeave, { mark: "proposed" });
    assert.deepEqual(events, ["leave, unsafe", "mark, true"]);
  }));

Deno.test("runLeave() hands off again if the pool is replaced meanwhile", () =>
  inVirtualTime(async (clock) => {
    const { run, events, hooks, roster, upload } = await setUp(clock);
    hooks.onSettled = () => {
      roster.lineage = "b";
      upload(1_000);
    };
    await run(runLeave);
    assert.equal(events.at(-1), "mark, true");
  }));

Deno.test("runLeave() waits for each of its conditions, and says which is missing", () =>
  inVirtualTime(async (clock) => {
    const cases = [
      [{ readOnly: true }, "", /until enough nodes can be reached/, []],
      [{ ignored: "turn" }, "", /until this node can leave/, []],
      [{ offered: false }, "", /metadata of a merged pool/, []],
      [{ known: false }, "", /planning which blocks/, []],
      [{ ignored: "leave" }, "", /confirm this node's removal/, []],
      [{ mayExit: false }, "", /recorded that this node left/, ["leave, safe"]],
      [{ known: false }, "proposed", /knows which blocks are in use/, ["leave, unsafe", "rebuilt"]],
    ];
    for (const [missing, mark, note, expected] of cases) {
      const { run, state, events } = await setUp(clock);
      Object.assign(state, missing);
      assert.match(await run(runLeave, { mark }), note);
      assert.deepEqual([...new Set(events)], expected, note.source);
    }
  }));

Deno.test("runLeave() waits until the nodes that stay have checked their records", () =>
  inVirtualTime(async (clock) => {
    const { run, state, events, roster } = await setUp(clock);
    state.silent = roster.members.map(({ id }) => id);
    assert.equal(await run(runLeave), "waiting for 2 nodes to finish checking records");
    assert.deepEqual(events, []);
    await run(runLeave, { params: { force: true } });
    assert.deepEqual(events, ["leave, safe", "mark, true"]);
  }));

Deno.test("runLeave() takes its turn again if it has lost it during the hand-off", () =>
  inVirtualTime(async (clock) => {
    const { run, state, events, ports, scene, roster } = await setUp(clock);
    const { put } = ports.exchange;
    ports.exchange.put = (...block) => {
      roster.members = scene.members;
      state.ignored = "turn";
      return put(...block);
    };
    assert.match(await run(runLeave), /until this node can leave/);
    assert.deepEqual(events, []);
  }));

Deno.test("a resumed job confirms no copies while it waits, and leaves a member's catalog alone", () =>
  inVirtualTime(async (clock) => {
    for (const runner of [runLeave, runResize]) {
      for (const missing of [{ readOnly: true }, { known: false }]) {
        const { run, state, events, hooks } = await setUp(clock);
        Object.assign(state, missing);
        const checkpoints = { load: (name) => name === "transfer" ? {} : undefined };
        const waiting = run(runner, { ...shrink, checkpoints });
        await clock.sleep(1_000);
        assert.ok(hooks.isHandingOff);
        await waiting;
        assert.deepEqual(events, []);
      }
    }
  }));

Deno.test("runLeave() ends no rebuild on a node that is expelled, or admitted again", () =>
  inVirtualTime(async (clock) => {
    const expelled = await setUp(clock);
    expelled.ports.referencesKnown = () => {
      expelled.roster.members = expelled.scene.members.slice(1);
      return false;
    };
    await expelled.run(runLeave, { checkpoints: { load: () => ({}) } });
    const admitted = await setUp(clock);
    admitted.ports.referencesKnown = () => {
      admitted.roster.members = admitted.scene.members;
      return false;
    };
    await admitted.run(runLeave, { mark: "proposed" });
    assert.deepEqual([expelled.events, admitted.events], [[], ["leave, unsafe"]]);
  }));

Deno.test("runLeave() and runResize() refuse an unsafe plan, and the last node cannot leave", () =>
  inVirtualTime(async (clock) => {
    for (const runner of [runLeave, runResize]) {
      const { run, scene } = await setUp(clock);
      for (const at of [1, 2]) scene.pool.node(at).manner = "dead";
      const params = { bytes: MiB, estimated: true, force: true };
      await assert.rejects(run(runner, { params }), /would have no copy left/);
    }
    const { run } = await setUp(clock, { nodes: 1, replicas: [] });
    await assert.rejects(run(runLeave), /this is the last node/);
  }));

Deno.test("runResize() hands off, and saves the capacity, before the roster changes", () =>
  inVirtualTime(async (clock) => {
    const { run, events } = await setUp(clock);
    await run(runResize, shrink);
    assert.deepEqual(events, ["kept", "resize, safe"]);
  }));

Deno.test("runResize() hands off again until its blocks fit, and removes none itself", () =>
  inVirtualTime(async (clock) => {
    const { run, scene, ports, state } = await setUp(clock, { replicas: Array(900).fill(1) });
    const held = ports.store.list(undefined, 900);
    state.known = false;
    await run(runResize, { ...shrink, mark: "proposed" });
    assert.ok(held.every(({ cid }) => elsewhere(scene, cid) === 0));
    state.known = true;
    assert.equal(await run(runResize, { ...shrink, mark: "proposed" }), "removing surplus copies");
    assert.equal(ports.store.use().blocks, held.length);
    assert.ok(held.filter(({ cid }) => elsewhere(scene, cid) === 0).length < 5);
  }));

/** The node's actions, with jobs that start but run only when the test says so. */
function actionsOf(ports) {
  const [runners, started] = [{}, []];
  const jobs = {
    register: (kind, runner) => runners[kind] = runner,
    unfinished: (kind) => started.filter(({ snapshot }) => snapshot.kind === kind),
    start: (kind, { what, params }) => started.push({ snapshot: { kind, what }, params }),
  };
  const actions = createLocalActions({ jobs, name: "n0", leave: ports, resize: ports });
  return { ...actions, runners, started };
}

const orders = [{ kind: "leave" }, { kind: "resize", bytes: MiB }];

Deno.test("a request to leave or shrink is refused with an unsafe plan, or without a quorum", () =>
  inVirtualTime(async (clock) => {
    const { ports, scene, state } = await setUp(clock);
    const { obey } = actionsOf(ports);
    state.readOnly = true;
    for (const order of orders) await assert.rejects(obey(order), { code: "read_only" });
    state.readOnly = false;
    for (const at of [1, 2]) scene.pool.node(at).manner = "dead";
    for (const order of orders) await assert.rejects(obey(order), /would have no copy left/);
    const crowded = await setUp(clock, { replicas: Array(300).fill(3) });
    await assert.rejects(actionsOf(crowded.ports).obey(orders[1]), /would still have to store/);
  }));

Deno.test("of two simultaneous requests to leave or resize, only one starts a job", () =>
  inVirtualTime(async (clock) => {
    for (const order of orders) {
      const { obey, started } = actionsOf((await setUp(clock)).ports);
      await Promise.allSettled([obey(order), obey(order)]);
      assert.equal(started.length, 1);
    }
  }));

Deno.test("a node that has left refuses to leave or resize while it is still running", () =>
  inVirtualTime(async (clock) => {
    const { ports, run, roster, scene } = await setUp(clock);
    const { obey, runners, leaving } = actionsOf(ports);
    await run((_, job) => runners.leave(job));
    // Its roster is no protection, because the pool may admit the node again.
    roster.members = scene.members;
    for (const order of [...orders, { kind: "leave", erase: true }]) {
      await assert.rejects(obey(order), { code: "conflict", message: /n0 has left the pool/ });
    }
    assert.equal(leaving(), "proposed");
  }));
