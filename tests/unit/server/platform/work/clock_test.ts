// The clock for deadlines: it follows the monotonic clock, and adds the time in which the machine
// slept.

import assert from "node:assert/strict";
import {
  createSetBackCheck,
  createSteadyClock,
} from "../../../../../server/platform/work/clock.ts";

function clock() {
  const at = { wall: 1_700_000_000_000, monotonic: 5_000 };
  const steady = createSteadyClock({ wall: () => at.wall, monotonic: () => at.monotonic });
  /** @returns what the steady clock went on */
  const pass = (wallMs: number, monotonicMs: number) => {
    const before = steady.now();
    at.wall += wallMs;
    at.monotonic += monotonicMs;
    return steady.now() - before;
  };
  return { pass, sleptMs: steady.sleptMs };
}

Deno.test("createSteadyClock() goes on evenly when the wall clock is set back or corrected", () => {
  const { pass } = clock();
  assert.equal(pass(25, 25), 25);
  assert.equal(pass(-3_600_000, 25), 25);
  assert.equal(pass(1_025, 25), 25);
  assert.equal(pass(0, 25), 25);
});

Deno.test("createSteadyClock() counts the time in which the machine slept", () => {
  const { pass, sleptMs } = clock();
  assert.equal(pass(3_600_000, 10), 3_600_000);
  assert.equal(pass(25, 25), 25);
  assert.equal(sleptMs(), 3_600_000);
  assert.equal(pass(5_000, 5_000), 5_000);
  assert.equal(sleptMs(), 3_605_000, "the process was stopped, and its machine ran");
});

Deno.test("createSetBackCheck() tells a large step back once, and no other step", () => {
  const at = { wall: 10_000_000, monotonic: 0 };
  const check = createSetBackCheck({ wall: () => at.wall, monotonic: () => at.monotonic });
  const after = (wallMs: number) => {
    at.wall += 500 + wallMs;
    at.monotonic += 500;
    return check();
  };
  assert.deepEqual([0, 7_200_000, -5_000, -7_200_000, 0].map(after), [
    undefined,
    undefined,
    undefined,
    7_200_000,
    undefined,
  ]);
});
