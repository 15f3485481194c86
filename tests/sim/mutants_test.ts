// The simulator must catch every broken rule, by random runs of a profile that tests it, or by its
// schedule (schedules_test.ts).

import assert from "node:assert/strict";
import { hunt, hunts } from "./hunts.ts";
import { assertMutantsFit, mutants } from "./mutants.ts";
import { schedules } from "./schedules.ts";
import { sampleOf } from "../repetitions.ts";

Deno.test("hunts and schedules cover every mutant", () => {
  const covered = [...hunts, ...schedules].map(({ mutant }) => mutant);
  assert.deepEqual(covered.sort(), [...mutants].sort());
});

Deno.test("every mutant of consensus fits the sources", assertMutantsFit);

for (const one of sampleOf(hunts, 8)) {
  Deno.test(`random runs of ${one.profile} kill ${one.mutant}`, async () => {
    const seed = await hunt(one);
    assert.ok(seed !== undefined, `${one.mutant} lived through ${one.runs} runs of ${one.profile}`);
    if (seed !== one.seed) console.log(`  to save time, give it the seed ${seed} in hunts.ts`);
  });
}
