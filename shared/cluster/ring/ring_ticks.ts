// The ticks of the ring's picture: 512 groups of slots. Slots are sorted by their first owner, in
// ring order. Every node finds the same ticks from the roster, so each can count some of them.

import { slotCount } from "../../base/limits.ts";

/** Ticks on the circle; each one stands for about 32 slots of one first owner. */
export const ringTicks = 512;

/** How slots are grouped. */
export interface TickPlaces {
  /** The tick of each slot. */
  readonly tickOf: Uint16Array;
  /** The number of ticks of each first owner, in the order given. */
  readonly counts: readonly number[];
}

/**
 * Groups all slots into ticks.
 * @param owners members in ring order @param firstOwnerOf the first owner of a slot @throws never
 */
export function placeTicks(
  owners: readonly string[],
  firstOwnerOf: (slot: number) => string | undefined,
): TickPlaces {
  const indexOf = new Map(owners.map((id, index) => [id, index]));
  // map() takes a fraction of the time of from(), and a pool that repairs counts every second.
  const first = new Int32Array(slotCount)
    .map((_, slot) => indexOf.get(firstOwnerOf(slot) ?? "") ?? -1);
  const slots = owners.map(() => 0);
  for (const index of first) if (index >= 0) slots[index] = (slots[index] ?? 0) + 1;
  const counts = allot(slots, ringTicks);
  const starts = counts.map((_, index) =>
    counts.slice(0, index).reduce((sum, count) => sum + count, 0)
  );
  const seen = owners.map(() => 0);
  const tickOf = new Uint16Array(slotCount).map((_, slot) => {
    const index = first[slot] ?? -1;
    if (index < 0) return 0;
    const nth = seen[index] ?? 0;
    seen[index] = nth + 1;
    const tick = (starts[index] ?? 0) +
      Math.floor(nth * (counts[index] ?? 1) / Math.max(1, slots[index] ?? 1));
    return Math.min(ringTicks - 1, tick);
  });
  return { tickOf, counts };
}

/**
 * Divides `total` ticks by largest remainder, with at least one for each share.
 * @param shares 0 or more, with a positive sum; at most `total` of them
 * @returns whole numbers with sum `total`. @throws never
 */
export function allot(shares: readonly number[], total: number): number[] {
  const sum = shares.reduce((left, right) => left + right, 0) || 1;
  const exact = shares.map((share) => (share / sum) * total);
  const counts = exact.map((value) => Math.max(1, Math.floor(value)));
  const order = exact.map((value, index) => ({ index, rest: value - Math.floor(value) }))
    .sort((left, right) => right.rest - left.rest);
  let left = total - counts.reduce((before, count) => before + count, 0);
  for (let turn = 0; left > 0 && order.length > 0; turn++, left--) {
    const { index = 0 } = order[turn % order.length] ?? {};
    counts[index] = (counts[index] ?? 0) + 1;
  }
  while (left < 0) {
    const largest = counts.indexOf(Math.max(...counts));
    if ((counts[largest] ?? 0) <= 1) break; // more shares than ticks, so each keeps one
    counts[largest] = (counts[largest] ?? 0) - 1;
    left++;
  }
  return counts;
}
