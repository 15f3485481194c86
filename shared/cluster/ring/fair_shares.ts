// How many copies of a slot each member should get on average: by capacity alone, or with zones
// first. Owners follow from these numbers, so a change here needs a new placement rule.

/** A member's zone, and its capacity in any unit. */
export interface Sized {
  readonly zone: string;
  readonly capacity: number;
}

/** Each zone gets `each` copies, or one per member if fewer, and `extra` zones get one more. */
export interface EvenSpread {
  readonly each: number;
  readonly extra: number;
}

/** Enough for a double's precision, even if capacities differ by a factor of 2^40. */
const bisections = 96;

/**
 * Fair number of copies of a slot on each member, when each slot gets `copies`. It follows the
 * capacity, but is at most 1. The other members take what the largest cannot.
 * @returns numbers that sum to `copies`
 */
export function fairCopies(capacities: readonly number[], copies: number): Float64Array {
  const fair = new Float64Array(capacities.length);
  const byCapacity = capacities.map((_, index) => index)
    .sort((a, b) => (capacities[b] as number) - (capacities[a] as number) || a - b);
  let left = Math.min(copies, capacities.length);
  let weight = capacities.reduce((sum, capacity) => sum + capacity, 0);
  let members = capacities.length;
  for (const index of byCapacity) {
    const capacity = capacities[index] as number;
    const even = weight > 0 ? (left * capacity) / weight : left / members;
    fair[index] = Math.min(1, even);
    left -= fair[index] as number;
    weight -= capacity;
    members -= 1;
  }
  return fair;
}

/** Like fairCopies(), but each zone's sum stays within the bounds of an even spread. */
export function fairCopiesByZone(members: readonly Sized[], copies: number): Float64Array {
  const wanted = Math.min(copies, members.length);
  const { each } = evenSpreadOf(members, wanted);
  const capacities = members.map(({ capacity }) => capacity || 1);
  const zones = [...Map.groupBy(members.keys(), (index) => members[index]?.zone).values()];
  const copiesIn = (zone: readonly number[], perByte: number): number => {
    const sum = zone.reduce((all, at) => all + Math.min(1, perByte * (capacities[at] ?? 0)), 0);
    return Math.min(zone.length, each + 1, Math.max(each, sum));
  };
  // Finds the copies per byte of capacity at which the zones together take all copies.
  let [low, high] = [0, 1 / Math.min(...capacities)];
  for (let step = 0; step < bisections; step++) {
    const middle = (low + high) / 2;
    if (zones.reduce((sum, zone) => sum + copiesIn(zone, middle), 0) < wanted) low = middle;
    else high = middle;
  }
  const fair = new Float64Array(members.length);
  for (const zone of zones) {
    const shares = fairCopies(zone.map((index) => capacities[index] ?? 0), copiesIn(zone, high));
    zone.forEach((index, at) => fair[index] = shares[at] as number);
  }
  return fair;
}

/** Spreads `count` copies or votes over the zones, at most one per member. @throws never */
export function evenSpreadOf(members: readonly Pick<Sized, "zone">[], count: number): EvenSpread {
  const sizes = [...Map.groupBy(members, ({ zone }) => zone).values()].map(({ length }) => length);
  const filled = (each: number) => sizes.reduce((sum, size) => sum + Math.min(size, each), 0);
  let each = 0;
  while (each < count && filled(each + 1) < count) each += 1;
  return { each, extra: count - filled(each) };
}

/** The most copies of a slot that one zone has in an even spread of `copies`. @throws never */
export function evenZoneCopies(members: readonly Pick<Sized, "zone">[], copies: number): number {
  return evenSpreadOf(members, Math.min(copies, members.length)).each + 1;
}
