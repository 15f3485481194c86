// Counts, for each slot, the blocks that did not fit a list in memory (references.ts), and tells
// which slot to read again when the list has room.

import type { Slot } from "../../../../../shared/base/ids.ts";

/** The blocks beyond one list. No method throws. */
export class Unlisted {
  /** In the order in which the slots are read again. */
  readonly #counts = new Map<Slot, number>();
  #total = 0;
  #isFilling = false;

  get total(): number {
    return this.#total;
  }

  at(slot: Slot): number {
    return this.#counts.get(slot) ?? 0;
  }

  slots(): Slot[] {
    return [...this.#counts.keys()];
  }

  add(slot: Slot): void {
    this.#counts.set(slot, this.at(slot) + 1);
    this.#total++;
  }

  /** Takes away the blocks that a slot had before a survey. With others left, it waits last. */
  take(slot: Slot, blocks: number): void {
    if (blocks === 0) return;
    const left = this.at(slot) - blocks;
    this.#counts.delete(slot);
    if (left > 0) this.#counts.set(slot, left);
    this.#total -= blocks;
  }

  clear(): void {
    this.#counts.clear();
    this.#total = 0;
  }

  /** The slot to read now. A list is filled when it is half empty, and then until it is full. */
  next({ size, max }: { readonly size: number; readonly max: number }): Slot | undefined {
    this.#isFilling = this.#total > 0 && (size <= max / 2 || this.#isFilling && size < max);
    return this.#isFilling ? this.#counts.keys().next().value : undefined;
  }
}
