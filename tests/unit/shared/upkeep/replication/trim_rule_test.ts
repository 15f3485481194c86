// The rule of surplus copies: by cases, and in a simulator of nodes whose epochs differ, that
// crash, pause, lose messages and bring copies back by repair, against what may never happen.

import assert from "node:assert/strict";
import { asSlot } from "../../../../../shared/base/ids.ts";
import { trimApartMs, trimFreshMs, trimHoldMs } from "../../../../../shared/base/limits.ts";
import { SlotHolds, TrimCase, vouch } from "../../../../../shared/upkeep/replication/trim_rule.ts";
import { simulateTrim } from "./trim_simulator.ts";
import { repetitions } from "../../../../repetitions.ts";

Deno.test("an owner vouches only for a verified copy that it has and must keep", () => {
  const facts = { kind: "leaf", held: true, replicas: 3, owned: true } as const;
  const sound = { ...facts, verified: true, sameEpoch: true };
  assert.equal(vouch(sound), true);
  for (const fact of ["held", "owned", "verified", "sameEpoch"]) {
    assert.equal(vouch({ ...sound, [fact]: false }), false, fact);
  }
  assert.equal(vouch({ ...sound, uncounted: true }), false, "a shard at a foreign point");
  assert.equal(vouch({ ...sound, replicas: 0 }), false, "the collector may delete it");
});

Deno.test("TrimCase drops after two words of every owner, apart, the last fresh", () => {
  const trim = new TrimCase("e1", ["a", "b"]);
  const at = (now: number) => trim.verdict({ epoch: "e1", now });
  assert.equal(at(0), "ask");
  trim.answered("a", { mine: true, askedAt: 0 });
  assert.equal(at(0), "ask");
  trim.answered("b", { mine: true, askedAt: 0 });
  assert.equal(at(1), "wait");
  assert.equal(at(trimApartMs), "ask");
  trim.answered("a", { mine: true, askedAt: trimApartMs });
  assert.equal(at(trimApartMs), "ask");
  trim.answered("b", { mine: true, askedAt: trimApartMs });
  assert.equal(at(trimApartMs), "drop");
  assert.equal(at(trimApartMs + trimFreshMs), "drop");
  assert.equal(at(trimApartMs + trimFreshMs + 1), "void");
  assert.equal(trim.verdict({ epoch: "e2", now: trimApartMs }), "void");
});

Deno.test("TrimCase ends when one owner refuses, and without owners", () => {
  const trim = new TrimCase("e1", ["a", "b"]);
  trim.answered("stranger", { mine: false, askedAt: 0 });
  assert.equal(trim.verdict({ epoch: "e1", now: 0 }), "ask");
  trim.answered("a", { mine: false, askedAt: 0 });
  trim.answered("a", { mine: true, askedAt: 1 });
  assert.equal(trim.verdict({ epoch: "e1", now: 1 }), "void");
  assert.equal(new TrimCase("e1", []).verdict({ epoch: "e1", now: 0 }), "void");
});

Deno.test("SlotHolds keeps a slot for the time of a promise, and all slots after a start", () => {
  const holds = new SlotHolds(1_000);
  const slot = asSlot(5);
  assert.equal(holds.isHeld(slot, 1_000 + trimHoldMs - 1), true);
  assert.equal(holds.isHeld(slot, 1_000 + trimHoldMs), false);
  holds.hold(slot, 100_000);
  assert.equal(holds.isHeld(slot, 100_000 + trimHoldMs - 1), true);
  assert.equal(holds.isHeld(asSlot(6), 100_000), false);
  assert.equal(holds.isHeld(slot, 100_000 + trimHoldMs), false);
});

Deno.test("Trim and repair never take a block below the copies it had, in random runs", () => {
  const seeds = repetitions({ gate: 40, exhaustive: 150 });
  let drops = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const outcome = simulateTrim({ seed, steps: 20_000 });
    assert.equal(outcome.broken, undefined, `seed ${seed}`);
    drops += outcome.drops;
  }
  assert.ok(drops > seeds, `only ${drops} copies were dropped: nothing was tried`);
});

Deno.test("Trim's simulator finds out when words of another epoch are taken", () => {
  for (let seed = 1; seed <= 100; seed++) {
    if (simulateTrim({ seed, steps: 20_000, mutant: "any epoch" }).broken !== undefined) return;
  }
  assert.fail("no seed breaks it: the simulator is blind");
});

// One story, told with each part of the rule left out. A holds a surplus copy; O owns the block
// under e1, B under e2. A asks O twice, then O adopts e2, where its own copy is surplus, and asks
// B twice. A still lives in e1. If both drop, e1's only owner had none when A dropped.
const firstAsked = 100_000;
const secondAsked = firstAsked + trimApartMs;
const slotOfStory = asSlot(9);

function caseOf(epoch: string, owner: string, asked: readonly number[]): TrimCase<string> {
  const trim = new TrimCase(epoch, [owner]);
  for (const askedAt of asked) trim.answered(owner, { mine: true, askedAt });
  return trim;
}

Deno.test("Trim needs the holds: both cases alone would let their copies go", () => {
  const [ofA, now] = [caseOf("e1", "O", [firstAsked, secondAsked]), secondAsked + 5_000];
  const ofO = caseOf("e2", "B", [secondAsked + 1_000, now]);
  assert.equal(ofA.verdict({ epoch: "e1", now }), "drop");
  assert.equal(ofO.verdict({ epoch: "e2", now }), "drop");
  const holds = new SlotHolds(0);
  holds.hold(slotOfStory, secondAsked);
  assert.equal(holds.isHeld(slotOfStory, now), true, "O keeps its copy");
});

Deno.test("Trim needs the rest after a start: a crash forgets the holds", () => {
  const now = secondAsked + 5_000;
  const restarted = new SlotHolds(secondAsked + 500);
  assert.equal(restarted.isHeld(slotOfStory, now), true);
  const forgetful = new SlotHolds(secondAsked + 500 - trimHoldMs);
  assert.equal(forgetful.isHeld(slotOfStory, now), false, "without it O would drop while A may");
});

Deno.test("Trim needs fresh words: when O's hold is over, A's case is void long since", () => {
  const ofA = caseOf("e1", "O", [firstAsked, secondAsked]);
  const holds = new SlotHolds(0);
  holds.hold(slotOfStory, secondAsked);
  for (let now = secondAsked; now < secondAsked + 2 * trimHoldMs; now += 500) {
    const mayDropA = ofA.verdict({ epoch: "e1", now }) === "drop";
    const mayDropO = !holds.isHeld(slotOfStory, now);
    assert.equal(mayDropA && mayDropO, false, `both at ${now}`);
  }
});
