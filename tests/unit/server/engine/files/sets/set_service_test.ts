// File sets through several nodes: any order, conflicts, completion by whoever is asked, and proofs
// that read no other member.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { smallMember } from "../../../../../../server/engine/files/sets/member_store.ts";
import { setPagesStayMs } from "../../../../../../shared/base/limits.ts";
import { isShardId } from "../../../../../../shared/blocks/shard_id.ts";
import { provesMember } from "../../../../../../shared/files/merkle/proof.ts";
import { leafHash, RootBuilder } from "../../../../../../shared/files/merkle/tree.ts";

import { gathered, pieces, testBytes } from "../../blocks/test_pool.ts";
import { openSetNodes, type SetNode, type SetNodes } from "./set_nodes.ts";

const contentOf = (index: number, bytes = 40 + index % 7) => testBytes(bytes, index + 1);

async function withNodes(count: number, body: (nodes: SetNodes) => Promise<void>): Promise<void> {
  const nodes = await openSetNodes(count);
  try {
    await body(nodes);
  } finally {
    await nodes.stop();
  }
}

function add(
  { sets }: SetNode,
  id: string,
  index: number,
  count: number,
  bytes = contentOf(index),
) {
  return sets.add(id, { index, count, body: pieces(bytes) });
}

function rootOf(contents: readonly Uint8Array[]): Uint8Array {
  const builder = new RootBuilder();
  for (const bytes of contents) builder.add(leafHash(bytes));
  return builder.root();
}

Deno.test("a set fills in any order through any node, and every node proves every member", () =>
  withNodes(5, async (nodes) => {
    const count = 150;
    const contents = Array.from({ length: count }, (_, index) => contentOf(index));
    contents[7] = new Uint8Array();
    contents[8] = contentOf(9);
    contents[9] = contentOf(9);
    contents[149] = contentOf(149, 600_000);
    const order = contents.keys().toArray().sort((left, right) => left % 11 - right % 11);
    await Promise.all(
      order.slice(1).map(async (index) => {
        const hash = await add(nodes.node(index % 5), "s", index, count, contents[index]);
        assert.deepEqual(hash, leafHash(contents[index] as Uint8Array));
      }),
    );
    const [last = 0] = order;
    await nodes.spread();
    const before = await nodes.node(3).sets.stat("s");
    assert.deepEqual([before.present, before.missing, before.root], [149, [last], undefined]);
    await assert.rejects(nodes.node(2).sets.open("s", 1), { code: "set_incomplete" });
    await add(nodes.node(1), "s", last, count, contents[last]);
    const root = rootOf(contents);
    for (const [at, { sets }] of nodes.nodes.entries()) {
      const { present, missing, root: told } = await sets.stat("s");
      assert.deepEqual([present, missing, told], [count, [], root]);
      for (const index of [0, 7, 8, 9, 63 + at, 64, 149]) {
        const member = await sets.open("s", index);
        const bytes = await gathered(member.read({ start: 0, end: member.size }));
        assert.deepEqual(bytes, contents[index]);
        assert.deepEqual([member.root, member.leaf], [root, leafHash(bytes)]);
        assert.ok(provesMember(member.leaf, member.proof, { root }));
      }
    }
  }));

const conflict = "of two different members at one index, at two nodes at once, one is refused";
Deno.test(conflict, () => withNodes(3, refuseSecond));
Deno.test(`${conflict}, also when no node answers another one`, () =>
  withNodes(3, async (nodes) => {
    for (const { id } of nodes.pool.nodes) nodes.silent.add(id);
    await refuseSecond(nodes);
  }));

async function refuseSecond(nodes: SetNodes): Promise<void> {
  const [one, other] = [contentOf(1), contentOf(2)];
  const outcomes = await Promise.allSettled([
    add(nodes.node(0), "s", 0, 2, one),
    add(nodes.node(1), "s", 0, 2, other),
    add(nodes.node(2), "s", 0, 2, one),
  ]);
  const codes = outcomes.map((one) => one.status === "fulfilled" ? "ok" : one.reason.code);
  const won = codes[0] === "ok" ? one : other;
  const lost = codes[0] === "ok" ? "set_index_taken" : "ok";
  assert.deepEqual(codes, [codes[0], lost, codes[0]]);
  await add(nodes.node(1), "s", 0, 2, won);
  await add(nodes.node(2), "s", 1, 2);
  // The same holds for a complete set.
  const late = add(nodes.node(0), "s", 0, 2, contentOf(3));
  await assert.rejects(late, { code: "set_index_taken" });
  await add(nodes.node(0), "s", 0, 2, won);
}

Deno.test("a change that was decided unheard is found again, and not refused", () =>
  withNodes(1, async (nodes) => {
    for (const kind of ["set", "member"]) nodes.unheard.add(kind);
    await add(nodes.node(0), "s", 0, 2);
    nodes.unheard.add("set");
    await add(nodes.node(0), "s", 1, 2);
    assert.equal(nodes.unheard.size, 0);
    assert.deepEqual((await nodes.node(0).sets.stat("s")).missing, []);
  }));

Deno.test("list() shows what other nodes have just changed, if asked for a fresh list", () =>
  withNodes(2, async (nodes) => {
    const page = { prefix: "", after: undefined, limit: 9 };
    const ids = async (fresh: boolean) => {
      return (await nodes.node(1).sets.list({ ...page, fresh })).items.map(({ id }) => id);
    };
    await add(nodes.node(0), "s", 0, 2);
    assert.deepEqual([await ids(false), await ids(true)], [[], ["s"]]);
    await nodes.node(0).sets.remove("s");
    assert.deepEqual(await ids(true), []);
  }));

Deno.test("each kind of bad input has its code", () =>
  withNodes(1, async (nodes) => {
    const { sets } = nodes.node(0);
    const node = nodes.node(0);
    await add(node, "s", 0, 2);
    await assert.rejects(add(node, "s", 0, 3), { code: "set_count_mismatch" });
    await assert.rejects(add(node, "s", 2, 2), { code: "set_index_out_of_range" });
    await assert.rejects(add(node, "s", -1, 2), { code: "set_index_out_of_range" });
    await assert.rejects(add(node, "s", 0, 0), { code: "bad_setting" });
    await assert.rejects(add(node, "a/b", 0, 1), { code: "bad_name" });
    await assert.rejects(sets.open("s", 2), { code: "set_index_out_of_range" });
    for (const work of [sets.open("no", 0), sets.stat("no"), sets.remove("no")]) {
      await assert.rejects(work, { code: "set_unknown" });
    }
  }));

Deno.test("a node that is asked completes a set whose last node died", () =>
  withNodes(3, async (nodes) => {
    const [first, second, third] = [nodes.node(0), nodes.node(1), nodes.node(2)];
    for (const index of [0, 1, 2]) await add(first, "s", index, 4);
    const key = [...nodes.registers.keys()].find((one) => one.startsWith("set\0")) ?? "";
    const filling = nodes.registers.get(key);
    await add(second, "s", 3, 4);
    // As if the second node had died after the page was decided: the root is not there.
    if (filling !== undefined) nodes.registers.set(key, filling);
    const { root, proof } = await third.sets.open("s", 3);
    assert.deepEqual([root, proof.treeSize], [rootOf([0, 1, 2, 3].map((at) => contentOf(at))), 4]);
  }));

Deno.test("small members that come together need one change for each page", () =>
  withNodes(3, async (nodes) => {
    const count = 1_000;
    const members = Array.from({ length: count }, (_, index) => {
      return { index, count, bytes: contentOf(index) };
    });
    await nodes.node(0).sets.addAll("s", members);
    assert.equal(nodes.changes(), 18, "the set is created, 16 pages are written, it is completed");
    const contents = members.map(({ bytes }) => bytes);
    assert.deepEqual((await nodes.node(1).sets.stat("s")).root, rootOf(contents));
    await nodes.node(2).sets.addAll("s", members.slice(10, 20));
  }));

Deno.test("a deleted set can be created again, and the loop removes pages that nobody needs", async () => {
  let [now, lagMs] = [Date.now(), 0];
  const nodes = await openSetNodes(3, { now: () => now, trustedNow: () => now - lagMs });
  const pages = () => {
    return [...nodes.registers].filter(([key, { deleted }]) =>
      key.startsWith("member") && !deleted
    );
  };
  const sweep = async () => {
    await nodes.spread();
    for (const node of nodes.nodes) await node.sweep();
  };
  try {
    await add(nodes.node(0), "s", 0, 2);
    await nodes.node(1).sets.remove("s");
    await assert.rejects(nodes.node(0).sets.stat("s"), { code: "set_unknown" });
    await add(nodes.node(2), "s", 0, 1, contentOf(5));
    await sweep();
    assert.equal(pages().length, 1, "the page of the first life is gone");
    now += lagMs = setPagesStayMs + 1;
    await sweep();
    assert.equal(pages().length, 1, "that time is not believed yet");
    lagMs = 0;
    await sweep();
    assert.equal(pages().length, 0);
    const { root } = await nodes.node(1).sets.open("s", 0);
    assert.deepEqual(root, leafHash(contentOf(5)));
    await assert.rejects(add(nodes.node(0), "s", 0, 1), { code: "set_index_taken" });
  } finally {
    await nodes.stop();
  }
});

Deno.test("under a policy k+m, the members of a set are m+1 whole copies", async () => {
  const nodes = await openSetNodes(6, { policy: { need: 2, replicas: 4 } });
  try {
    const contents = [contentOf(0), contentOf(1, 2 ** 20)];
    for (const [index, bytes] of contents.entries()) {
      await add(nodes.node(index), "s", index, 2, bytes);
    }
    for (const [index, bytes] of contents.entries()) {
      const member = await nodes.node(5).sets.open("s", index);
      assert.equal(
        Buffer.compare(await gathered(member.read({ start: 0, end: member.size })), bytes),
        0,
      );
      assert.ok(provesMember(member.leaf, member.proof, { root: rootOf(contents) }));
    }
    const ids = nodes.pool.nodes.flatMap(({ store }) =>
      store.list(undefined, 99).map(({ cid }) => cid)
    );
    assert.deepEqual(ids.filter(isShardId), []);
    assert.equal(nodes.pool.holdersOf(smallMember(0, contentOf(0)).cid).length, 4);
  } finally {
    await nodes.stop();
  }
});
