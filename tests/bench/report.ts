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
      return `${of} ${rounded(value)}${ratio}`.padEnd(24);
    });
    console.log(`${`${name}, ${unit}`.padEnd(46)} ${cells.join(" ")}`.trimEnd());
  }

  heading(text: string): void {
    console.log(`\n${text}`);
  }

  get rows(): readonly Row[] {
    return this.#rows;
  }
}

function rounded(value: number): string {
  return value.toFixed(Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2);
}

/** The value below which `share` of the sorted values lie. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((left, right) => left - right);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? NaN;
}
