// Each schedule must stay safe with all rules, and the checkers must catch its mutant.

import assert from "node:assert/strict";
import { simulatorWith } from "./mutants.ts";
import { schedules } from "./schedules.ts";
import { createStage } from "./stage.ts";
import { sampleOf } from "../repetitions.ts";

/** Delays on the calm network differ by seed, and a schedule must not depend on them. */
const seeds = sampleOf([1, 2, 3, 4, 5], 2);
const withMutant = new Set(sampleOf(schedules, 4).map(({ mutant }) => mutant));

for (const { mutant, nodes, play, ...options } of schedules) {
  Deno.test(`the schedule against ${mutant} is safe by the rules as written`, () => {
    for (const seed of seeds) {
      const stage = createStage(nodes, { seed, ...options });
      play(stage);
      assert.deepEqual(stage.violations(), []);
    }
  });

  if (!withMutant.has(mutant)) continue;
  Deno.test(`the schedule against ${mutant} kills it`, async () => {
    const broken = await simulatorWith(mutant);
    for (const seed of seeds) {
      const stage = broken.createStage(nodes, { seed, ...options });
      play(stage);
      assert.notDeepEqual(stage.violations(), [], `alive with seed ${seed}`);
    }
  });
}
