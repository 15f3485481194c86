// Collects what a plan finds wrong with names. Its size does not grow with the folder, because it
// ends up in an error message or in a job's record.

import { printable } from "../../../../shared/base/visible.ts";
import { whole } from "../../../../shared/base/words.ts";

const listedMax = 10;
const nameLengthMax = 200;

/** The first of some names, each with its reason. */
export class Findings {
  count = 0;
  readonly #listed: string[] = [];

  add(name: string, why: string): void {
    if (++this.count > listedMax) return;
    const shown = name.length > nameLengthMax ? `${name.slice(0, nameLengthMax)}…` : name;
    this.#listed.push(`${printable(shown.toWellFormed())}: ${why}`);
  }

  /** One line for each listed name, and one for the number of the others. */
  lines(): string[] {
    const others = this.count - this.#listed.length;
    return [...this.#listed, ...others > 0 ? [`and ${whole(others)} more`] : []];
  }
}
