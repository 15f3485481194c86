import assert from "node:assert/strict";
import { HybridClock } from "../../../../../shared/cluster/consensus/clock.ts";

const start = Date.UTC(2026, 0, 1);

Deno.test("HybridClock separates changes within one millisecond only on request", () => {
  const clock = new HybridClock({ wall: () => start });
  assert.deepEqual([clock.stamp(), clock.stamp()], [[start, 0], [start, 1]]);
  assert.deepEqual([clock.cutoff(), clock.stamp()], [start, [start + 1, 0]]);
  assert.deepEqual([clock.tick(), clock.stamp()], [start + 2, [start + 2, 0]]);
});

Deno.test("HybridClock keeps advancing while it leads, and nodes do not sustain the lead", () => {
  let elapsed = 0;
  const time = { wall: () => start + elapsed, monotonic: () => elapsed };
  const clocks = [new HybridClock(time), new HybridClock(time)];
  let last = clocks[0].advanceTo(start + 1_000);
  while (elapsed < 2_000) {
    elapsed += 2;
    const stamp = clocks[0].stamp();
    assert.ok(stamp[0] > last);
    last = stamp[0];
    clocks.reverse()[0].observe(stamp);
  }
  assert.equal(last, time.wall());
});

Deno.test("HybridClock ignores wrong clocks, and does not go back when a fast one leaves", () => {
  const clock = new HybridClock({ wall: () => start });
  clock.observe([start + 60_000, 0]);
  clock.follow({ ms: start + 60_000, at: 0 });
  assert.equal(clock.now(), start);
  clock.follow({ ms: start + 25_000, at: 0 });
  clock.follow(undefined);
  assert.equal(clock.now(), start + 25_000);
});
