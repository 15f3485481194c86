// The choices of one step. A step chooses among what exists when its turn comes, so that it meets
// the steps before it. Each candidate draws its own lot, and the best lot wins. So the choice stays
// the same when shrinking takes other candidates away.
// Source: weighted rendezvous hashing; Schindelhauer and Schomaker, SPAA 2005

/** The gate's last seed. A case that needs more seeds is too rare for random runs to cover. */
export const gateSeedMax = 18_000;

/** Choices that follow from a story's seed and a step's number alone. */
export class Dice {
  /** The top-level folder that a focused story keeps to. */
  readonly focus: string | undefined;
  readonly #seed: number;
  readonly #roll: string;

  constructor(seed: number, roll: string, focus?: string) {
    this.focus = focus;
    this.#seed = seed;
    this.#roll = roll;
  }

  /** Independent choices for a step inside this one. */
  fork(name: string): Dice {
    return new Dice(this.#seed, `${this.#roll} ${name}`, this.focus);
  }

  /** True in `share` of all steps. */
  chance(question: string, share: number): boolean {
    return lot(`${this.#roll} ${question}`) < share;
  }

  /** True in `share` of all stories, and the same for each step of a story. */
  favours(thing: string, share: number): boolean {
    return lot(`story ${this.#seed} ${thing}`) < share;
  }

  /** As favours(), but false for the gate's seeds, so that a new bias leaves its stories intact. */
  explores(bias: string, share: number): boolean {
    return this.#seed > gateSeedMax && this.favours(bias, share);
  }

  /** One of the items; undefined if none has a weight. Of those with one key, the last wins. */
  pick<T>(
    question: string,
    items: Iterable<T>,
    { key = String, weight = () => 1 }: {
      readonly key?: (item: T) => string;
      readonly weight?: (item: T) => number;
    } = {},
  ): T | undefined {
    let best: { item: T; score: number } | undefined;
    const prefix = hashOf(`${this.#roll} ${question} `);
    for (const item of items) {
      const score = weight(item) / -Math.log(lot(String(key(item)), prefix));
      if (score > 0 && score >= (best?.score ?? 0)) best = { item, score };
    }
    return best?.item;
  }

  /** One of a list that is never empty. */
  oneOf<const T>(question: string, items: readonly [T, ...T[]]): T {
    const index = this.pick(question, items.keys()) ?? 0;
    return items[index] as T;
  }
}

/** Hashes `text`, or continues the hash of a prefix. Source: FNV-1a */
function hashOf(text: string, prefix = 0x811c9dc5): number {
  let hash = prefix;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash;
}

/** A number between 0 and 1. Source: the finalizer of MurmurHash3 */
function lot(text: string, prefix?: number): number {
  let hash = hashOf(text, prefix);
  hash = Math.imul(hash ^ hash >>> 16, 0x85ebca6b);
  hash = Math.imul(hash ^ hash >>> 13, 0xc2b2ae35);
  return (((hash ^ hash >>> 16) >>> 0) + 0.5) / 2 ** 32;
}
