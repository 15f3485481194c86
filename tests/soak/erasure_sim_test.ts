// Many seeds of the simulator of erasure coding. It must also catch each rule that is broken on
// purpose, by the invariant that the rule serves.

import assert from "node:assert/strict";
import { loadErasure } from "../sim/erasure/load.ts";
import { erasureMutants } from "../sim/erasure/mutants.ts";

const runs = Number(Deno.env.get("SKYRING_ERASURE_SEEDS") ?? 100);
/** Several times the usual number of runs until a mutant is caught. */
const huntsMax = 30;

Deno.test(`${runs} runs keep the invariants of erasure coding`, async () => {
  const run = await loadErasure();
  for (let seed = 1; seed <= runs; seed++) {
    const { violations } = await run({ seed });
    assert.deepEqual(violations, [], `replay: deno task sim:erasure --seed ${seed} --trace`);
  }
});

for (const mutant of erasureMutants) {
  Deno.test(`invariant ${mutant.invariant} catches ${mutant.name}`, async () => {
    const run = await loadErasure(mutant.patches);
    for (let seed = 1; seed <= huntsMax; seed++) {
      const { violations } = await run({ seed });
      const caught = violations.find((text) => text.startsWith(`${mutant.invariant}:`));
      if (caught !== undefined) return console.log(`  seed ${seed}, invariant ${caught}`);
    }
    assert.fail(`it lived through ${huntsMax} runs`);
  });
}
