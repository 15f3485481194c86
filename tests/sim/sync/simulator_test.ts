// A few seeds of the sync simulator, and proof that it detects each injected bug.

import assert from "node:assert/strict";
import { simulatorWith, syncMutants } from "./mutants.ts";
import { simulateSync } from "./run.ts";

/**
 * The maximum number of seeds to try for each injected bug. The recorded seed may stop exposing the
 * bug, because any change to the sync engine changes the interleavings.
 */
const searchedSeedsMax = 1_000;
/** Seeds that have found bugs in the handling of moved files and folders. */
const regressionSeeds = [799950280, 799950524, 799950622, 799950669];

Deno.test("sync keeps its invariants in the simulator", async () => {
  for (const seed of [...Array.from({ length: 40 }, (_, at) => at + 1), ...regressionSeeds]) {
    const { violations } = await simulateSync(seed);
    assert.deepEqual(violations, [], `deno task sim:sync --seed ${seed} --trace`);
  }
});

Deno.test("a seed of the sync simulator always gives the same run", async () => {
  const traces: string[][] = [[], []];
  for (const trace of traces) await simulateSync(7, (line) => trace.push(line));
  assert.ok(traces.flat().length > 20);
  assert.deepEqual(traces[0], traces[1]);
});

for (const [name, { invariant, seed: first, ...patch }] of Object.entries(syncMutants)) {
  Deno.test(`the sync simulator catches the bug ${name}`, async () => {
    const simulate = await simulatorWith(patch);
    for (let seed = first; seed < first + searchedSeedsMax; seed++) {
      if (!(await simulate(seed)).violations.some((text) => text.startsWith(invariant))) continue;
      if (seed !== first) console.log(`record seed ${seed} for ${name} in mutants.ts`);
      return assert.deepEqual((await simulateSync(seed)).violations, [], `seed ${seed}`);
    }
    assert.fail(`no seed violates the invariant "${invariant}"`);
  });
}
