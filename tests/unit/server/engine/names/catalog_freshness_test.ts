import assert from "node:assert/strict";
import { asNodeId, type NodeId } from "../../../../../shared/base/ids.ts";
import { freshCatalogMs } from "../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { createFreshness } from "../../../../../server/engine/names/catalog_freshness.ts";
import { until } from "../../../../e2e/until.ts";

const peers = ["a", "b"].map((name) => asNodeId(`12D3KooWTestNode${name}`));

const nobodyAway = {
  away: () => [],
  knowAll: () => true,
  settle: () => assert.fail("nobody is away"),
};

const never = (signal: AbortSignal) =>
  new Promise<never>((_, reject) =>
    signal.addEventListener("abort", () => reject(signal.reason), { once: true })
  );

Deno.test("createFreshness() asks everyone for the changes of members that do not answer", async () => {
  const [gone] = [asNodeId("12D3KooWTestNodeGone")];
  const steps: string[] = [];
  let fails: string | undefined;
  const fresh = createFreshness({
    peers: () => peers,
    away: () => [gone],
    knowAll: () => true,
    settle: (peer, makers) => {
      const who = peer ?? gone;
      assert.deepEqual(makers, [gone]);
      steps.push(`settle ${who}`);
      return who === fails ? Promise.reject(new Error("no quorum")) : Promise.resolve();
    },
    catchUp: (peer) => Promise.resolve(steps.push(`compare ${peer}`)),
    onFailed: () => undefined,
  });
  assert.equal(await fresh(), true);
  for (const peer of peers) {
    assert.ok(steps.indexOf(`settle ${peer}`) < steps.indexOf(`compare ${peer}`));
  }
  assert.ok(steps.includes(`settle ${gone}`), "this node looks too");
  for (fails of [gone, ...peers]) assert.equal(await fresh(), false);
});

Deno.test("createFreshness() compares with all members, and says whether all answered", async () => {
  const asked: string[] = [];
  const refuses = new Set<string>();
  const failed: unknown[] = [];
  const fresh = createFreshness({
    ...nobodyAway,
    peers: () => peers,
    onFailed: (peer, error) => failed.push([peer, error]),
    catchUp: (peer) => {
      asked.push(peer);
      return refuses.has(peer) ? Promise.reject(new Error("away")) : Promise.resolve();
    },
  });
  assert.equal(await fresh(), true);
  assert.deepEqual(asked, peers);
  assert.deepEqual(failed, []);
  refuses.add(peers[1] ?? "");
  assert.equal(await fresh(), false);
  assert.deepEqual(failed, [[peers[1], new Error("away")]]);
});

Deno.test("createFreshness() never answers from a round that began before its call", async () => {
  let stored = 0;
  const seen: number[] = [];
  const turns: (() => void)[] = [];
  const fresh = createFreshness({
    ...nobodyAway,
    peers: () => peers.slice(0, 1),
    onFailed: (_, error) => assert.fail(`${error}`),
    catchUp: async () => {
      seen.push(stored);
      await new Promise<void>((resolve) => turns.push(resolve));
    },
  });
  const settled: number[] = [];
  const first = fresh().then(() => settled.push(1));
  await until("the first round", () => seen.length === 1);
  stored = 1;
  const second = fresh().then(() => settled.push(2));
  const third = fresh().then(() => settled.push(3));
  turns[0]?.();
  await first;
  assert.deepEqual(settled, [1], "the others asked later");
  await until("the second round", () => seen.length === 2);
  turns[1]?.();
  await Promise.all([second, third]);
  assert.deepEqual(seen, [0, 1], "one round for both");
});

Deno.test("createFreshness() waits shortly for a node that hangs, then asks others for its changes", async () => {
  const [well, hung] = peers as [NodeId, NodeId];
  const silent = new Set<NodeId>();
  const settled: unknown[] = [];
  const fresh = createFreshness({
    peers: () => peers.filter((peer) => !silent.has(peer)),
    away: () => [...silent],
    knowAll: () => true,
    settle: (peer, makers) => Promise.resolve(void settled.push([peer, makers])),
    onFailed: (peer) => {
      assert.equal(peer, hung);
      silent.add(hung);
    },
    catchUp: (peer, signal) => peer === hung ? never(signal) : Promise.resolve(),
  });
  const asked = fresh();
  await waitFor(0);
  // Timers fire in order, however long a busy machine holds this process up.
  const over = new AbortController();
  assert.equal(await Promise.race([asked, waitFor(freshCatalogMs - 100, over.signal)]), true);
  over.abort();
  assert.deepEqual(settled, [[undefined, [hung]], [well, [hung]]]);
  assert.equal(await fresh(), true);
  assert.equal(settled.length, 4, "the next list does not wait for it");
});

Deno.test("createFreshness() asks slow members again if others may not know their changes", async () => {
  const silent = new Set<NodeId>();
  const answered: NodeId[] = [];
  let areBack = false;
  const fresh = createFreshness({
    peers: () => peers.filter((peer) => !silent.has(peer)),
    away: () => [...silent],
    knowAll: () => silent.size < 2,
    settle: () => Promise.resolve(areBack ? silent.clear() : undefined),
    onFailed: (peer) => peer !== undefined && silent.add(peer),
    catchUp: (peer, signal) =>
      areBack || silent.has(peer) ? Promise.resolve(answered.push(peer)) : never(signal),
  });
  assert.equal(await fresh(), true);
  assert.deepEqual(answered, peers);
  assert.equal(await fresh(), false, "both are silent, and nobody else knows all");
  areBack = true; // as soon as a round has begun without them
  assert.equal(await fresh(), true);
  assert.deepEqual(answered, [...peers, ...peers]);
});

Deno.test("createFreshness() begins another round after one that could not begin", async () => {
  let broken = true;
  const fresh = createFreshness({
    ...nobodyAway,
    peers: () => {
      if (broken) throw new Error("no netmap");
      return peers;
    },
    onFailed: (_, error) => assert.fail(`${error}`),
    catchUp: () => Promise.resolve(),
  });
  await assert.rejects(fresh(), { message: "no netmap" });
  broken = false;
  assert.equal(await fresh(), true);
});
