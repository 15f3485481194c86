// Each condition of the collector by itself. It checks most of them before it begins and again
// before it deletes, so these tests let an obstacle exist at only one of those times.

import assert from "node:assert/strict";
import { isSkyringError, undefinedIf } from "../../../../../../shared/base/errors.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";
import { hour, ReferenceWorld } from "./references/reference_world.ts";

const noObstacles = {
  isReadOnly: false,
  isRebuilding: false,
  hasWrongClock: false,
  hasDoubt: false,
  hasJustRestarted: false,
  hasVouched: false,
};

const missingConditions = ["isReadOnly", "isRebuilding", "hasWrongClock"];

/** A node with the three blocks of a file that was deleted two keep times ago. */
async function startWithGarbage() {
  const world = new ReferenceWorld();
  const state = { ...noObstacles, onCount() {}, beforeDeletion() {} };
  world.start({
    identity: { boot: 2 },
    conditions: conditionsWith((trouble) =>
      trouble === "no quorum" && state.isReadOnly ||
      trouble === "rebuilding" && state.isRebuilding ||
      trouble === "wrong clock" && state.hasWrongClock
    ),
    holds: { holdsAll: () => state.hasJustRestarted, isHeld: () => state.hasVouched },
    brake: {
      doubts: () => state.hasDoubt,
      judge: () => true,
      waits: () => undefined,
      note: () => Promise.resolve(),
      countNames: () => Promise.resolve(state.onCount()),
      counted: () => Promise.resolve(state.beforeDeletion()),
    },
  });
  const content = world.content([1, 2], { replicas: 3 });
  await world.hold(world.blocksOf(content));
  world.write("a", content);
  await world.run();
  world.write("a", undefined);
  await world.run();
  world.now += 2 * hour;
  return { world, state, content };
}

/** The ways to collect. Each returns how many blocks the node has afterwards. */
const collections = {
  async command(world: ReferenceWorld): Promise<number> {
    await undefinedIf(isSkyringError, world.collect());
    return world.store.use().blocks;
  },
  async worker(world: ReferenceWorld): Promise<number> {
    await world.run("collector");
    return world.store.use().blocks;
  },
};

for (const [name, collect] of Object.entries(collections)) {
  Deno.test(`the collector's ${name} does not begin while there is an obstacle`, async () => {
    assert.equal(await collect((await startWithGarbage()).world), 0);
    for (const obstacle of [...missingConditions, "hasDoubt", "hasJustRestarted"]) {
      const { world, state } = await startWithGarbage();
      // The obstacle ends once the collection has begun, but a doubt must reach the brake.
      const end = () => void Object.assign(state, noObstacles);
      state[name === "command" && obstacle === "hasDoubt" ? "beforeDeletion" : "onCount"] = end;
      for (const attempt of ["first", "second"]) {
        state[obstacle] = true;
        assert.equal(await collect(world), 3, `${obstacle}, ${attempt} attempt`);
        world.now += hour / 4;
      }
    }
  });

  Deno.test(`the collector's ${name} deletes nothing after an obstacle has appeared`, async () => {
    for (const obstacle of [...missingConditions, "hasDoubt", "hasVouched"]) {
      const { world, state } = await startWithGarbage();
      state.beforeDeletion = () => void (state[obstacle] = true);
      assert.equal(await collect(world), 3, obstacle);
    }
  });

  Deno.test(`the collector's ${name} distrusts a scan that began with names missing`, async () => {
    const { world, state } = await startWithGarbage();
    state.onCount = () => void (state.hasDoubt = true);
    state.beforeDeletion = () => void (state.hasDoubt = false);
    assert.equal(await collect(world), 3);
  });

  Deno.test(`the collector's ${name} needs the block list of a file in mid-rename`, async () => {
    const { world, content } = await startWithGarbage();
    await world.store.remove(content.cid);
    world.hasInner = false;
    world.onCatchUp = () => world.leases.grant(content);
    assert.equal(await collect(world), 2);
  });
}

Deno.test("the collector's worker must have known all files for the keep time", async () => {
  for (const fact of [{ isFilled: false }, { unknownFiles: 1 }, { watchedSince: Infinity }]) {
    const { world } = await startWithGarbage();
    const [[key, value]] = Object.entries(fact);
    Object.defineProperty(world.node.sweep, key, { value });
    assert.equal(await collections.worker(world), 3, key);
  }
});

Deno.test("the collector's worker keeps a block that an upload used in the keep time", async () => {
  const { world, content } = await startWithGarbage();
  await world.store.touch([content.cid]);
  world.now += hour / 2;
  assert.equal(await collections.worker(world), 1);
});

/** The same node, after a command had to keep the blocks, which the worker then follows up. */
async function startWithKeptGarbage() {
  const scene = await startWithGarbage();
  const { world, state } = scene;
  const other = world.content([3], { replicas: 3 });
  await world.hold([other.cid]);
  world.write("b", other);
  await world.run();
  world.now += 120_000;
  state.hasVouched = true;
  assert.equal(await collections.command(world), 4);
  state.hasVouched = false;
  // Keeps the worker's regular collection out of these tests.
  Object.defineProperty(world.node.sweep, "watchedSince", { value: Infinity });
  return scene;
}

Deno.test("the follow-up of a collection spares files that were deleted after it", async () => {
  const { world } = await startWithKeptGarbage();
  world.now += 1_000;
  world.write("b", undefined);
  await world.run();
  world.now += 120_000;
  assert.equal(await collections.worker(world), 1);
});

Deno.test("the follow-up of a collection checks again for lost names", async () => {
  const { world, state } = await startWithKeptGarbage();
  state.onCount = () => void (state.hasDoubt = true);
  world.now += 120_000;
  assert.equal(await collections.worker(world), 4);
});

Deno.test("the collector's worker measures the keep time by the trusted time", async () => {
  const { world } = await startWithGarbage();
  world.unbelievedMs = 2 * hour;
  assert.equal(await collections.worker(world), 3);
  world.unbelievedMs = 0;
  assert.equal(await collections.worker(world), 0);
});

Deno.test("an earlier version keeps its blocks until it has expired by the trusted time", async () => {
  const world = new ReferenceWorld();
  world.start();
  const content = world.content([1, 2], { replicas: 3 });
  await world.hold(world.blocksOf(content));
  world.write("a", content);
  await world.run();
  world.write("a", undefined, { keepsPast: true });
  await world.run();
  world.now += world.unbelievedMs = 100 * hour;
  await world.run();
  assert.equal(world.node.references.rows.unusedCount(), 0, "repair still covers them");
  assert.equal(await collections.command(world), 3);
  world.unbelievedMs = 0;
  await world.run();
  assert.equal(await collections.command(world), 0);
});

Deno.test("the collector keeps the leaves of a file whose block list it cannot read", async () => {
  const { world, content } = await startWithGarbage();
  await world.store.remove(content.cid);
  world.hasInner = false;
  world.write("restored", content);
  await assert.rejects(world.collect(), /the list of blocks in restored is unavailable/);
  assert.equal(world.store.use().blocks, 2);
});

Deno.test("the follow-up of a collection waits for uploads that began before it", async () => {
  const { world } = await startWithKeptGarbage();
  world.now += 120_000;
  world.oldestPushMs = 180_000;
  assert.equal(await collections.worker(world), 4);
  world.oldestPushMs = 0;
  world.now += 120_000;
  assert.equal(await collections.worker(world), 1);
});
