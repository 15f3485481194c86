// What a home user fears: machines that were away too long, were given up or were installed anew,
// and two pools that become one. No file, earlier version or deleted file is lost by that.

import assert from "node:assert/strict";
import { swimSuspicionMinMs } from "../../shared/base/limits.ts";
import { get, store } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { detectionMs, joinMs, reactionMs, untilMembers, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const graceMs = 3_000;
const names = Array.from({ length: 12 }, (_, index) => `photos/${index}`);

/** Kills a node, and waits until the pool has expelled it. */
async function expel(pool: LocalPool, node: LocalNode): Promise<void> {
  const killedAt = performance.now();
  node.kill();
  await within(detectionMs + graceMs + reactionMs, untilMembers(pool.node(0), 2));
  assert.ok(performance.now() - killedAt > swimSuspicionMinMs + graceMs, "expelled too early");
}

/** Waits until a node holds blocks again, and checks everything through it. */
async function requireAll(pool: LocalPool, node: LocalNode, what: string): Promise<void> {
  await within(joinMs, pool.settled());
  assert.equal((await node.json("/api/status")).roster.members, 3, what);
  const isFilled = async () => (await node.json("/api/status")).blocks.held >= names.length;
  await within(reactionMs, until(`${what} to hold blocks`, isFilled));
  for (const name of names) assert.equal((await get(node, name)).text, `new ${name}`, what);
  const { items } = await node.json(`/api/files/${names[0]}?view=versions`);
  const path = `/api/files/${names[0]}?version=${items[0].cid}`;
  assert.equal(await (await node.fetch(path)).text(), `old ${names[0]}`, what);
  const trash = await node.json("/api/trash");
  assert.deepEqual(trash.items.map(({ name }: { name: string }) => name), ["gone"], what);
}

simulatedTest(
  "an expelled or emptied node returns with everything, and a forgotten one only if asked",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3, flags: [`--grace=${graceMs / 1_000}s`] });
    const [first, third] = [pool.node(0), pool.node(2)];
    const join = [`--join=${first.url}`];
    for (const word of ["old", "new"]) {
      for (const name of names) await store(first, name, `${word} ${name}`);
    }
    await store(first, "gone", "deleted");
    await first.json("/api/files/gone", { method: "DELETE" });

    await expel(pool, third);
    await third.start(join);
    await requireAll(pool, third, "an expelled node");

    await expel(pool, third);
    await first.json(`/api/nodes/${third.name}/forget`, { method: "POST" });
    await third.start(join);
    assert.equal(await within(reactionMs, third.running.exited), "again");
    await third.stop();
    const entries = () => [...Deno.readDirSync(third.folder)].map(({ name }) => name).sort();
    const kept = entries();
    assert.ok(["blocks", "identity", "secret", "skyring.db"].every((name) => kept.includes(name)));
    for (const flags of [[], join]) {
      await assert.rejects(third.start(flags), /with forget\.[^]* again: rm \S+\/left$/);
    }
    assert.deepEqual(entries(), kept, "a refused start deletes nothing");
    assert.equal((await first.json("/api/status")).roster.members, 2);
    await Deno.remove(`${third.folder}/left`);
    await third.start();
    await requireAll(pool, third, "a forgotten node");

    await expel(pool, third);
    await Deno.remove(third.folder, { recursive: true });
    await third.start(join);
    await requireAll(pool, third, "a node on an empty disk");
  },
);

simulatedTest("two pools that join keep both files of one name", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  await store(pool.node(0), "a/IMG_1.jpg", "of the pool");
  await store(pool.node(0), "same", "same");
  const own = pool.define();
  await own.start();
  await until("the other pool", () => own.look().isReady);
  await store(own, "a/IMG_1.jpg", "of the kitchen");
  await store(own, "same", "same");
  await own.stop();
  await own.start([`--join=${pool.node(0).url}`]);
  const all = [`a/IMG_1 (from ${own.name}).jpg`, "a/IMG_1.jpg", "same"];
  const listed = until("both files", async () => {
    const { items } = await pool.node(1).json("/api/files");
    return items.length === all.length && items.map(({ name }: { name: string }) => name);
  });
  assert.deepEqual(await within(joinMs, listed), all);
  const texts = await Promise.all(all.map(async (name) => (await get(own, name)).text));
  assert.deepEqual(texts, ["of the kitchen", "of the pool", "same"]);
});
