import assert from "node:assert/strict";
import { CacheStreak, streakLimits } from "../../../../../server/platform/disk/cache_streak.ts";

Deno.test("CacheStreak lasts only while reads are frequent and none waits for the disk", () => {
  let [now, diskReads, isStalled] = [0, 0, false];
  const streak = new CacheStreak({
    now: () => now,
    diskReads: () => diskReads,
    isStalled: () => isStalled,
  });
  const warmUp = () => {
    for (const end = now + streakLimits.warmUpMs; now <= end; now += 10) {
      assert.equal(streak.isActive, false);
      streak.record(0);
    }
    assert.equal(streak.isActive, true);
  };
  warmUp();
  now += streakLimits.pauseMs;
  warmUp();
  diskReads++;
  assert.equal(streak.record(12), true, "a seek");
  warmUp();
  assert.equal(streak.record(12), false, "a wait for the processor");
  assert.equal(streak.record(500), true, "a stall that the system does not count as a read");
  warmUp();
  isStalled = true;
  assert.equal(streak.isActive, false);
});

Deno.test("hits between misses do not move reads to the main thread", () => {
  let [now, diskReads] = [0, 0];
  const clocks = { now: () => now, diskReads: () => diskReads++ };
  const streak = new CacheStreak({ ...clocks, isStalled: () => false, holdOffFactor: 30 });
  const msUntilActiveAfter = (seeks: number) => {
    for (let seek = 0; seek < seeks; seek++) streak.record(10);
    const startedAt = now;
    for (; !streak.isActive; now++) streak.record(0);
    return now - startedAt;
  };
  assert.deepEqual([1, 10, 1_000].map(msUntilActiveAfter), [300, 3_000, 10_000]);
});
