// The rules of shard_rule.ts that a whole pool meets only rarely.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import {
  holdersNeeded,
  mayReplace,
  riskOfParting,
} from "../../../../../shared/upkeep/replication/shard_rule.ts";
import { seeded } from "../../../../hostile_input.ts";

Deno.test("mayReplace() keeps k points when all owners decide at once, and lets all end", () => {
  const pointsOf = fc.array(fc.integer({ min: 0, max: 8 }), { minLength: 6, maxLength: 6 });
  fc.assert(
    fc.property(pointsOf, (first) => {
      const [need, owners] = [4, [0, 1, 2, 3, 4, 5]];
      fc.pre(new Set(first).size >= need);
      let points = first;
      for (let round = 0; round < owners.length; round++) {
        const shards = points.map((point, holder) => ({ holder, point }));
        const facts = { need, shards, owners, pointOf: (id: number) => id };
        points = points.map((point, id) => mayReplace(id, facts) ? id : point);
        assert.ok(new Set(points).size >= need);
      }
      assert.deepEqual(points, owners);
    }),
    seeded(2_000),
  );
});

Deno.test("holdersNeeded() asks for k+m shards, and with force for no fewer than k", () => {
  const parting = (others: number) => {
    const pool = { others, usable: others, holders: Math.min(others, 5) };
    return { need: 4, replicas: 3, mine: false, stays: false, ...pool };
  };
  const pools = [7, 6, 5, 4, 3].map(parting);
  assert.deepEqual(pools.map(riskOfParting), ["none", "none", "below", "below", "lost"]);
  assert.deepEqual(pools.map((one) => holdersNeeded(one)), [6, 6, 6, 6, 6]);
  assert.deepEqual(pools.map((one) => holdersNeeded(one, { force: true })), [6, 6, 5, 5, 5]);
  assert.deepEqual(pools.map((one) => holdersNeeded({ ...one, replicas: 0 })), [4, 4, 4, 4, 0]);
});

Deno.test("mayReplace() lets only the first owner of a swap begin, and only above k points", () => {
  const owners = [0, 1, 2, 3, 4, 5];
  const shards = [1, 0, 2, 3, 4, 5].map((point, holder) => ({ holder, point }));
  const beginners = (need: number) =>
    [0, 1].filter((id) => mayReplace(id, { need, shards, owners, pointOf: (one) => one }));
  assert.deepEqual([beginners(5), beginners(6)], [[0], []]);
});
