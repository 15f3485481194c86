// `sync` in the whole-node simulator, and proof that the invariants detect each injected bug.

import assert from "node:assert/strict";
import { bytesOf, textOf } from "./ledger.ts";
import { syncMutants } from "./mutants.ts";
import { simulateSync } from "./run.ts";
import { scenarios } from "./scenarios.ts";

const seed = 1 + Number(Deno.env.get("SKYRING_SIM_SEED") ?? 0);

Deno.test("sync keeps its invariants in random runs, and one seed gives one trace", async () => {
  const traces = new Set<number>();
  for (const offset of [0, 1, 2, 0]) {
    const { violation, trace } = await simulateSync(seed + offset);
    assert.ifError(violation);
    traces.add(trace);
  }
  assert.equal(traces.size, 3);
});

Deno.test("a simulated user's copy of a torn file has the same bytes", () => {
  const torn = new Uint8Array(bytesOf("secret 1 large").subarray(0, 512));
  assert.deepEqual(bytesOf(textOf(torn)), torn);
});

for (const scenario of Object.keys(scenarios)) {
  Deno.test(`sync keeps its invariants in the scenario ${scenario}`, async () => {
    assert.ifError((await simulateSync(seed, { scenario })).violation);
  });
}

for (const [mutant, { invariant, scenario }] of Object.entries(syncMutants)) {
  Deno.test(`the sync simulator catches the bug ${mutant}`, async () => {
    const { violation = "no violation" } = await simulateSync(seed, { scenario, mutant });
    assert.ok(violation.startsWith(invariant), violation);
  });
}
