// Rebuilding and checking a large reference table. Its rows must be visited in slot order, since
// each step back would cost a hard disk a seek.

import assert from "node:assert/strict";
import { slotOfCid } from "../../../../../../../shared/cluster/ring/slot.ts";
import { assertKnowsAll, ReferenceWorld } from "./reference_world.ts";

const range = (from: number, length: number) => Array.from({ length }, (_, at) => from + at);
const countStepsBack = (slots: number[]) => slots.filter((slot, at) => slot < slots[at - 1]).length;

/** A node without a table. Its files share most of their blocks, and repeat one. */
async function worldOf({ files, leaves }) {
  const world = new ReferenceWorld({ sortedBlocksMin: 1 });
  for (const at of range(0, files)) {
    const form = { replicas: 2 + at % 2, ...at === 1 && { need: 2 } };
    world.write(`f${at}`, world.content([...range(5 * at, leaves), 5 * at], form));
  }
  world.write("small", world.content([-1], { replicas: 3 }));
  await world.hold([...world.ids].filter((_, at) => at % 3 > 0));
  world.start();
  return world;
}

const execute = (world: ReferenceWorld, ...texts: string[]) =>
  world.tables.write(texts.map((sql) => ({ sql, params: [] })));

/** Returns a list that receives the first argument of each later call. */
function recordCalls(object, method: string) {
  const calls = [];
  const original = object[method].bind(object);
  object[method] = (first) => {
    calls.push(first);
    return original(first);
  };
  return calls;
}

Deno.test("a large table is rebuilt and checked in slot order, across crashes", async (test) => {
  const world = await worldOf({ files: 20, leaves: 900 });
  await test.step("the rebuild writes each use once", async () => {
    await world.hold([world.content([-2], { replicas: 3 }).cid]);
    await world.run("references", 1);
    assert.equal(world.lookups, 0);
    await execute(
      world,
      "CREATE TABLE written (slot)",
      "CREATE TRIGGER spy BEFORE INSERT ON uses BEGIN INSERT INTO written VALUES (new.slot); END",
    );
    const written = () => world.tables.read("SELECT slot FROM written").map(({ slot }) => slot);
    await world.run("references", 1);
    assert.ok(written().length > 0 && written().length < 10_000);
    assert.throws(() => world.node.sweep.sureReplicasOf([...world.ids][0]), { code: "not_ready" });
    world.start();
    const { references } = world.node;
    const judged = recordCalls(references, "rejudgeHeld");
    await world.run();
    assertKnowsAll(world, "rebuilt");
    assert.equal(written().length, 20 * 901 + 1);
    assert.equal(countStepsBack(written()), 0);
    assert.deepEqual(judged.flat(), world.store.list(undefined, Infinity).map(({ cid }) => cid));
    assert.equal(references.rows.unusedCount(), 1);
  });
  await test.step("the check looks up only the blocks of a damaged root", async () => {
    const lost = world.content([5 * 19 + 899], { replicas: 3 }).cid;
    const { root } = world.node.references.rows.useOf(lost);
    await execute(world, `DELETE FROM uses WHERE root = ${root} AND slot = ${slotOfCid(lost)}`);
    world.node.sweep.request();
    await world.run("references", 1);
    await world.node.sweep.stop();
    world.start();
    while (!world.node.sweep.known) await world.run("references", 1);
    world.start();
    const passes = recordCalls(world.node.references.rows, "usePages");
    const lookups = recordCalls(world.node.references.rows, "hasUse");
    world.node.sweep.request({ mayResume: true });
    await world.run();
    assertKnowsAll(world, "checked");
    assert.ok(passes.length === 1 && passes[0] > 0, `resumed at ${passes}`);
    assert.deepEqual(new Set(lookups.map((use) => use.root)), new Set([root]));
  });
});

Deno.test("a sorted rebuild survives a crash at each write, and files that change", async () => {
  for (let writes = 0;; writes++) {
    const world = await worldOf({ files: 3, leaves: 20 });
    world.writesLeft = writes;
    const hadFinished = await world.run().then(() => true, () => false);
    // The root with the highest number goes, and a new root follows after another crash.
    world.write("small", undefined);
    world.start();
    await world.run("references", 1);
    world.write("new", world.content(range(100, 5), { replicas: 1 }));
    world.start();
    await world.run();
    assertKnowsAll(world, `after ${writes} writes`);
    world.roster++;
    world.node.sweep.rosterChanged();
    await world.run();
    assertKnowsAll(world, `moved after ${writes} writes`);
    for (const name of [...world.catalog.entries.keys()]) world.write(name, undefined);
    await world.run();
    assertKnowsAll(world, `deleted after ${writes} writes`);
    if (hadFinished) return assert.ok(writes >= 8, "the rebuild had several steps");
  }
});
