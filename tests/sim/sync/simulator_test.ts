// `sync` in the whole-node simulator, and proof that the invariants detect each injected bug.

import assert from "node:assert/strict";
import { Judgments } from "../../judgments.ts";
import { historyLeaks, showWholePast } from "./history_leaks.ts";
import { allFaults, bytesOf, invariants, textOf } from "./ledger.ts";
import { assertSyncMutantsFit, syncMutants } from "./mutants.ts";
import { simulateSync } from "./run.ts";
import { scenarios } from "./scenarios.ts";
import { repetitions, sampleOf } from "../../repetitions.ts";

const seed = 1 + Number(Deno.env.get("SKYRING_SIM_SEED") ?? 0);
/** The event that shows that each episode has done its work. */
const episodeEvents = {
  "late-pattern": "late pattern",
  "purge": "lost response",
  "suspension": "long suspension",
  "absence": "long absence",
  "replaced-folder": "replaced folder",
  "lost-blocks": "lost blocks",
  "replaced-share": "replaced share",
};
const nodeEvents = ["outage", "long suspension"];
/** What random runs must reach. Only `sync --all` selects a part of a share. */
const randomEvents = [
  ...allFaults,
  "full quota",
  "link check",
  "part of share",
  ...nodeEvents,
  ...Object.values(episodeEvents),
  "nested ignore file",
  "local ignore edit",
];
/** The gate has one run, with every episode. An exhaustive run continues for all events. */
const isExhaustive = repetitions({ gate: false, exhaustive: true });
const ordinarySeeds = [seed, seed + 1, seed + 2];
/** Further runs are harsh, because an ordinary one has only a few kinds of faults. */
const harshSeeds = Array.from({ length: 27 }, (_, at) => seed + 3 + at);

Deno.test("sync keeps its invariants in random runs", async () => {
  const missing = new Set(randomEvents);
  const traces = [];
  // Any change to the product changes what a seed does, so the number of seeds is not fixed.
  for (const runSeed of [...ordinarySeeds, ...harshSeeds]) {
    if (missing.size === 0) break;
    const harsh = harshSeeds.includes(runSeed);
    // Three nodes are much slower, so they get short runs, and only for the events that need them.
    const nodes = harsh && nodeEvents.some((event) => missing.has(event)) ? 3 : 1;
    const episodes = Object.keys(episodeEvents).filter((name) => missing.has(episodeEvents[name]));
    const options = { harsh, nodes, episodes, phases: nodes > 1 ? 1 : undefined };
    const { violation, trace, counts } = await simulateSync(runSeed, options);
    assert.ifError(violation);
    if (!isExhaustive) return;
    traces.push(trace);
    for (const event of Object.keys(counts)) missing.delete(event);
  }
  assert.deepEqual([...missing], [], "no run has reached these");
  assert.equal(new Set(traces).size, traces.length);
});

Deno.test("one seed of the sync simulator gives one trace", async () => {
  const options = repetitions({
    gate: { nodes: 1, phases: 1, episodes: [] },
    exhaustive: { nodes: 1, episodes: Object.keys(episodeEvents) },
  });
  const { violation, trace } = await simulateSync(seed + 1, options);
  assert.ifError(violation);
  assert.equal((await simulateSync(seed + 1, options)).trace, trace);
});

Deno.test("a simulated user's copy of a torn file has the same bytes", () => {
  const torn = new Uint8Array(bytesOf("secret 1 large").subarray(0, 512));
  assert.deepEqual(bytesOf(textOf(torn)), torn);
});

Deno.test("sync keeps its invariants in scenarios that exercise all of them", async (test) => {
  const total = new Judgments(invariants);
  const missing = new Set(["atomic rename", "rename in two requests"]);
  for (const scenario of Object.keys(scenarios)) {
    await test.step(scenario, async () => {
      const { violation, judgments, counts } = await simulateSync(seed, { scenario });
      assert.ifError(violation);
      total.add(judgments);
      for (const event of Object.keys(counts)) missing.delete(event);
    });
  }
  assert.deepEqual([...total.idle, ...missing], []);
});

Deno.test("every invariant of sync has a mutant or a leak that violates it", () => {
  const targeted = Object.values(syncMutants).map(({ invariant }) => invariant);
  assert.deepEqual(new Set([...targeted, "history"]), new Set(invariants));
});

Deno.test("every mutant of sync fits the sources", assertSyncMutantsFit);

for (const scenario of Object.keys(historyLeaks)) {
  Deno.test(`the sync simulator catches the leak ${scenario}`, async () => {
    assert.ifError((await simulateSync(seed, { scenario })).violation);
    using _bug = showWholePast();
    const { violation = "no violation" } = await simulateSync(seed, { scenario });
    assert.match(violation, /^history: secret/);
  });
}

for (const [mutant, { invariant, scenario }] of sampleOf(Object.entries(syncMutants), 4)) {
  Deno.test(`the sync simulator catches the bug ${mutant}`, async () => {
    const { violation = "no violation" } = await simulateSync(seed, { scenario, mutant });
    assert.ok(violation.startsWith(invariant), violation);
  });
}
