// The table of references against the truth: through random changes, crashes and restarts, and
// where the table is wrong, lost or cannot be written.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Cid } from "../../../../../../../shared/base/ids.ts";
import { changedFilesMax } from "../../../../../../../shared/base/limits.ts";
import { createPrng, type Prng } from "../../../../../../../shared/base/prng.ts";
import { referenceFileAt } from "../../../../../../../server/engine/upkeep/replication/references/reference_file.ts";
import { assertKnowsAll, hour, ReferenceWorld } from "./reference_world.ts";
import { contentsOf } from "../../../../../../../shared/upkeep/replication/contents.ts";
import { repetitions } from "../../../../../../repetitions.ts";

const seeds = repetitions({ gate: 3, exhaustive: 9 });
const copied = { replicas: 3 };
const range = (from: number, length: number) => Array.from({ length }, (_, at) => from + at);

/** Writes, renames or deletes one of a few names. Its leaves are often those of other files. */
function change(world: ReferenceWorld, prng: Prng): Cid[] {
  const [name, keepsPast] = [`f${prng.int(12)}`, prng.chance(0.5)];
  if (prng.chance(0.3)) {
    world.write(name, undefined, { keepsPast });
    return [];
  }
  const source = world.catalog.entries.get(`f${prng.int(12)}`);
  if (source?.value.deleted === false && prng.chance(0.3)) {
    world.write(source.key.name, undefined);
    world.write(name, contentsOf(source)[0], { keepsPast });
    return [];
  }
  const length = prng.chance(0.03) ? 600 : prng.pick([1, 1, 2, 5]) ?? 1;
  const form = { replicas: 1 + prng.int(3), ...prng.chance(0.2) && { need: 2 } };
  const content = world.content(range(prng.int(30), length), form);
  world.write(name, content, { keepsPast });
  return world.blocksOf(content);
}

const events: Record<string, (world: ReferenceWorld, prng: Prng) => unknown> = {
  async upload(world, prng) {
    await world.hold(change(world, prng).filter(() => prng.chance(0.7)));
  },
  changes: (world, prng) => range(0, 5).forEach(() => change(world, prng)),
  steps: (world, prng) => world.run("references", 1 + prng.int(4)),
  time: (world, prng) => world.now += prng.int(4 * hour),
  roster(world) {
    world.roster++;
    world.node.sweep.rosterChanged();
  },
  async restart(world, prng) {
    await world.node.sweep.stop();
    world.roster += prng.int(2);
    world.start();
  },
  async crash(world, prng) {
    range(0, 3).forEach(() => change(world, prng));
    world.writesLeft = prng.int(4);
    await world.run().catch(() => undefined);
    world.start();
  },
  async earlierRelease(world, prng) {
    if (prng.chance(0.5)) await world.node.sweep.stop();
    world.catalog.listeners.length = 0;
    world.boot++;
    await world.hold(range(0, 4).flatMap(() => change(world, prng)));
    for (const { cid } of world.store.list(undefined, 3)) await world.store.remove(cid);
    world.start();
  },
  async lostTable(world) {
    await world.run();
    await world.tables?.write([{ sql: "DROP TABLE roots", params: [] }]);
    await world.run();
  },
  async emptiedCatalog(world, prng) {
    const entries = [...world.catalog.entries.keys()].flatMap((one) =>
      world.catalog.drop(one) ?? []
    );
    world.catalog.cleared++;
    world.catalog.rebuilding = true;
    await world.run("references", prng.int(5));
    await world.run("collector");
    for (const entry of entries) if (prng.chance(0.9)) world.catalog.enter(entry);
    world.catalog.rebuilding = false;
  },
  async collectWhileFilesChange(world, prng) {
    let left = 6;
    world.onTurn = () => void (left > 0 && prng.chance(0.3) && left-- && change(world, prng));
    await (prng.chance(0.5) ? world.collect() : world.run("collector"));
    world.onTurn = () => undefined;
  },
};

/** Lets repair fetch and trim drop what is listed, until nothing is. */
async function repairAndTrim(world: ReferenceWorld): Promise<void> {
  const { references } = world.node;
  for (let turn = 0; turn < 1_000; turn++) {
    await world.run();
    const wanted = [...references.wanted.all()].map(({ cid }) => cid);
    const surplus = references.surplusBlocks(Infinity, new Set());
    if (wanted.length + surplus.length === 0) return;
    await world.hold(wanted);
    for (const cid of wanted) references.stored(cid);
    for (const cid of surplus) {
      if (!references.factsOf(cid).owned) await world.store.remove(cid);
      references.rejudge([cid]);
    }
  }
}

Deno.test("References match the truth through changes, crashes and restarts", async () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const prng = createPrng(seed);
    const world = new ReferenceWorld({
      listedMax: seed % 2 === 0 ? 16 : 1_000,
      sortedBlocksMin: seed % 3 === 1 ? Infinity : 1,
    });
    world.start();
    for (let round = 0; round < 8; round++) {
      world.hasRoom = round >= 3; // The first rounds run before the migration.
      const names = range(0, 6).map(() => prng.pick(["upload", "upload", ...Object.keys(events)]));
      for (const name of names) await events[name ?? ""]?.(world, prng);
      const when = `seed ${seed}, round ${round}: ${names.join(" ")}`;
      await repairAndTrim(world);
      await world.collect();
      await repairAndTrim(world);
      assertKnowsAll(world, when);
      const owned = [...world.needed()].filter(([id, replicas]) => world.owns(id, replicas));
      const held = world.store.list(undefined, Infinity).map(({ cid }) => cid);
      assert.deepEqual(held, owned.map(([id]) => id).sort(), when);
    }
  }
});

/** A running node that holds all that it owns of some files of one block. */
async function settledWorld(files: number, world = new ReferenceWorld()): Promise<ReferenceWorld> {
  world.start();
  for (const at of range(0, files)) world.write(`f${at}`, world.content([at], copied));
  await repairAndTrim(world);
  return world;
}

Deno.test("A start reads no record and no block, and a roster only the slots that moved", async () => {
  const world = await settledWorld(1_000);
  const work = async (event: () => unknown) => {
    await event();
    [world.catalog.reads, world.lookups] = [0, 0];
    await world.run();
    assertKnowsAll(world, "afterwards");
    return [world.catalog.reads, world.lookups];
  };
  await work(() => world.now += 60_000);
  assert.deepEqual(await work(() => world.node.sweep.stop().then(() => world.start())), [0, 0]);
  const [reads = 0] = await work(() => {
    world.write("f1", undefined);
    world.start();
  });
  assert.ok(reads > 0 && reads <= 16, `${reads} marks after a crash`);
  const [, lookups = 0] = await work(() => events["roster"]?.(world, createPrng(1)));
  const { missing } = world.node.sweep;
  assert.ok(missing > 100 && lookups < 2 * missing, `${lookups} blocks read, ${missing} moved`);
});

Deno.test("A start enters thousands of missed changes in few commits", async () => {
  const world = await settledWorld(1);
  await world.node.sweep.stop();
  for (const at of range(1, 2_000)) world.write(`f${at}`, world.content([at], copied));
  world.start();
  await world.run();
  assertKnowsAll(world, "afterwards");
  assert.ok(world.node.references.commits < 60, `${world.node.references.commits} commits`);
});

Deno.test("Collector removes nothing on the word of a table that lacks references", async () => {
  const world = await settledWorld(20);
  world.write("tree", world.content(range(100, 5), copied));
  await repairAndTrim(world);
  const { blocks } = world.store.use();
  await world.tables?.write([{ sql: "DELETE FROM uses", params: [] }]);
  world.node.references.rejudge([...world.ids]);
  await world.run();
  assert.equal(world.node.references.rows.unusedCount(), blocks);
  assert.equal(await world.collect(), 0);
  world.now += 2 * hour;
  await world.run("collector");
  assert.equal(world.store.use().blocks, blocks);
  await world.run();
  assertKnowsAll(world, "after the slow check");
  assert.equal(world.node.references.rows.unusedCount(), 0);
});

Deno.test("Collector spares a block whose file gets a name that its walk has passed", async () => {
  const world = await settledWorld(300);
  const moved = world.content([1_000], copied);
  await world.hold(world.blocksOf(moved));
  const reads = world.catalog.reads;
  world.onTurn = () => {
    if (world.catalog.reads > reads && !world.catalog.entries.has("a")) world.write("a", moved);
  };
  assert.equal(await world.collect(), 0);
  assert.ok(world.catalog.entries.has("a"));
});

Deno.test("A block that is lost before its reference is committed counts as missing", async () => {
  const world = await settledWorld(0);
  const content = world.content(range(0, 300), { replicas: 5 });
  const [, first] = world.blocksOf(content) as [Cid, Cid];
  await world.hold(world.blocksOf(content));
  world.write("a", content);
  const { references } = world.node;
  const note = references.note.bind(references);
  references.note = (use, file) => {
    note(use, file);
    if (use.cid === first) void world.store.remove(first).then(() => references.recheck(first));
  };
  await world.run();
  assert.deepEqual([...references.wanted.all()].map(({ cid }) => cid), [first]);
  assertKnowsAll(world, "afterwards");
});

Deno.test("A block that gets a name while the collector removes it counts as missing", async () => {
  const world = await settledWorld(0);
  const content = world.content([1], { replicas: 5 });
  await world.hold([content.cid]);
  const { removeUntouched } = world.store;
  world.store.removeUntouched = async (cid, before) => {
    world.write("a", content);
    await world.run();
    return await removeUntouched(cid, before);
  };
  assert.equal(await world.collect(), 1);
  assert.equal(world.node.sweep.missing, 1);
});

Deno.test("Collector frees space while the table cannot be written", async () => {
  const world = await settledWorld(20);
  const { blocks } = world.store.use();
  world.writesLeft = 0;
  for (const at of range(0, 20)) world.write(`f${at}`, undefined);
  assert.equal(await world.collect(), blocks);
});

Deno.test("Collector walks nothing without a due block, and a restart keeps the time", async () => {
  const world = await settledWorld(20);
  const { blocks } = world.store.use();
  for (const at of range(0, 20)) world.write(`f${at}`, undefined);
  await world.run();
  world.now += 0.9 * hour;
  await world.node.sweep.stop();
  world.start();
  await world.run();
  world.catalog.reads = 0;
  await world.run("collector");
  assert.deepEqual([world.catalog.reads, world.store.use().blocks], [0, blocks]);
  world.now += 0.2 * hour;
  await world.run("collector");
  assert.equal(world.store.use().blocks, 0);
});

Deno.test("Collector goes on after a clock that was years ahead", async () => {
  const world = await settledWorld(0);
  await world.hold(world.blocksOf(world.content([1], copied)));
  world.now += 1e11;
  world.boot++;
  world.start();
  await world.run();
  assert.equal(world.node.references.rows.unusedCount(), 1);
  world.now -= 1e11;
  world.start();
  await world.run();
  world.now += 1.1 * hour;
  await world.run("collector");
  assert.equal(world.store.use().blocks, 0);
});

Deno.test("A file whose inner block nobody gives stops the collector until it is replaced", async () => {
  const world = await settledWorld(0);
  await world.hold(world.blocksOf(world.content([2], copied)));
  world.write("complete", world.content([4], copied));
  await world.run();
  assert.equal(world.node.sweep.unknownFiles, 0);
  world.hasInner = false;
  world.write("a", world.content([1, 2], copied));
  await world.run();
  assert.equal(world.node.sweep.unknownFiles, 1, "before a restart");
  world.start();
  await world.run();
  assert.equal(world.node.sweep.unknownFiles, 1);
  await assert.rejects(world.collect(), /list of blocks in a is unavailable/);
  world.write("a", world.content([2, 3], copied));
  await world.run();
  assert.equal(world.node.sweep.unknownFiles, 1, "only the present version");
  world.hasInner = true;
  world.now += 2_000;
  await world.run();
  assert.equal(world.node.sweep.unknownFiles, 0);
  assertKnowsAll(world, "at last");
});

Deno.test("References count what does not fit their lists, and list it when there is room", async () => {
  const world = new ReferenceWorld({ listedMax: 8 });
  world.start();
  world.write("a", world.content(range(0, 100), copied));
  await world.run();
  assertKnowsAll(world, "nothing fetched");
  const { wanted } = world.node.references;
  assert.equal(wanted.size, 8);
  const lost = [...wanted.all()].map(({ cid }) => cid);
  for (const cid of lost) wanted.failed(cid, { at: world.now, lost: true });
  world.now += 60_000;
  await world.run();
  assert.ok(wanted.due(world.now, 8).some(({ cid }) => !lost.includes(cid)), "others get a turn");
  assertKnowsAll(world, "lost blocks still count");
});

Deno.test("References find changes that came faster than they were entered", async () => {
  const world = await settledWorld(0);
  for (const at of range(0, changedFilesMax)) world.write(`gone${at}`, undefined);
  for (const at of range(0, 20)) world.write(`f${at}`, world.content([at], copied));
  await world.run();
  assertKnowsAll(world, "afterwards");
});

Deno.test("References forget a waiting change when the catalog is emptied", async () => {
  const world = await settledWorld(1);
  world.write("a", world.content([5], copied));
  world.catalog.drop("a");
  world.catalog.cleared++;
  await world.run();
  assertKnowsAll(world, "afterwards");
});

Deno.test("A damaged file of references is made again", async () => {
  const folder = await Deno.makeTempDir();
  const path = join(folder, "references.db");
  const world = await settledWorld(200, new ReferenceWorld({ file: referenceFileAt(path) }));
  try {
    await world.node.sweep.stop();
    await Deno.writeFile(path, (await Deno.readFile(path)).fill(0x55, 8_192));
    world.start();
    await world.run();
    assertKnowsAll(world, "afterwards");
    assert.equal(((await Deno.stat(path)).mode ?? 0) & 0o077, 0);
  } finally {
    await world.node.sweep.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("References of a new node need no commit for each record that overflowed", async () => {
  const world = new ReferenceWorld();
  world.start();
  for (const at of range(0, changedFilesMax)) world.write(`gone${at}`, undefined);
  for (const at of range(0, 1_500)) world.write(`f${at}`, world.content([at], copied));
  await world.run();
  assertKnowsAll(world, "afterwards");
  const { commits } = world.node.references;
  assert.ok(commits < 300, `${commits} commits`);
});
