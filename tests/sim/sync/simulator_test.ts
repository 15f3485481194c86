// `sync` in the whole-node simulator, and proof that the invariants detect each injected bug.

import assert from "node:assert/strict";
import { Judgments } from "../../judgments.ts";
import { historyLeaks } from "./history_leaks.ts";
import { allFaults, bytesOf, invariants, textOf } from "./ledger.ts";
import { syncMutants } from "./mutants.ts";
import { simulateSync } from "./run.ts";
import { scenarios } from "./scenarios.ts";

const seed = 1 + Number(Deno.env.get("SKYRING_SIM_SEED") ?? 0);
/** What random runs must reach. Only `sync --all` selects a part of a share. */
const randomEvents = [
  ...allFaults,
  "full quota",
  "link check",
  "part of share",
  "outage",
  "long absence",
  "lost blocks",
  "late pattern",
  "nested ignore file",
  "local ignore edit",
];
/** Further runs are harsh, because an ordinary one has only a few kinds of faults. */
const ordinaryRuns = 3;
const randomRunsMax = 30;
const outcomes = new Map<string, ReturnType<typeof simulateSync>>();

/** Plays a scenario once, however many tests need its outcome. */
function outcomeOf(scenario: string): ReturnType<typeof simulateSync> {
  const outcome = outcomes.get(scenario) ?? simulateSync(seed, { scenario });
  outcomes.set(scenario, outcome);
  return outcome;
}

Deno.test("sync keeps its invariants in random runs, and one seed gives one trace", async () => {
  const missing = new Set(randomEvents);
  const traces: number[] = [];
  // Any change to the product changes what a seed does, so the number of seeds is not fixed.
  while (missing.size > 0 && traces.length < randomRunsMax) {
    const harsh = traces.length >= ordinaryRuns;
    // Three nodes are much slower, so they are used only until one has failed.
    const nodes = harsh && missing.has("outage") ? 3 : 1;
    const { violation, trace, counts } = await simulateSync(seed + traces.length, { harsh, nodes });
    assert.ifError(violation);
    traces.push(trace);
    for (const event of Object.keys(counts)) missing.delete(event);
  }
  assert.deepEqual([...missing], [], "no run has reached these");
  assert.equal(new Set(traces).size, traces.length);
  assert.equal((await simulateSync(seed, { nodes: 1 })).trace, traces[0]);
});

Deno.test("a simulated user's copy of a torn file has the same bytes", () => {
  const torn = new Uint8Array(bytesOf("secret 1 large").subarray(0, 512));
  assert.deepEqual(bytesOf(textOf(torn)), torn);
});

for (const scenario of Object.keys(scenarios)) {
  Deno.test(`sync keeps its invariants in the scenario ${scenario}`, async () => {
    assert.ifError((await outcomeOf(scenario)).violation);
  });
}

Deno.test("the scenarios exercise every invariant, and both kinds of rename", async () => {
  const total = new Judgments(invariants);
  const missing = new Set(["atomic rename", "rename in two requests"]);
  for (const scenario of Object.keys(scenarios)) {
    const { judgments, counts } = await outcomeOf(scenario);
    total.add(judgments);
    for (const event of Object.keys(counts)) missing.delete(event);
  }
  assert.deepEqual([...total.idle, ...missing], []);
});

Deno.test("every invariant of sync has a mutant or a leak that violates it", () => {
  const targeted = Object.values(syncMutants).map(({ invariant }) => invariant);
  assert.deepEqual(new Set([...targeted, "history"]), new Set(invariants));
});

for (const scenario of Object.keys(historyLeaks)) {
  Deno.test(`the sync simulator catches the leak ${scenario}`, async () => {
    assert.match((await outcomeOf(scenario)).violation ?? "no violation", /^history: secret/);
  });
}

for (const [mutant, { invariant, scenario }] of Object.entries(syncMutants)) {
  Deno.test(`the sync simulator catches the bug ${mutant}`, async () => {
    const { violation = "no violation" } = await simulateSync(seed, { scenario, mutant });
    assert.ok(violation.startsWith(invariant), violation);
  });
}
