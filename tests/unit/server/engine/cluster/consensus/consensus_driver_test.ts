// The consensus driver over real databases: founding, joining, operations, a kill, leaving.

import assert from "node:assert/strict";
import type { Outcome } from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import { allSlots, decidersOf } from "../../../../../../shared/cluster/ring/placement.ts";
import { slotOfKey } from "../../../../../../shared/cluster/ring/slot.ts";
import { putComparedAt } from "../../../../../../server/engine/names/catalog_table.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";
import { createTestCluster, type TestCluster, type TestNode, until } from "./consensus_cluster.ts";

const key = (name: string) => ({ kind: "key", name }) as const;
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (outcome: Outcome) =>
  outcome.kind === "ok" || outcome.kind === "failed"
    ? new TextDecoder().decode(outcome.value?.body)
    : outcome.kind;

function put(node: TestNode, name: string, body: string): Promise<Outcome> {
  const stamp = [Date.now(), 0] as const;
  const condition = { kind: "any" } as const;
  return node.driver.operate(key(name), { kind: "put", body: bytes(body), stamp, condition });
}

function create(node: TestNode, name: string, body: string): Promise<Outcome> {
  const stamp = [Date.now(), 0] as const;
  const condition = { kind: "absent" } as const;
  return node.driver.operate(key(name), { kind: "put", body: bytes(body), stamp, condition });
}

const get = (node: TestNode, name: string) => node.driver.operate(key(name), { kind: "get" });

async function withCluster(
  test: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir();
  const cluster = createTestCluster(folder);
  try {
    await test(cluster);
  } finally {
    await cluster.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

const show = (cluster: TestCluster) => () =>
  [...cluster.nodes.values()].map(({ id, driver }) => {
    const { roster, member, arriving, unsettled, waiting } = driver.status();
    const members = roster?.members.length;
    return JSON.stringify({
      id,
      epoch: roster?.epoch,
      members,
      member,
      arriving,
      unsettled,
      waiting: waiting.slice(0, 2),
    });
  }).join("\n");

/**
 * Whether all nodes of the cluster are in one roster of that size, with an answer for every slot.
 */
async function whole(cluster: TestCluster, members: number): Promise<void> {
  await until(() => {
    const states = [...cluster.nodes.values()].map(({ driver }) => driver.status());
    const epochs = new Set(states.map(({ roster }) => roster?.epoch));
    return epochs.size === 1 &&
      states.every(({ roster, arriving }) => roster?.members.length === members && arriving === 0);
  }, { show: show(cluster) });
}

async function five(cluster: TestCluster): Promise<TestNode[]> {
  const nodes = [await cluster.start("A", "found")];
  for (const name of ["B", "C", "D", "E"]) nodes.push(await cluster.start(name));
  await whole(cluster, 5);
  return nodes;
}

function at(nodes: readonly TestNode[], index: number): TestNode {
  const node = nodes[index];
  assert(node !== undefined);
  return node;
}

simulatedTest("consensus driver keeps a record of a node alone over a restart", async () => {
  await withCluster(async (cluster) => {
    const first = await cluster.start("A", "found");
    assert.equal(text(await put(first, "name", "value")), "value");
    const [roster] = first.driver.history();
    await cluster.drop(first);
    const again = await cluster.start("A", "join");
    assert.deepEqual(again.driver.history()[0], roster);
    assert.equal(text(await get(again, "name")), "value");
  });
});

simulatedTest("a node that stops finishes its writes, and begins no others", async () => {
  await withCluster(async (cluster) => {
    const nodes = await five(cluster);
    const [first, second] = [at(nodes, 0), at(nodes, 1)];
    await put(first, "early", "old");
    await put(first, "late", "old");
    const early = put(first, "early", "new");
    const drained = first.driver.drain();
    const late = put(first, "late", "new");
    await drained;
    await first.driver.stop();
    assert.deepEqual([text(await early), text(await late)], ["new", "no_quorum"]);
    assert.equal(text(await get(second, "early")), "new");
    assert.equal(text(await get(second, "late")), "old");
  });
});

simulatedTest(
  "an outcome names the node that decided alone, until three members decide",
  async () => {
    await withCluster(async (cluster) => {
      const first = await cluster.start("A", "found");
      const second = await cluster.start("B");
      await whole(cluster, 2);
      const soleOf = async (node: TestNode) => {
        const outcome = await put(node, "name", "value");
        assert.equal(text(outcome), "value");
        return outcome.kind === "ok" ? outcome.sole : undefined;
      };
      assert.deepEqual([await soleOf(first), await soleOf(second)], [first.id, first.id]);
      await cluster.start("C");
      await whole(cluster, 3);
      assert.deepEqual([await soleOf(first), await soleOf(second)], [undefined, undefined]);
    });
  },
);

simulatedTest(
  "a new name needs one request per voter, even if its slot is in handover",
  () =>
    withCluster(async (cluster) => {
      const first = await cluster.start("A", "found");
      await cluster.start("B");
      await whole(cluster, 2);
      const third = await cluster.start("C");
      first.driver.wake();
      await new Promise<void>((resolve) =>
        third.driver.onRoster(({ members }) => members.length === 3 && resolve())
      );
      const names = Array.from({ length: 10 }, (_, index) => `name${index}`);
      assert.ok(names.every((name) => !third.driver.answers(slotOfKey(key(name)))));
      const counts = cluster.countMessages();
      const outcomes = await Promise.all(names.map((name) => put(first, name, name)));
      assert.deepEqual(outcomes.map(text), names);
      const { create: creates, prepare = 0, accept = 0 } = counts;
      assert.deepEqual({ creates, prepare, accept }, { creates: 20, prepare: 0, accept: 0 });
      await whole(cluster, 3);
      await cluster.drop(first);
      for (const name of names) assert.equal(text(await get(third, name)), name);
    }),
);

simulatedTest(
  "consensus driver reads and writes through any of five nodes that joined",
  async () => {
    await withCluster(async (cluster) => {
      const first = await cluster.start("A", "found");
      // Written while alone. The handover must bring it to the later deciders.
      for (let n = 0; n < 40; n++) await put(first, `early${n}`, `by A ${n}`);
      for (const name of ["B", "C", "D", "E"]) await cluster.start(name);
      await whole(cluster, 5);
      const nodes = [...cluster.nodes.values()];
      for (let n = 0; n < 40; n++) {
        assert.equal(text(await get(at(nodes, n % 5), `early${n}`)), `by A ${n}`);
      }
      for (let n = 0; n < 20; n++) {
        assert.equal((await put(at(nodes, n % 5), `late${n}`, `${n}`)).kind, "ok");
        assert.equal(text(await get(at(nodes, (n + 1) % 5), `late${n}`)), `${n}`);
      }
    });
  },
);

simulatedTest("consensus driver lets exactly one of five racing creates win", async () => {
  await withCluster(async (cluster) => {
    const nodes = await five(cluster);
    for (let round = 0; round < 10; round++) {
      const outcomes = await Promise.all(
        nodes.map((node, n) => create(node, `race${round}`, `${n}`)),
      );
      const kinds = outcomes.map(({ kind }) => kind).sort();
      assert.deepEqual(kinds, ["failed", "failed", "failed", "failed", "ok"]);
      const winner = outcomes.findIndex(({ kind }) => kind === "ok");
      const seen = await Promise.all(nodes.map((node) => get(node, `race${round}`)));
      assert.deepEqual(new Set(seen.map(text)), new Set([`${winner}`]));
    }
  });
});

simulatedTest(
  "consensus driver goes on with one of five nodes killed, and takes it back",
  async () => {
    await withCluster(async (cluster) => {
      const nodes = await five(cluster);
      for (let n = 0; n < 20; n++) await put(at(nodes, 0), `k${n}`, `${n}`);
      await cluster.drop(at(nodes, 3));
      // One of five: every slot still has two of its three deciders.
      for (let n = 0; n < 20; n++) {
        assert.equal(text(await get(at(nodes, 1), `k${n}`)), `${n}`);
        assert.equal((await put(at(nodes, 2), `k${n}`, `${n} again`)).kind, "ok");
      }
      const again = await cluster.start("D");
      await until(() => allSlots().some((slot) => again.driver.answers(slot)), {
        show: show(cluster),
      });
      for (let n = 0; n < 20; n++) assert.equal(text(await get(again, `k${n}`)), `${n} again`);
    });
  },
);

simulatedTest("consensus driver lets a leaver exit when its slots are settled", async () => {
  await withCluster(async (cluster) => {
    const nodes = await five(cluster);
    for (let n = 0; n < 20; n++) await put(at(nodes, n % 5), `k${n}`, `${n}`);
    const leaver = at(nodes, 0);
    leaver.driver.propose({ kind: "leave" });
    await until(() => leaver.driver.status().mayExit, { show: show(cluster) });
    await cluster.drop(leaver);
    await whole(cluster, 4);
    for (let n = 0; n < 20; n++) assert.equal(text(await get(at(nodes, 2), `k${n}`)), `${n}`);
  });
});

simulatedTest(
  "consensus driver expels a node that is dead too long, and others take its slots",
  async () => {
    await withCluster(async (cluster) => {
      const nodes = await five(cluster);
      for (let n = 0; n < 20; n++) await put(at(nodes, n % 5), `k${n}`, `${n}`);
      const dead = at(nodes, 4);
      await cluster.drop(dead);
      cluster.giveUp(dead.id);
      await whole(cluster, 4);
      // Another one may leave now: what the first held has three deciders again.
      await cluster.drop(at(nodes, 3));
      for (let n = 0; n < 20; n++) {
        assert.equal(text(await get(at(nodes, n % 3), `k${n}`)), `${n}`);
        assert.equal((await put(at(nodes, n % 3), `k${n}`, "again")).kind, "ok");
      }
    });
  },
);

simulatedTest(
  "consensus driver refuses a write where most deciders of the key are cut off",
  async () => {
    await withCluster(async (cluster) => {
      const nodes = await five(cluster);
      await put(at(nodes, 1), "name", "before");
      cluster.cut(["D", "E"]);
      const slot = slotOfKey(key("name"));
      const roster = at(nodes, 0).driver.roster();
      assert(roster !== undefined);
      const here = decidersOf(roster, slot).filter((id) => /[ABC]$/.test(id)).length;
      const [most, few] = here >= 2 ? [at(nodes, 0), at(nodes, 4)] : [at(nodes, 4), at(nodes, 0)];
      assert.equal((await put(most, "name", "during")).kind, "ok");
      assert.equal((await put(few, "name", "refused")).kind, "no_quorum");
      cluster.cut([]);
      for (const node of nodes) assert.equal(text(await get(node, "name")), "during");
    });
  },
);

simulatedTest("consensus driver makes one roster of two founded apart, without loss", async () => {
  await withCluster(async (cluster) => {
    const first = await cluster.start("A", "found");
    for (let n = 0; n < 20; n++) await put(first, `a${n}`, `A ${n}`);
    await put(first, "both", "older");
    cluster.cut(["A"]);
    const second = await cluster.start("B", "found");
    for (let n = 0; n < 20; n++) await put(second, `b${n}`, `B ${n}`);
    await put(second, "both", "newer");
    const third = await cluster.start("C");
    await until(() => second.driver.roster()?.members.length === 2, { show: show(cluster) });
    assert.notEqual(first.driver.roster()?.lineage, second.driver.roster()?.lineage);
    cluster.cut([]);
    await whole(cluster, 3);
    const nodes = [first, second, third];
    const isOffering = () => first.driver.roster()?.members.some(({ offers }) => offers);
    await until(() => nodes.every(({ offers }) => offers.done()) && !isOffering(), {
      show: show(cluster),
    });
    for (const node of nodes) {
      assert.equal(node.driver.roster()?.founder, first.id);
      for (let n = 0; n < 20; n++) {
        assert.equal(text(await get(node, `a${n}`)), `A ${n}`);
        assert.equal(text(await get(node, `b${n}`)), `B ${n}`);
      }
      assert.equal(text(await get(node, "both")), "newer");
    }
  });
});

simulatedTest(
  "names of a pool that joined another are there before they were offered",
  async () => {
    await withCluster(async (cluster) => {
      const first = await cluster.start("A", "found");
      await put(first, "a", "A");
      cluster.cut(["A"]);
      const second = await cluster.start("B", "found");
      for (let n = 0; n < 4; n++) await put(second, `b${n}`, `B ${n}`);
      const third = await cluster.start("C");
      await whole(
        { ...cluster, nodes: new Map([second, third].map((each) => [each.id, each])) },
        2,
      );
      // The loops that bring records over do not run here.
      for (const { workers } of [second, third]) await workers.stop();
      const get = { kind: "get" } as const;
      // This read is under way when its pool ends.
      const reading = Promise.withResolvers<Outcome>();
      second.driver.onRoster(({ into }) => {
        if (into === undefined) return;
        reading.resolve(third.offers.operate(key("b0"), get));
      });
      cluster.cut([]);
      await whole(cluster, 3);
      assert.equal(second.driver.roster()?.founder, first.id);
      assert.equal(text(await reading.promise), "B 0");
      const stamp = [Date.now(), 0] as const;
      const absent = {
        kind: "put",
        body: bytes("new"),
        stamp,
        condition: { kind: "absent" },
      } as const;
      const created = await first.offers.operate(key("b0"), absent);
      assert.deepEqual([created.kind, text(created)], ["failed", "B 0"]);
      for (const [n, node] of [first, second, third].entries()) {
        assert.equal(text(await node.offers.operate(key(`b${n + 1}`), get)), `B ${n + 1}`);
        assert.equal(text(await node.offers.operate(key("a"), get)), "A");
      }
      const isOffering = () => first.driver.roster()?.members.some(({ offers }) => offers);
      assert.deepEqual([second.offers.done(), isOffering()], [false, true]);
    });
  },
);

simulatedTest(
  "a node that was away for longer than tombstones live brings no deleted name back",
  async () => {
    await withCluster(async (cluster) => {
      const first = await cluster.start("A", "found");
      await put(first, "a", "A");
      cluster.cut(["A"]);
      const second = await cluster.start("B", "found");
      const [third, late] = [await cluster.start("C"), await cluster.start("D")];
      const theirs = [second, third, late].map((each) => [each.id, each] as const);
      await whole({ ...cluster, nodes: new Map(theirs) }, 3);
      await put(second, "gone", "B");
      await until(() => late.database.readOne("SELECT * FROM register_row") !== undefined);
      const monthsAgo = Date.now() - 100 * 86_400_000;
      await late.database.write([putComparedAt(monthsAgo)]);
      await cluster.drop(late);
      for (const { workers } of [second, third]) await workers.stop();
      cluster.cut([]);
      await whole(cluster, 3);
      // The name was offered and deleted, and its tombstone has been dropped.
      for (const { database } of [second, third]) {
        await database.write([{ sql: "DELETE FROM offer", params: [] }]);
      }
      const back = await cluster.start("D");
      await whole(cluster, 4);
      assert.equal(back.offers.done(), true);
      const found = await first.offers.operate(key("gone"), { kind: "get" });
      assert.deepEqual(found, { kind: "ok", value: undefined, version: undefined });
    });
  },
);

simulatedTest("consensus driver goes on by force when the council is gone for good", async () => {
  await withCluster(async (cluster) => {
    const nodes = [await cluster.start("A", "found"), await cluster.start("B")];
    await whole(cluster, 2);
    nodes.push(await cluster.start("C"));
    await whole(cluster, 3);
    for (let n = 0; n < 20; n++) await put(at(nodes, n % 3), `k${n}`, `${n}`);
    await cluster.drop(at(nodes, 0));
    await cluster.drop(at(nodes, 1));
    const survivor = at(nodes, 2);
    assert.equal((await put(survivor, "k0", "refused")).kind, "no_quorum");
    survivor.driver.propose({
      kind: "force",
      lost: [at(nodes, 0).id, at(nodes, 1).id],
      foundedAt: Date.now(),
      salt: "ffeeddccbbaa99887766554433221100",
    });
    await whole(cluster, 1);
    for (let n = 0; n < 20; n++) assert.equal(text(await get(survivor, `k${n}`)), `${n}`);
    assert.equal((await put(survivor, "k0", "after")).kind, "ok");
  });
});

simulatedTest(
  "a pool with a feature joins an elder one only when it has met all members",
  async () => {
    await withCluster(async (cluster) => {
      const elder = await cluster.start("A", "found");
      const unseen = await cluster.start("B");
      await whole(cluster, 2);
      await cluster.drop(unseen);
      cluster.cut(["A"]);
      const younger = await cluster.start("C", "found");
      await put(younger, "mine", "C");
      younger.driver.propose({ kind: "feature", name: "secrets", at: 1 });
      await until(() => younger.driver.roster()?.features !== undefined, { show: show(cluster) });
      cluster.cut([]);
      await until(() => younger.driver.status().toMeet.join() === unseen.id, {
        show: show(cluster),
      });
      // A pool without the feature needs only the council, and overtakes it.
      cluster.cut(["D"]);
      const plain = await cluster.start("D", "found");
      await put(plain, "other", "D");
      cluster.cut([]);
      await until(() => plain.driver.roster()?.founder === elder.id, { show: show(cluster) });
      assert.equal(younger.driver.roster()?.founder, younger.id);
      await cluster.start("B");
      await until(() => younger.driver.roster()?.founder === elder.id, { show: show(cluster) });
    });
  },
);
