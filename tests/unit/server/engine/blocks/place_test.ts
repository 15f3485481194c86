import assert from "node:assert/strict";
import type { NodeId } from "../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { holdersMinimum } from "../../../../../shared/upkeep/replication/push_rule.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import { hashBlock } from "../../../../../server/engine/blocks/block_hash.ts";
import {
  needsStandIn,
  type RingView,
  standsIn,
  targetsOf,
  usableRemotes,
} from "../../../../../server/engine/blocks/place.ts";
import { createTestPool } from "./test_pool.ts";

const clock = { now: () => 0, sleep: () => Promise.resolve() };

Deno.test("targetsOf() gives live owners first, then every other live node once", () => {
  const pool = createTestPool({ nodes: 6, clock });
  const { ring } = pool.ports(0);
  pool.node(3).manner = "dead";
  for (let block = 0; block < 200; block++) {
    const cid = cidOfDigest(hashBlock(new Uint8Array([block])), "raw");
    const targets = [...targetsOf(ring, cid)];
    const owners = ring.placement().ownersOf(slotOfCid(cid), 3).filter((id) => ring.isUsable(id));
    assert.deepEqual(targets.slice(0, owners.length), owners);
    assert.equal(new Set(targets).size, 5);
    assert.ok(!targets.includes(pool.node(3).id));
  }
  assert.equal(usableRemotes(ring).length, 4);
});

Deno.test("holdersMinimum() is two, one in a roster of two, and never above the replicas", () => {
  const minimum = (nodes: number, replicas: number) => holdersMinimum({ need: 1, replicas }, nodes);
  assert.deepEqual([1, 2, 3, 5].map((nodes) => minimum(nodes, 3)), [1, 1, 2, 2]);
  assert.equal(minimum(5, 1), 1);
});

Deno.test("others stand in for a missed owner, but only for the last copy of a block", () => {
  const pool = createTestPool({ nodes: 5, clock });
  const { ring } = pool.ports(0);
  const cid = cidOfDigest(hashBlock(new Uint8Array([7])), "raw");
  const [missed, left, other] = ring.placement().ownersOf(slotOfCid(cid), 3);
  assert.ok(missed !== undefined && left !== undefined && other !== undefined);
  const others = ring.placement().members.map(({ id }) => id)
    .filter((id) => ![missed, left, other].includes(id));
  const as = (self: NodeId, away: readonly NodeId[]): RingView => ({
    ...ring,
    self,
    placement: ring.placement,
    isUsable: (id) => !away.includes(id),
    missedMembers: () => new Set(away),
  });
  const standing = others.filter((id) => standsIn(as(id, [missed]), cid, 3));
  assert.equal(standing.length, 1);
  const need = (holders: readonly NodeId[]) =>
    needsStandIn(as(left, [missed]), { cid, replicas: 3, holders });
  assert.deepEqual([need([left]), need([left, other])], [true, false]);
  assert.equal(needsStandIn(as(left, []), { cid, replicas: 3, holders: [left] }), false);
});
