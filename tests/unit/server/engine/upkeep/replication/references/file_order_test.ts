// The order of a repair whose blocks were found by slot.

import assert from "node:assert/strict";
import { assertKnowsAll, ReferenceWorld } from "./reference_world.ts";

const { signal } = new AbortController();

/** A restarted node that lacks three files. Returns each file's owned leaves in order. */
async function restartedNode(listedMax: number) {
  const world = new ReferenceWorld({ listedMax });
  world.leafBytes = 2 ** 20;
  world.start();
  const files = [0, 1, 2].map((file) => {
    const numbers = Array.from({ length: 1_100 }, (_, at) => file * 10_000 + at);
    const content = world.content(numbers, { replicas: 3 });
    world.write(`f${file}`, content);
    return world.blocksOf(content).slice(1).filter((id) => world.owns(id, 3));
  });
  await world.run();
  await world.node.sweep.stop();
  world.start();
  return { world, files };
}

/** Fetches only half of each window, as if its time had run out. */
async function repair(world: ReferenceWorld, afterWindow = () => world.run()) {
  const { order, references } = world.node;
  const fetched = [];
  for (let window; (window = await order.next(200, signal)).length > 0;) {
    const cids = window.slice(0, 100).map(({ cid }) => cid);
    await world.hold(cids);
    for (const cid of cids) references.stored(cid);
    fetched.push(...cids);
    await afterWindow();
  }
  return fetched;
}

const cases = {
  "all blocks are listed": { listedMax: 10_000, steps: Infinity },
  "the backlog exceeds the list": { listedMax: 1_000, steps: Infinity },
  "the survey has only begun": { listedMax: 10_000, steps: 2 },
};
for (const [when, { listedMax, steps }] of Object.entries(cases)) {
  Deno.test(`repair follows the order of files when ${when}`, async () => {
    const { world, files } = await restartedNode(listedMax);
    await world.run("references", steps);
    const fetched = await repair(world, async () => {
      await world.run();
      const missing = files.flat().filter((id) => !world.store.has(id));
      assert.equal(world.node.sweep.missing, missing.length);
    });
    assert.deepEqual(fetched.toSorted(), files.flat().sort());
    const successors = new Map(files.flatMap((ids) => ids.map((id, at) => [id, ids[at + 1]])));
    const inOrder = fetched.filter((id, at) => successors.get(id) === fetched[at + 1]).length;
    assert.ok(inOrder > 0.95 * fetched.length, `${inOrder} of ${fetched.length}`);
  });
}

Deno.test("repair fetches nothing more of a file that is deleted during its walk", async () => {
  const { world, files } = await restartedNode(1_000);
  await world.run();
  const [first] = await world.node.order.next(200, signal);
  const deleted = files.findIndex((ids) => ids.includes(first.cid));
  world.write(`f${deleted}`, undefined);
  await world.run();
  world.node.references.doubtAll();
  assert.deepEqual((await repair(world)).sort(), files.toSpliced(deleted, 1).flat().sort());
  assertKnowsAll(world, "after the repair");
});
