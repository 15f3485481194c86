import assert from "node:assert/strict";
import * as v from "valibot";
import * as inputs from "../../../../shared/api/inputs.ts";
import { timeMax } from "../../../../shared/base/times.ts";

const { cappedCount, cappedSize, cappedTime, countInput, countMax, sizeInput, timeInput } = inputs;
const nanoseconds = 1.8e18;

Deno.test("an input accepts whole numbers from 0 to its bound, and nothing else", () => {
  const bounds = [[countInput, countMax], [sizeInput, countMax], [timeInput, timeMax]] as const;
  for (const [schema, max] of bounds) {
    assert.deepEqual([0, max].map((value) => v.parse(schema, value)), [0, max]);
    for (const value of [-1, 0.4, max + 1, Infinity, NaN]) assert.ok(!v.is(schema, value));
  }
});

Deno.test("a capped input reads a huge number as its bound", () => {
  const bounds = [[cappedCount, countMax], [cappedSize, countMax], [cappedTime, timeMax]] as const;
  for (const [schema, max] of bounds) {
    assert.deepEqual([7, nanoseconds].map((value) => v.parse(schema, value)), [7, max]);
    assert.ok(!v.is(schema, -1));
  }
  assert.equal(v.parse(inputs.fractionalTime, 7.9), 7);
  assert.equal(v.parse(inputs.fractionalTime, nanoseconds), timeMax);
});
