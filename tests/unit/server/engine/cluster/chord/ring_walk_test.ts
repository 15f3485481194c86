import assert from "node:assert/strict";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { walkRing } from "../../../../../../server/engine/cluster/chord/ring_walk.ts";

Deno.test("walkRing() walks again when the ring breaks while a node joins", async () => {
  const [one, two] = ["one", "two"].map((id, at) => ({
    position: BigInt(at),
    peer: asNodeId(id),
    addresses: [],
  }));
  assert.ok(one && two);
  const start = { self: one, predecessor: two, successors: [two] };
  let isJoined = false;
  const walk = await walkRing({
    start: () => start,
    ask: () =>
      Promise.resolve(isJoined ? { self: two, predecessor: one, successors: [one] } : null),
    after: (_, run) => {
      isJoined = true;
      run();
    },
  });
  assert.equal(walk?.broken, null);
  assert.deepEqual(walk?.steps.map(({ node }) => node), [one.peer, two.peer]);
});
