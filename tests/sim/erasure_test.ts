// One run of the simulator of erasure coding. tests/soak/erasure_sim_test.ts plays many seeds, and
// the mutants: each needs a copy of the engines, which takes too long here.

import assert from "node:assert/strict";
import { loadErasure } from "./erasure/load.ts";
import { erasureMutants } from "./erasure/mutants.ts";

Deno.test("a coded pool keeps its invariants through faults and conversions", async () => {
  const run = await loadErasure();
  const { violations, counts } = await run({ seed: 1 });
  assert.deepEqual(violations, [], "replay: deno task sim:erasure --seed 1 --trace");
  for (const event of ["kill", "rotten", "wrong", "policy", "read", "count", "collected"]) {
    assert.ok(event in counts, `the run has no event "${event}"`);
  }
});

Deno.test("each invariant of erasure coding has a mutant that fits the source", () => {
  const invariants = new Set(erasureMutants.map(({ invariant }) => invariant));
  assert.deepEqual([...invariants], [2, 3, 4, 5, 6, 7, 8]);
  for (const { file, from } of erasureMutants.flatMap(({ patches }) => patches)) {
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    assert.equal(text.split(from).length, 2, `${file} must have once: ${from}`);
  }
});
