// Chooses the seeds of stories. It rehearses seeds against the model alone, and takes those that
// reach the most of what is still missing. So nobody has to choose seeds after a change, and each
// run has the same.

import { gateSeedMax } from "./dice.ts";
import { focusOf, subjects } from "./focus.ts";
import { allSteps, features, rehearse } from "./plot.ts";
import type { Step } from "./step.ts";

const needsThree = /^(stop a node|start the node|set a storage policy|set the voters)$|of three$/;

/** The seeds that have been rehearsed and not yet told. */
export class Seeds {
  readonly #nodes: number;
  readonly #declared = new Map<string, Step>(allSteps.map((step) => [step.name, step]));
  readonly #untold = new Map<number, Set<string>>();
  readonly #isForSteps: boolean;
  #last = 0;

  /**
   * `firstSeeds` stories of all steps are rehearsed before the first choice. With `isForSteps`,
   * only steps count as missing, and situations do not.
   */
  constructor(
    nodes: number,
    { firstSeeds, isForSteps = false }: { readonly firstSeeds: number; isForSteps?: boolean },
  ) {
    this.#nodes = nodes;
    this.#isForSteps = isForSteps;
    // A story of all steps reaches far more than a focused one, so rehearse more of those.
    for (let seed = 1; seed <= firstSeeds * (subjects.length + 1); seed++) {
      if (seed <= firstSeeds / 2 || focusOf(seed) === undefined) this.#rehearse(seed);
      this.#last = seed;
    }
  }

  /** The steps and situations that are not among `reached`. */
  missing(reached: ReadonlySet<string>): string[] {
    return [...this.#declared.keys()]
      .filter((name) => !reached.has(name) && needsThree.test(name) === (this.#nodes === 3));
  }

  /** The seed that reaches the most of what is missing; undefined if none reaches anything. */
  takeBest(reached: ReadonlySet<string>): number | undefined {
    while (this.#last < gateSeedMax) {
      const missing = this.missing(reached);
      if (missing.length === 0) return;
      const gains = [...this.#untold].map(([seed, names]) => ({
        seed,
        gain: missing.filter((one) => names.has(one)).length,
      }));
      const [best] = gains.sort((one, other) => other.gain - one.gain);
      if (best !== undefined && best.gain > 0) {
        this.#untold.delete(best.seed);
        return best.seed;
      }
      const seed = ++this.#last;
      const steps = missing.flatMap((name) => this.#declared.get(name) ?? []);
      if (steps.some((step) => features(seed, step))) this.#rehearse(seed);
    }
  }

  #rehearse(seed: number): void {
    const { reached, declared } = rehearse(seed, this.#nodes);
    this.#untold.set(seed, reached);
    if (this.#isForSteps) return;
    for (const [name, step] of declared) this.#declared.set(name, step);
  }
}
