import assert from "node:assert/strict";
import { exhaustiveVariable, repetitions, sampleOf } from "../repetitions.ts";
import { costTable, updatedRecord, withMeasurements } from "./test_times.ts";

const empty = { slow: {}, ok: {}, rest: {}, exhaustive: {} };
const rules = { names: new Set(["a", "b", "c", "real"]), isSorted: (file) => file !== "real" };
const timesOf = (file, tests) =>
  Object.entries(tests).map(([name, cpu]) => ({ file, name, cpu, wall: 2 * cpu }));

Deno.test("updatedRecord() moves slow unit tests to the rest, even a file's only one", () => {
  const measurements = {
    ok: [
      ...timesOf("a", { fast: 0.4, slow: 3, also: 0.45 }),
      ...timesOf("b", { one: 9, other: 5 }),
      ...timesOf("c", { only: 331 }),
    ],
    rest: [...timesOf("b", { "cheap [needs git]": 1 }), ...timesOf("real", { x: 7, y: 8 })],
  };
  assert.deepEqual(updatedRecord(empty, { ...rules, measurements }), {
    slow: { a: ["slow"], b: ["one", "other"], c: ["only"] },
    ok: { a: [1, 2] },
    rest: { a: [3, 6], b: [15, 30], c: [331, 662], real: [15, 30] },
    exhaustive: {},
  });
});

Deno.test("updatedRecord() finds the same slow tests on a faster and a slower machine", () => {
  for (const factor of [0.1, 1, 10]) {
    const ok = timesOf("a", { fast: 0.4 * factor, slow: 0.6 * factor, long: 349 * factor });
    const { slow } = updatedRecord(empty, { ...rules, measurements: { ok } });
    assert.deepEqual(slow, { a: ["long", "slow"] });
  }
});

Deno.test("updatedRecord() takes a test back only when it is clearly fast", () => {
  const old = { ...empty, ok: { b: [350, 350] }, slow: { a: ["deleted", "faster", "near"] } };
  const [ok, rest] = [timesOf("a", { first: 0.1 }), timesOf("a", { faster: 0.3, near: 0.45 })];
  assert.deepEqual(updatedRecord(old, { ...rules, measurements: { ok, rest } }).slow, {
    a: ["near"],
  });
  assert.deepEqual(updatedRecord(old, { ...rules, measurements: { ok } }), old);
});

Deno.test("updatedRecord() keeps files that did not run, and drops deleted ones", () => {
  const old = { ...empty, ok: { a: [4, 5], gone: [1, 1] }, slow: { gone: ["x"] } };
  assert.deepEqual(updatedRecord(old, { ...rules, measurements: {} }), {
    ...empty,
    ok: { a: [4, 5] },
  });
});

Deno.test("withMeasurements() keeps only the latest time of a test that changed halves", () => {
  const saved = { ok: timesOf("a", { deleted: 1 }), rest: timesOf("a", { moved: 0.5, slow: 9 }) };
  const times = timesOf("a", { moved: 30 });
  assert.deepEqual(withMeasurements(saved, { tier: "ok", times }), {
    ok: times,
    rest: timesOf("a", { slow: 9 }),
  });
});

Deno.test("costTable() lists the ten most expensive files, and cheaper ones that have grown", () => {
  const large = Array.from({ length: 11 }, (_, index) => `large${index}`);
  const times = [
    ...large.flatMap((file, index) => timesOf(file, { x: 100 - index })),
    ...[["grown", 9], ["noisy", 4], ["added", 6]].flatMap(([file, x]) => timesOf(file, { x })),
  ];
  const recorded = { grown: [3], noisy: [2], ...Object.fromEntries(large.map((f) => [f, [125]])) };
  const rows = costTable(times, recorded).split("\n").map((row) => row.trim().split(/ +/).join());
  assert.deepEqual(
    [rows[1], ...rows.slice(11)],
    ["100,125,-20%,large0", "9,3,+200%,grown", "6,new,added"],
  );
});

Deno.test("sampleOf() spreads the gate's cases evenly, and gives an exhaustive run all", () => {
  const [before, cases] = [Deno.env.get(exhaustiveVariable) ?? "", [..."abcdefg"]];
  const samples = () => [1, 2, 3, 9].map((count) => sampleOf(cases, count).join(""));
  try {
    Deno.env.set(exhaustiveVariable, "");
    assert.deepEqual(samples(), ["d", "ag", "adg", "abcdefg"]);
    assert.equal(repetitions({ gate: 1, exhaustive: 5 }), 1);
    assert.throws(() => sampleOf(cases, 0), RangeError);
    Deno.env.set(exhaustiveVariable, "1");
    assert.deepEqual(samples(), Array(4).fill("abcdefg"));
    assert.equal(repetitions({ gate: 1, exhaustive: 5 }), 5);
  } finally {
    Deno.env.set(exhaustiveVariable, before);
  }
});
