// The check by slot, with a reference table that is right, behind, wrong or closed.

import assert from "node:assert/strict";
import { findSafeContents } from "../../../../../../server/engine/upkeep/replication/safe_contents.ts";
import { dropUse } from "../../../../../../server/engine/upkeep/replication/references/reference_rows.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import { ReferenceWorld } from "./references/reference_world.ts";

Deno.test("findSafeContents() accepts a content only if each of its blocks was found safe", async () => {
  const world = new ReferenceWorld();
  world.start();
  const [large, coded, damaged, misrecorded, late] = [
    world.content(Array.from({ length: 1_100 }, (_, at) => at), { replicas: 3 }),
    world.content([1, 2, 2], { replicas: 2, need: 2 }),
    ...[-1, -2, -3].map((own) => world.content([1, own], { replicas: 3 })),
  ];
  [large, coded, damaged, misrecorded].forEach((content, at) => world.write(`f${at}`, content));
  await world.run();
  const { rows } = world.node.references;
  await rows.write([dropUse(rows.useOf(world.blocksOf(misrecorded).at(-1)))]);
  const slots = [];
  const check = async () => {
    const ports = { usePages: () => rows.usePages(), loadInner: (cid) => world.inner.get(cid) };
    const countIfSafe = await findSafeContents(ports, (ids) => {
      slots.push(...ids.map(slotOfCid));
      return ids.map((id) => id !== world.blocksOf(damaged).at(-1));
    });
    return await Promise.all([large, coded, damaged, misrecorded, late].map(countIfSafe));
  };
  assert.deepEqual(await check(), [1_101, 3, undefined, undefined, undefined]);
  assert.deepEqual(slots, slots.toSorted((one, other) => one - other));
  await rows.close();
  assert.deepEqual(await check(), Array(5).fill(undefined));
});
