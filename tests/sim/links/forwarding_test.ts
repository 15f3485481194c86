// Forwarding on modelled links: what it gains, that it costs neither copies nor time, and that the
// scenes notice each broken rule.

import assert from "node:assert/strict";
import { repetitions, sampleOf } from "../../repetitions.ts";
import { assertPatchesFit, loadBroken, type Patch } from "../broken_copy.ts";
import { runScene } from "./scenes.ts";
import { judge, scenes } from "./verdicts.ts";

const plan = "shared/blocks/forward_plan.ts";
const stragglers = "server/engine/blocks/stragglers.ts";
const seeds = repetitions({ gate: 3, exhaustive: 40 });

/** A broken rule, the scene that shows it, and the failure that it causes there. */
interface Mutant extends Patch {
  readonly name: string;
  readonly scene: string;
  readonly failure: RegExp;
}

const mutants: readonly Mutant[] = [
  {
    name: "a failed order counts as a copy",
    file: plan,
    from: "if (!isStored || !this.#copies.has(id)",
    to: "if (!this.#copies.has(id)",
    scene: "lies",
    failure: /confirmed in error/,
  },
  {
    name: "an order does not wait for its source's confirmation",
    file: plan,
    from: "if (isStored) this.#order(",
    to: "this.#order(",
    scene: "equal",
    failure: /source without the block/,
  },
  {
    name: "a relayed owner is a source",
    file: plan,
    from: " || source.isRelayed",
    to: "",
    scene: "relayed owner",
    failure: /relayed source/,
  },
  {
    name: "an order is never late",
    file: plan,
    from: "for (const order of late) {",
    to: "for (const order of []) {",
    scene: "office",
    failure: /times as fast/,
  },
  {
    name: "the grace period runs while a copy is held",
    file: stragglers,
    from: "if (wait.request.isInTime?.()) wait.excusedAt = now;",
    to: "",
    scene: "cut off, home",
    failure: /fewer copies/,
  },
  {
    name: "full queues make an owner look distant",
    file: stragglers,
    from: "if (!this.#sawForwarding) return",
    to: "return",
    scene: "bloated",
    failure: /fewer copies|times as fast/,
  },
  {
    name: "new blocks do not wait for an owner that is behind",
    file: plan,
    from: "for (const copy of throttled) pass.held.add(copy);",
    to: "",
    scene: "cut off, home",
    failure: /fewer copies/,
  },
  {
    name: "an owner that cannot pass a block on gets it first",
    file: plan,
    from: "return hasOtherWork && this.#isDeadEnd(copy, pass);",
    to: "return false;",
    scene: "old owner",
    failure: /times as fast|on the uplink/,
  },
  {
    name: "forwarding continues at a loss",
    file: "shared/blocks/forward_gain.ts",
    from: "now >= this.#restsUntil && this.uplinkRate > 0",
    to: "this.uplinkRate > 0",
    scene: "slower owner",
    failure: /times as fast/,
  },
];

for (const name of Object.keys(scenes)) {
  Deno.test(`forwarding keeps the copies and the speed of the scene: ${name}`, () =>
    judge(name, { seeds }));
}

Deno.test("a fast uplink and writes of one block get no orders", async () => {
  for (const name of ["gigabit", "one block"]) {
    const { orders } = await runScene(
      { ...scenes[name], isCold: true },
      { seed: 1, forwards: true },
    );
    assert.equal(orders, 0, name);
  }
});

Deno.test("every mutant of forwarding fits the sources", () => {
  for (const mutant of mutants) assertPatchesFit([mutant], ".");
});

for (const mutant of sampleOf(mutants, 3)) {
  Deno.test(`the modelled links kill the mutant: ${mutant.name}`, async () => {
    const modules = await loadBroken({
      name: "forwarding",
      folders: ["server/engine/blocks", "shared/blocks"],
      patched: ".",
      patches: [mutant],
      files: ["server/engine/blocks/forwarder.ts", "server/engine/blocks/send_copies.ts"],
    });
    const parts = Object.assign({}, ...modules);
    await assert.rejects(judge(mutant.scene, { seeds: 8, parts }), mutant.failure);
  });
}
