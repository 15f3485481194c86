// The council's majority is gone for good: what is left refuses writes, forgets the dead when told
// so by force, says what may be lost, and goes on with every name.

import assert from "node:assert/strict";
import { join } from "node:path";
import { get, put } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";

/** Waits until `by` sees these nodes dead. */
async function seenDead(by: NodeChild, nodes: readonly NodeChild[]): Promise<void> {
  await until("all to be seen dead", async () => {
    const { items } = await by.json("/api/nodes");
    const dead = items.filter(({ state }: { state: string }) => state === "dead");
    return nodes.every(({ name }) => dead.some((one: { name: string }) => one.name === name));
  });
}

/** With two of five nodes dead, some names cannot be changed. Nobody waits to hear so. */
async function refusedAtOnce(
  by: NodeChild,
  { names, away }: { readonly names: readonly string[]; readonly away: readonly string[] },
): Promise<void> {
  const { undecided } = await by.json("/api/status");
  assert.deepEqual(undecided.waitsFor.toSorted(), away.toSorted());
  const began = performance.now();
  const answers = await Promise.all(names.map((name) => put(by, name, { body: name })));
  assert.ok(performance.now() - began < 4_000, "the deadline of a change is 10 s");
  for (const { status, answer } of answers.filter(({ status }) => status !== 200)) {
    assert.equal(status, 503);
    assert.deepEqual(answer.waitsFor.toSorted(), away.toSorted());
  }
  assert.ok(answers.some(({ status }) => status === 200));
}

Deno.test("the second of two machines has every file after the first one's disk died", async () => {
  await NodePool.with({ nodes: 2, flags: ["--grace=120s"] }, async (pool) => {
    const [first, second] = [pool.node(0), pool.node(1)];
    const names = Array.from({ length: 20 }, (_, index) => `file ${index}`);
    for (const name of names) {
      assert.equal((await put(first, name, { body: `bytes of ${name}` })).status, 201);
    }
    await until("the second to know all names", async () => {
      const { items } = await second.json("/api/files?limit=100");
      return items?.length === names.length;
    });
    await first.kill();
    await Deno.remove(first.data, { recursive: true });
    await seenDead(second, [first]);
    const path = `/api/nodes/${first.name}/forget?force=1`;
    const forgotten = await second.request(path, { method: "POST" });
    assert.equal(forgotten.status, 200, await forgotten.text());
    await until("every file to be read and written", async () => {
      const found = await Promise.all(names.map((name) => get(second, name)));
      if (found.some(({ status }) => status !== 200)) return false;
      assert.deepEqual(found.map(({ text }) => text), names.map((name) => `bytes of ${name}`));
      return true;
    });
    assert.equal(
      (await put(second, "file 0", { body: "new", headers: { "if-none-match": "*" } })).status,
      412,
    );
    assert.equal((await put(second, "file 0", { body: "new" })).status, 200);
  });
});

Deno.test("keys of a pool of three survive when one node leaves and another disk dies", async () => {
  await NodePool.with({ nodes: 3, flags: ["--grace=120s"] }, async (pool) => {
    const [first, second, third] = [pool.node(0), pool.node(1), pool.node(2)];
    const keys = Array.from({ length: 40 }, (_, index) => `key-${index}`);
    const set = async (key: string, body: string) => {
      const response = await second.request(`/api/kv/${key}`, { method: "PUT", body });
      assert.ok(response.ok, await response.text());
    };
    for (const key of keys) await set(key, `old ${key}`);
    const told = await first.request(`/api/nodes/${third.name}/leave`, { method: "POST" });
    assert.equal(told.status, 202, await told.text());
    assert.equal(await third.ended(), 0);
    const changed = keys.slice(0, 10);
    for (const key of changed) await set(key, `new ${key}`);
    // The eldest decides alone in a pool of two.
    await first.kill();
    await Deno.remove(first.data, { recursive: true });
    await seenDead(second, [first]);
    const path = `/api/nodes/${first.name}/forget?force=1`;
    const forgotten = await second.request(path, { method: "POST" });
    assert.equal(forgotten.status, 200, await forgotten.text());
    let last = "";
    await until("every key to be read", async () => {
      const found = await Promise.all(keys.map(async (key) => {
        const response = await second.request(`/api/kv/${key}`);
        return `${response.status} ${await response.text()}`;
      }));
      last = found.find((answer) => !answer.startsWith("200 ")) ?? "";
      if (last !== "") return false;
      const age = (key: string) => changed.includes(key) ? "new" : "old";
      assert.deepEqual(found, keys.map((key) => `200 ${age(key)} ${key}`));
      return true;
    }, { detail: () => last });
  });
});

Deno.test("a pool of two goes on when the deciding one was restored from a backup", async () => {
  await NodePool.with({ nodes: 2, flags: ["--grace=120s"] }, async (pool) => {
    const [first, second] = [pool.node(0), pool.node(1)];
    assert.equal((await put(first, "early", { body: "before" })).status, 201);
    await first.stop();
    const backup = join(pool.folder, "backup");
    await new Deno.Command("cp", { args: ["-r", first.data, backup] }).output();
    await first.start();
    await pool.settled({ membersOnly: true });
    const { id: before } = await first.json("/api/status");
    assert.equal((await put(first, "late", { body: "after" })).status, 201);
    await first.stop();
    await Deno.remove(first.data, { recursive: true });
    await Deno.rename(backup, first.data);
    first.spawn();
    assert.equal(await first.ended(), 1);
    assert.match(
      first.output(),
      new RegExp(`read-only until you run this on one of them: forget ${before}`),
    );
    const path = `/api/nodes/${before}/forget?force=1`;
    await until("the other one to go on", async () => {
      return (await second.request(path, { method: "POST" })).status === 200;
    });
    await first.start();
    await pool.settled({ membersOnly: true });
    for (const [name, text] of [["early", "before"], ["late", "after"]] as const) {
      for (const node of [first, second]) assert.equal((await get(node, name)).text, text);
      assert.equal((await put(first, name, { body: "new" })).status, 200);
    }
  });
});

Deno.test("two of five nodes go on when two operators forget the dead at once", async () => {
  await NodePool.with({ nodes: 5, flags: ["--grace=120s"] }, async (pool) => {
    const [a, b, ...others] = [3, 4, 0, 1, 2].map((index) => pool.node(index));
    assert.ok(a !== undefined && b !== undefined);
    const names = Array.from({ length: 20 }, (_, index) => `file ${index}`);
    for (const name of names) assert.equal((await put(a, name, { body: name })).status, 201);
    const [last, ...firstDead] = others;
    await Promise.all(firstDead.map((node) => node.kill()));
    await seenDead(a, firstDead);
    await refusedAtOnce(a, { names, away: firstDead.map(({ name }) => name) });
    await last?.kill();
    await Promise.all([a, b].map((node) => seenDead(node, others)));
    const forget = async (by: NodeChild, node: NodeChild | undefined, query: string) => {
      const path = `/api/nodes/${node?.name}/forget${query}`;
      const response = await by.request(path, { method: "POST" });
      return { status: response.status, answer: await response.json() };
    };
    assert.equal((await put(a, "new", { body: "x" })).status, 503);
    const refused = await forget(a, others[0], "");
    assert.deepEqual([refused.status, refused.answer.code], [503, "read_only"]);
    const plan = await forget(a, others[0], "?dry-run=1");
    assert.deepEqual([plan.status, plan.answer.done], [200, false]);
    assert.equal(plan.answer.mayBeLost.waitsFor.length, 2, "the two others are dead as well");
    assert.equal((await a.json("/api/status")).roster.members, 5, "a plan does nothing");

    const both = await Promise.all([
      forget(a, others[0], "?force=1"),
      forget(b, others[1], "?force=1"),
    ]);
    for (const { status, answer } of both) assert.equal(status, 200, JSON.stringify(answer));
    // Either of the two may have decided the other's wish, and know of it a moment earlier.
    await until("the first to know of both", async () => {
      return (await a.json("/api/status")).roster.members === 3;
    });
    const third = await forget(a, others[2], "?force=1");
    assert.equal(third.status, 200, JSON.stringify(third.answer));
    assert.ok(third.answer.mayBeLost.slotsUndecided > 0, "counted by the rosters of before");
    assert.deepEqual(third.answer.mayBeLost.waitsFor, []);
    const lost: readonly string[] = third.answer.mayBeLost.files;
    const kept = names.filter((name) => !lost.includes(name));
    assert.ok(kept.length > 0);
    await until("every file to be read and written through both", async () => {
      const found = await Promise.all(kept.flatMap((name) => [get(a, name), get(b, name)]));
      const written = await Promise.all(names.map((name) => put(b, name, { body: `2 ${name}` })));
      return found.every(({ status }) => status === 200) &&
        written.every(({ status }) => status === 200);
    }, { detail: () => a.output().slice(-2_000) });
    const rosters = await Promise.all([a, b].map(async (node) => {
      return (await node.json("/api/status")).roster;
    }));
    assert.deepEqual(rosters.map(({ members }) => members), [2, 2]);
    assert.equal(rosters[0].lineage, rosters[1].lineage, "one roster");
    for (const name of names) assert.equal((await get(a, name)).text, `2 ${name}`);
  });
});
