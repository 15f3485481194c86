// What the bench found: rows for people, the same rows as JSON.

/** One figure. `note` says what it is compared with, or how many it is made of. */
export interface Row {
  readonly name: string;
  readonly value: number;
  readonly unit: string;
  readonly note?: string;
}

/** What one of several stores reached. */
export interface Figure {
  readonly of: string;
  readonly value: number;
}

/** Collects rows and prints each as it comes. */
export class Report {
  readonly #rows: Row[] = [];
  /** Each comparison's first figure, divided by each of its others. */
  readonly #ratios: Row[] = [];

  add(name: string, value: number, unit: string, note?: string): void {
    const row = { name, value, unit, ...(note === undefined ? {} : { note }) };
    this.#rows.push(row);
    const figure = `${rounded(value)} ${unit}`;
    console.log(`${name.padEnd(46)} ${figure.padStart(16)}  ${note ?? ""}`.trimEnd());
  }

  /** One line with a figure of each store; the later ones also as a ratio to the first. */
  compare(name: string, unit: string, figures: readonly Figure[]): void {
    const first = figures[0]?.value ?? NaN;
    const cells = figures.map(({ of, value }, at) => {
      const ratio = at === 0 || first <= 0 ? "" : ` (x ${rounded(value / first)})`;
      this.#rows.push({ name: `${name}: ${of}`, value, unit });
      if (at > 0 && value > 0) {
        const quotient = `${name}, ${unit}: ${figures[0]?.of} / ${of}`;
        this.#ratios.push({ name: quotient, value: first / value, unit: "x" });
      }
      return `${of} ${rounded(value)}${ratio}`.padEnd(24);
    });
    console.log(`${`${name}, ${unit}`.padEnd(46)} ${cells.join(" ")}`.trimEnd());
  }

  /** Adds the median and the range of each figure and ratio that was measured more than once. */
  summarize(): void {
    const all = [...this.#rows, ...this.#ratios];
    for (const rows of Map.groupBy(all, ({ name, unit }) => `${name} ${unit}`).values()) {
      if (rows.length === 1) continue;
      const [{ name, unit }] = rows;
      const values = rows.map(({ value }) => value);
      this.add(`${name}: median`, quantile(values, 0.5), unit, rangeOf(values));
    }
  }

  heading(text: string): void {
    console.log(`\n${text}`);
  }

  get rows(): readonly Row[] {
    return this.#rows;
  }
}

/** For example, "1.20 to 1.90 in 5 runs". */
export function rangeOf(values: readonly number[]): string {
  const range = `${rounded(Math.min(...values))} to ${rounded(Math.max(...values))}`;
  return `${range} in ${values.length} runs`;
}

function rounded(value: number): string {
  return value.toFixed(Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2);
}

/** The value below which `share` of the sorted values lie. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((left, right) => left - right);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? NaN;
}
