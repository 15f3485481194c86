// The order in which the references of a huge file are written, and its missing blocks are listed.

import assert from "node:assert/strict";
import { sortedBytesMin } from "../../../../../../../server/engine/upkeep/replication/references/sorted_walk.ts";
import { blockBytesMax } from "../../../../../../../shared/base/limits.ts";
import { slotOfCid } from "../../../../../../../shared/cluster/ring/slot.ts";
import { assertKnowsAll, ReferenceWorld } from "./reference_world.ts";

Deno.test("a huge file is entered in slot order, but repaired in file order", async () => {
  for (const need of [undefined, 2]) {
    const world = new ReferenceWorld();
    world.leafBytes = blockBytesMax;
    world.start();
    await world.run();
    const numbers = Array.from({ length: sortedBytesMin / blockBytesMax }, (_, at) => at % 1_500);
    const content = world.content(numbers, { replicas: 3, need });
    const ids = [...new Set(world.blocksOf(content))];
    await world.hold(ids.slice(0, 900));
    const { references } = world.node;
    const note = references.note.bind(references);
    const slots = [];
    references.note = (use, file) => {
      slots.push(slotOfCid(use.cid));
      note(use, file);
    };
    world.write("huge", content);
    await world.run();
    assertKnowsAll(world, `need ${need}`);
    const missing = ids.slice(900).filter((id) => world.owns(id, 3));
    assert.deepEqual([...references.wanted.all()].map(({ cid }) => cid), missing);
    const others = slots.slice(0, -missing.length);
    assert.deepEqual(others, others.toSorted((one, other) => one - other));
  }
});

Deno.test("the walk of a huge file resumes, and still finds all missing blocks", async () => {
  for (const interruption of ["stop", "crash", "deletion"]) {
    const world = new ReferenceWorld({ listedMax: 10_000 });
    world.leafBytes = blockBytesMax;
    world.start();
    await world.run();
    const numbers = Array.from({ length: sortedBytesMin / blockBytesMax }, (_, at) => at % 1_500);
    const content = world.content(numbers, { replicas: 3 });
    world.write("huge", content);
    world.onTurn = () => {
      if (world.tables.readOne("SELECT 1 FROM uses")) throw new Error("interrupted");
    };
    await assert.rejects(world.run(), /interrupted/);
    world.onTurn = () => undefined;
    if (interruption === "stop") await world.node.sweep.stop();
    if (interruption === "deletion") {
      world.write("huge", undefined);
      await world.run();
      world.write("huge", content);
    }
    world.start();
    const { references } = world.node;
    const note = references.note.bind(references);
    let entered = 0;
    references.note = (use, file) => {
      entered++;
      note(use, file);
    };
    await world.run();
    assertKnowsAll(world, interruption);
    assert.equal(entered < 500, interruption !== "deletion", `${entered} after a ${interruption}`);
  }
});
