// Which earlier versions go when they take too much space.

import assert from "node:assert/strict";
import {
  allowedBytes,
  fairShare,
  poolSpaceOf,
  VersionAges,
} from "../../../../shared/files/version_ages.ts";

Deno.test("VersionAges names the oldest bytes, and tells recent versions apart exactly", () => {
  const now = 40 * 86_400_000;
  const versions = [
    [now - 30 * 86_400_000, 10],
    [now - 3_600_000, 10],
    [now - 9, 10],
    [now - 8, 5],
  ];
  const ages = new VersionAges(now);
  for (const [replacedAt, bytes] of versions) ages.add(replacedAt, bytes);
  const excess = (allowed) => {
    const { before, until, bytes } = ages.excessOver(allowed);
    return [versions.flatMap(([at], index) => at >= before && at < until ? [index] : []), bytes];
  };
  assert.equal(ages.excessOver(35), undefined);
  assert.deepEqual([excess(34), excess(25)], [[[0], 1], [[0], 10]]);
  assert.deepEqual([excess(24), excess(14), excess(0)], [[[1], 1], [[2], 1], [[3], 5]]);
});

Deno.test("fairShare() takes from the folders that have the most", () => {
  assert.equal(fairShare([10, 100, 20], 130), Infinity);
  assert.equal(fairShare([10, 100, 20], 90), 60);
  assert.equal(fairShare([10, 100, 20], 40), 15);
  assert.equal(fairShare([10, 100, 20], 0), 0);
});

Deno.test("allowedBytes() shrinks when the pool gets full", () => {
  const share = 0.5;
  assert.equal(allowedBytes({ capacity: 100, used: 60 }, { past: 70, share }), 50);
  assert.equal(allowedBytes({ capacity: 100, used: 95 }, { past: 20, share }), 15);
  assert.equal(allowedBytes({ capacity: 100, used: 100 }, { past: 3, share }), 0);
});

Deno.test("poolSpaceOf() is as full as the members that the copies of a file need", () => {
  const member = (capacity: number, used: number) => ({ capacity, used });
  const three = [member(100, 95), member(900, 95), member(100, 50)];
  assert.deepEqual(poolSpaceOf([member(100, 60), member(100, 60)], 3), member(200, 120));
  const { capacity, used } = poolSpaceOf(three, 3);
  assert.equal((used / capacity).toFixed(2), "0.95");
  assert.equal(Math.round(poolSpaceOf(three, 2).capacity), 480);
  assert.deepEqual(poolSpaceOf([...three, member(100, 0)], 1), member(1200, 240));
  assert.deepEqual(poolSpaceOf([], 3), member(0, 0));
});
