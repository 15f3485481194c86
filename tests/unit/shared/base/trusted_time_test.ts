// The rules by which a node believes its clock.

import assert from "node:assert/strict";
import {
  firstEvidence,
  hasElapsed,
  strictTimeOf,
  trustedTimeOf,
  withReading,
} from "../../../../shared/base/trusted_time.ts";
import { fc } from "../../../property.ts";

const [hour, day] = [3_600_000, 86_400_000];
const start = Date.UTC(2030, 0, 1, 12);

/** A node that last ran at `start`. */
function nodeAt(wallMs = start) {
  let evidence = firstEvidence(wallMs);
  const pass = (ms: number, reading = {}) => {
    wallMs += ms;
    const next = withReading(evidence, { wallMs, ranMs: 0, verdict: "unknown", ...reading });
    evidence = JSON.parse(JSON.stringify(next));
  };
  return {
    jump: pass,
    run: (ms: number, verdict = "unknown") => pass(ms, { ranMs: ms, verdict }),
    wall: () => wallMs,
    lag: () => wallMs - trustedTimeOf(evidence, wallMs),
    strict: (sharedMs = 0) => strictTimeOf(evidence, { wallMs, sharedMs }),
    gaps: () => evidence.gaps.length,
  };
}

Deno.test("trusted time includes each gap of up to three days at once", () => {
  const node = nodeAt();
  for (let weekend = 0; weekend < 5; weekend++) node.jump(3 * day);
  assert.equal(node.lag(), 0);
  node.jump(3 * day + 1);
  assert.equal(node.lag(), 3 * day + 1);
  node.jump(2 * day);
  assert.equal(node.lag(), 3 * day + 1, "a short gap counts even during a wait");
});

Deno.test("a longer gap needs a day of running time, which later gaps do not reset", () => {
  const node = nodeAt();
  node.jump(45 * day);
  node.run(16 * hour);
  node.jump(10 * day);
  node.run(8 * hour - 1);
  assert.equal(node.lag(), 55 * day);
  node.run(1);
  assert.equal(node.lag(), 10 * day, "the second gap has its own wait");
  node.run(16 * hour);
  assert.equal(node.lag(), 0);
});

Deno.test("another machine ends the wait, or suspends it by disputing the clock", () => {
  const node = nodeAt();
  node.jump(45 * day);
  for (let days = 0; days < 20; days++) node.run(day, "disputed");
  assert.deepEqual([node.lag(), node.strict()], [45 * day, 0]);
  node.run(1, "confirmed");
  assert.deepEqual([node.lag(), node.strict()], [0, node.wall()]);
});

Deno.test("correcting a fast clock ends its wait, but not that of an earlier gap", () => {
  const node = nodeAt();
  node.jump(10 * day);
  node.jump(45 * day);
  node.jump(-20 * day);
  assert.equal(node.lag(), 35 * day);
  node.jump(-25 * day);
  assert.equal(node.lag(), 10 * day);
});

Deno.test("a start with a clock in the past does not turn its correction into a gap", () => {
  for (const behindMs of [start, 400 * day]) {
    const node = nodeAt();
    node.jump(-behindMs);
    node.run(hour);
    assert.equal(node.lag(), 0);
    node.jump(behindMs);
    assert.equal(node.lag(), 0);
    node.jump(45 * day);
    assert.equal(node.lag(), 45 * day);
  }
});

Deno.test("a clock that was believed and is then set back is protected again after a day", () => {
  const node = nodeAt();
  node.jump(400 * day);
  node.run(day);
  node.jump(-400 * day);
  node.run(day);
  node.jump(45 * day);
  assert.equal(node.lag(), 45 * day);
});

Deno.test("a new folder believes its first time, and a crash excuses the unsaved day", () => {
  const fresh = nodeAt(0);
  fresh.jump(start);
  assert.equal(fresh.lag(), 0);
  // The evidence is saved daily at 03:00, so the node may have run for 15 more hours.
  const [short, long] = [nodeAt(), nodeAt()];
  short.jump(3 * day + 15 * hour, { followsCrash: true });
  long.jump(3 * day + 16 * hour, { followsCrash: true });
  assert.deepEqual([short.lag(), long.lag()], [0, 3 * day + 16 * hour]);
});

Deno.test("strict time includes a jump only after a week of running days", () => {
  const node = nodeAt();
  for (let days = 0; days < 8; days++) node.run(day);
  assert.equal(node.strict(), 0);
  node.run(day);
  assert.equal(node.strict(), Date.UTC(2030, 0, 2, 3));
  const before = node.wall();
  node.jump(400 * day);
  for (let days = 0; days < 7; days++) node.run(day);
  assert.ok(node.strict() <= before);
  node.run(day);
  assert.ok(node.strict() > before + 399 * day);
});

Deno.test("strict time never includes a gap that the trusted time lacks", () => {
  // A laptop that runs an hour a day, and a clock that shows another date after each restart.
  for (const [jumpMs, ranMs] of [[23 * hour, hour], [10 * day, 1_000]]) {
    const node = nodeAt();
    node.jump(400 * day);
    for (let starts = 0; starts < 20; starts++) {
      node.run(ranMs);
      assert.ok(node.lag() >= 400 * day && node.strict() <= node.wall() - node.lag());
      node.jump(jumpMs);
    }
    node.run(day);
    assert.ok(node.strict() > start + 400 * day, "it follows once the wait has ended");
  }
});

Deno.test("strict time keeps a confirmation, and follows a node with the same clock", () => {
  const node = nodeAt();
  node.run(hour, "confirmed");
  node.jump(day);
  assert.deepEqual([node.strict(), node.strict(start + day)], [start + hour, start + day]);
  assert.equal(node.strict(start + 9 * day), node.wall());
  node.jump(-2 * day);
  node.jump(2 * day);
  assert.equal(node.strict(), start + hour - day, "a confirmation in the future is void");
});

Deno.test("hasElapsed() requires more than the period", () => {
  const after = (now: number) => hasElapsed(now, { since: 10, ms: 5 });
  assert.deepEqual([0, 15, 16].map(after), [false, false, true]);
});

Deno.test("neither time exceeds the wall clock, whatever it does", () => {
  const step = fc.record({
    jumpMs: fc.integer({ min: -60 * day, max: 60 * day }),
    ranMs: fc.nat(2 * day),
    verdict: fc.constantFrom("unknown", "unknown", "confirmed", "disputed"),
  });
  fc.assert(fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
    const node = nodeAt();
    for (const { jumpMs, ranMs, verdict } of steps) {
      node.jump(jumpMs);
      node.run(ranMs, verdict);
      assert.ok(node.lag() >= 0 && node.strict() <= node.wall());
    }
  }));
});

Deno.test("trusted time lacks exactly the long gaps of the last running day", () => {
  const step = fc.record({ gapMs: fc.nat(8 * day), ranMs: fc.integer({ min: hour, max: day }) });
  fc.assert(fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
    const node = nodeAt();
    for (const [index, { gapMs, ranMs }] of steps.entries()) {
      node.jump(gapMs);
      node.run(ranMs);
      let [expected, ranSince] = [0, 0];
      for (const earlier of steps.slice(0, index + 1).reverse()) {
        ranSince += earlier.ranMs;
        if (earlier.gapMs > 3 * day && ranSince < day) expected += earlier.gapMs;
      }
      assert.equal(node.lag(), expected);
    }
  }));
});

Deno.test("the list of gaps is bounded, and loses no time", () => {
  const node = nodeAt();
  for (let gap = 0; gap < 100; gap++) node.jump(7 * day);
  assert.deepEqual([node.gaps(), node.lag()], [32, 700 * day]);
});
