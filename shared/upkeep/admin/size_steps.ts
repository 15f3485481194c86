// The capacities that a node's page offers: round sizes from the least that holds its blocks to the
// most that its disk has room for.

const [stepMin, stepMax] = [2e6, 1e15];
const roundDigits = [1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8];

/**
 * Round sizes in bytes that fit, ascending, and the present one. `fits` must hold for every size
 * above one for which it holds; it is asked a few times only.
 */
export function sizeSteps({ present, most, fits }: {
  readonly present: number;
  readonly most: number;
  readonly fits: (bytes: number) => boolean;
}): number[] {
  // Free space changes all the time, so the top keeps a little distance.
  const unit = 10 ** Math.floor(Math.log10(Math.max(100, most)) - 1);
  const top = Math.floor(most / unit) * unit;
  const round: number[] = [];
  for (let power = 1e6; power <= stepMax; power *= 10) {
    round.push(...roundDigits.map((digits) => Math.round(digits * power)));
  }
  const steps = [...round.filter((bytes) => bytes < top), top].filter((bytes) => bytes >= stepMin);
  let [low, high] = [0, steps.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (fits(steps[middle] ?? 0)) high = middle;
    else low = middle + 1;
  }
  // A step that reads like the present size would be a second place for it.
  const others = steps.slice(low).filter((bytes) => Math.abs(bytes - present) > present / 100);
  return [...others, present].sort((one, other) => one - other);
}
