// A sample of the campaigns of flipped bits and of rollbacks. tests/soak/damage_test.ts runs many
// seeds of both.

import assert from "node:assert/strict";
import { repetitions } from "../../repetitions.ts";
import { testSeed } from "../../seed.ts";
import { flipBit } from "./bit_flips.ts";
import { rollBack } from "./rollbacks.ts";

const seedsOf = (length: number) => Array.from({ length }, (_, at) => 6 * testSeed() + at);

Deno.test("pools of one, two and three nodes recover from a flipped bit", async () => {
  for (const seed of seedsOf(repetitions({ gate: 3, exhaustive: 120 }))) await flipBit(seed + 3);
});

Deno.test("a node with a damaged roster names --renew, which works", async () => {
  assert.equal((await flipBit(3, "roster")).remedy, "--renew");
});

Deno.test("the rollback of one node breaks no promise, and that of two is reported", async () => {
  for (const seed of seedsOf(repetitions({ gate: 2, exhaustive: 20 }))) await rollBack(seed);
});
