// Renames that lease a whole content, against purges and the collector.

import assert from "node:assert/strict";
import { ContentLeases } from "../../../../../../server/engine/upkeep/replication/content_leases.ts";
import { undefinedIf } from "../../../../../../shared/base/errors.ts";
import { changeDeadlineMs } from "../../../../../../shared/base/limits.ts";
import { beginRename } from "./rename_race.ts";
import { ReferenceWorld } from "./references/reference_world.ts";

/**
 * Renames a file at one turn of a collection; turn 0 is before it. The catalog gets only the purged
 * tombstone, which does not say where the file went. @returns how many of its blocks were deleted
 */
async function lostInRename({ turn, isLeased, need }) {
  const world = new ReferenceWorld();
  world.start();
  const content = world.content([1, 2, 3], { replicas: 3, need });
  const garbage = world.content([4, 5], { replicas: 3 });
  await world.hold([content, garbage].flatMap((one) => world.blocksOf(one)));
  world.write("old", content);
  await world.run();
  assert.equal(world.needed().size, 4);
  world.now += 120_000;
  let turns = 0;
  world.onTurn = () => {
    if (turns++ !== turn) return;
    if (isLeased) world.leases.grant(content);
    world.write("old", undefined);
  };
  world.onTurn();
  world.now -= 60_000; // collect() advances the clock, but this rename is still running
  await world.collect();
  assert.ok(!world.store.has(garbage.cid));
  const lost = world.blocksOf(content).filter((id) => !world.store.has(id)).length;
  if (turns <= turn) return undefined;
  await world.collect();
  assert.equal(world.store.use().blocks, 0, "the lease ends once all writes have settled");
  return lost;
}

Deno.test("the collector keeps a leased content, whenever its old name is purged", async () => {
  for (const need of [undefined, 2]) {
    assert.equal(await lostInRename({ turn: 0, isLeased: false, need }), 4, "the race is real");
    for (
      let turn = 0, lost;
      (lost = await lostInRename({ turn, isLeased: true, need })) >= 0;
      turn++
    ) {
      assert.equal(lost, 0, `at turn ${turn}`);
    }
  }
});

Deno.test("acquire() fails with a silent member, or too many offline ones", async () => {
  const acquire = (others: string[], replicas = 3) =>
    new ContentLeases({
      ring: {
        self: "self",
        placement: () => ({ members: ["self", ...others].map((id) => ({ id })) }),
        isUsable: (id) => id !== "offline",
      },
      clock: { now: () => 0 },
      talk: { ask: (id) => id === "silent" ? undefined : { kind: "leased" } },
    }).acquire({ replicas });
  assert.ok(await acquire(["online", "online"], 1) && await acquire(["online", "offline"]));
  assert.ok(!await acquire(["online", "silent"]));
  assert.ok(!await acquire(["online", "offline"], 2));
});

Deno.test("since() refuses a time for which leases were dropped", () => {
  let now = 0;
  const leases = new ContentLeases({ clock: { now: () => now++ } });
  while (now <= 10_000) leases.grant({});
  assert.throws(() => leases.since(0), { code: "unavailable" });
  assert.equal(leases.since(1).length, 10_000);
});

Deno.test("a rename expires before a node that lost its lease in a restart collects", async () => {
  for (const restartsAtSecond of [0, 10, 25]) {
    const world = new ReferenceWorld();
    const rename = await beginRename(world);
    const leasedAt = world.now;
    world.now += 1_000 * restartsAtSecond;
    assert.equal(await rename.collect(), 0);
    world.startedAt = world.now;
    world.start();
    await world.run();
    let lastValidAt;
    while (await undefinedIf("unavailable", rename.collect()) === undefined) {
      const proposed = Promise.try(rename.assertLeased).then(() => lastValidAt = world.now);
      await undefinedIf("busy", proposed);
      world.now += 1_000;
    }
    assert.equal(world.store.use().blocks, 0, "the restart has erased the lease");
    assert.ok(lastValidAt > leasedAt + 25_000, "the rename had time");
    assert.ok(lastValidAt + changeDeadlineMs < world.now, "its last write has ended by now");
    world.now = leasedAt - 3_600_000;
    assert.throws(
      rename.assertLeased,
      { code: "busy" },
      "a clock that is set back extends nothing",
    );
  }
});
