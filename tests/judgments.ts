// Counts how often each check of a randomized test had something to judge. A check that is always
// skipped, or that only sees empty lists, would otherwise pass forever.

export class Judgments<Check extends string = string> {
  readonly #counts: Map<Check, number>;

  constructor(checks: readonly Check[]) {
    this.#counts = new Map(checks.map((check) => [check, 0]));
  }

  /** Call this where a wrong result would fail the check, after any early return. */
  count(check: Check, times = 1): void {
    const count = this.#counts.get(check);
    if (count === undefined) throw new Error(`Cannot count "${check}": no such check is declared`);
    this.#counts.set(check, count + times);
  }

  add(other: Judgments<Check>): void {
    for (const [check, count] of other.#counts) this.count(check, count);
  }

  /** The checks that have judged nothing. */
  get idle(): Check[] {
    return [...this.#counts.keys()].filter((check) => this.#counts.get(check) === 0);
  }

  toString(): string {
    return [...this.#counts].map(([check, count]) => `${`${count}`.padStart(8)}  ${check}`)
      .join("\n");
  }
}
