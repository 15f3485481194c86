// The Chord ring keeps its invariant in random runs, wrong variants break it, and it heals.

import assert from "node:assert/strict";
import { chordVariants, chordWith } from "./chord_mutants.ts";
import { runChord } from "./chord_run.ts";
import { repetitions } from "../repetitions.ts";

const runs = Array.from({ length: 1_000 }, (_, index) => index + 1);
const runsOfCorrectRing = runs.slice(0, repetitions({ gate: 200, exhaustive: 1_000 }));

Deno.test("the invariant of Chord holds after each event of random runs", () => {
  for (const seed of runsOfCorrectRing) {
    const { violation, rounds } = runChord({ seed, events: 300 });
    assert.equal(violation, undefined, `seed ${seed}`);
    assert.ok(rounds <= 30, `seed ${seed}: right after ${rounds} rounds`);
  }
});

for (const variant of chordVariants) {
  Deno.test(`random runs catch a wrong Chord: ${variant}`, async () => {
    const broken = await chordWith(variant);
    const isCaught = (seed: number) => {
      const { violation, rounds } = broken.runChord({ seed, events: 600, isHard: true });
      return violation !== undefined || rounds === Infinity;
    };
    assert.ok(runs.some(isCaught));
  });
}

for (const help of ["memory", "members"] as const) {
  Deno.test(`a Chord ring heals after 20 % false suspicions, with help of its ${help}`, () => {
    for (const seed of runsOfCorrectRing.slice(0, runsOfCorrectRing.length / 2)) {
      const { rounds } = runChord({ seed, events: 300, suspicions: 0.2, help });
      assert.ok(rounds <= 30, `seed ${seed}: right after ${rounds} rounds`);
    }
  });
}
