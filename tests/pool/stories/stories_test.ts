// The stories of the gate. They must do every step, and reach every situation that a step declares.
// The test rehearses seeds against the model alone, and tells the pool those that reach the most of
// what is still missing. So nobody has to choose seeds after a change, and each run has the same.
//
// One node is enough for most faults in a sequence of steps, and is much quicker than three.

import assert from "node:assert/strict";
import { gateSeedMax } from "./dice.ts";
import { focusOf, subjects } from "./focus.ts";
import { stepsForRareChecks } from "./judged.ts";
import { allSteps, features, plotOf, rehearse } from "./plot.ts";
import type { Step } from "./step.ts";
import { Storyteller } from "./story.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";

const needsThree = /^(stop a node|start the node|set a storage policy|set the voters)$|of three$/;
const pools = [{ nodes: 1, firstSeeds: 80 }, { nodes: 3, firstSeeds: 30 }];
const storiesMax = 48;
const extraStoriesMax = 24;

for (const { nodes, firstSeeds } of pools) {
  simulatedTest(
    `the stories hold in a pool of ${nodes}, and reach every step and situation`,
    async (_, world) => {
      const seeds = new Seeds(nodes, firstSeeds);
      await using teller = await Storyteller.open(nodes);
      let first: { seed: number; trace: number } | undefined;
      for (let told = 0; told < storiesMax; told++) {
        const seed = seeds.takeBest(teller.reached);
        if (seed === undefined) break;
        const failure = await teller.tell(seed, { shrinkMs: 120_000 });
        if (failure !== undefined) assert.fail(failure);
        first ??= { seed, trace: world.trace };
      }
      assert.deepEqual(seeds.missing(teller.reached), [], "no story has reached these");
      if (nodes === 1) await exerciseEveryCheck(teller);
      assert.ok(first);
      await teller.tell(first.seed, { shrinkMs: 0 });
      assert.equal(world.trace, first.trace, `story ${first.seed} depends on more than its seed`);
    },
  );
}

/** A rehearsal cannot tell what the checks will judge, so this adds stories for any idle one. */
async function exerciseEveryCheck(teller: Storyteller): Promise<void> {
  const { judgments } = teller;
  for (let seed = 1; seed <= extraStoriesMax && judgments.idle.length > 0; seed++) {
    const steps = stepsForRareChecks[judgments.idle[0]];
    const failure = await teller.tell(seed, { shrinkMs: 120_000, plot: steps && plotOf(steps) });
    if (failure !== undefined) assert.fail(failure);
  }
  assert.deepEqual(judgments.idle, [], `some checks have judged nothing:\n${judgments}`);
}

/** The seeds that have been rehearsed and not yet told. */
class Seeds {
  readonly #nodes: number;
  readonly #required = new Map<string, Step>(allSteps.map((step) => [step.name, step]));
  readonly #untold = new Map<number, Set<string>>();
  #last = 0;

  constructor(nodes: number, firstSeeds: number) {
    this.#nodes = nodes;
    // A story of all steps reaches far more than a focused one, so rehearse more of those.
    for (let seed = 1; seed <= firstSeeds * (subjects.length + 1); seed++) {
      if (seed <= firstSeeds / 2 || focusOf(seed) === undefined) this.#rehearse(seed);
      this.#last = seed;
    }
  }

  missing(reached: ReadonlySet<string>): string[] {
    return [...this.#required.keys()]
      .filter((name) => !reached.has(name) && needsThree.test(name) === (this.#nodes === 3));
  }

  /** The seed that reaches the most of what is missing; undefined if none reaches anything. */
  takeBest(reached: ReadonlySet<string>): number | undefined {
    while (this.#last < gateSeedMax) {
      const missing = this.missing(reached);
      if (missing.length === 0) return;
      const gains = [...this.#untold]
        .map(([seed, names]) => ({ seed, gain: missing.filter((one) => names.has(one)).length }));
      const [best] = gains.sort((one, other) => other.gain - one.gain);
      if (best !== undefined && best.gain > 0) {
        this.#untold.delete(best.seed);
        return best.seed;
      }
      const seed = ++this.#last;
      const steps = missing.flatMap((name) => this.#required.get(name) ?? []);
      if (steps.some((step) => features(seed, step))) this.#rehearse(seed);
    }
  }

  #rehearse(seed: number): void {
    const { reached, declared } = rehearse(seed, this.#nodes);
    this.#untold.set(seed, reached);
    for (const [name, step] of declared) this.#required.set(name, step);
  }
}
