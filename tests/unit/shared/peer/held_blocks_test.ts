import assert from "node:assert/strict";
import type { Cid } from "../../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../../shared/base/limits.ts";
import { heldIn } from "../../../../shared/peer/held_blocks.ts";

const cids = Array.from({ length: haveCidsMax }, (_, at) => `cid-${at}` as Cid);

const sizeOf = () => undefined;

Deno.test("heldIn() lets other work run between the lookups of a long list", async () => {
  let lookups = 0;
  const store = { has: (cid: Cid) => ++lookups > 0 && cid !== cids[7], touch: async () => {} };
  const asked = heldIn({ ...store, sizeOf }, cids, { lease: false });
  assert(lookups < cids.length / 4, `${lookups} lookups in the first turn`);
  assert.deepEqual(await asked, cids.map((_, at) => at !== 7));
});

Deno.test("heldIn() renews leases, and misses a block that was collected before", async () => {
  const held = new Set(cids.slice(0, 300));
  const renewed: Cid[] = [];
  const touch = async (some: readonly Cid[]) => {
    renewed.push(...some);
    held.delete("cid-2" as Cid);
    await Promise.resolve();
  };
  const answer = await heldIn({ has: (cid) => held.has(cid), sizeOf, touch }, cids, {
    lease: true,
  });
  assert.deepEqual(answer, cids.map((cid) => held.has(cid)));
  assert.deepEqual(renewed, cids.slice(0, 300));
});
