// Scenarios that repeat for each crash point, variant, seed or mutant. The gate runs a fixed sample
// of the repetitions. `deno task exhaustive` runs all of them, in each test file that imports this
// module, directly or through a helper.

/** Set by `deno task exhaustive`. Set it to 1 yourself to run all repetitions of one file. */
export const exhaustiveVariable = "SKYRING_EXHAUSTIVE";

/** Chooses between two sizes of a scenario, such as its number of seeds. */
export function repetitions<Size>(sizes: { readonly gate: Size; readonly exhaustive: Size }): Size {
  return Deno.env.get(exhaustiveVariable) === "1" ? sizes.exhaustive : sizes.gate;
}

/**
 * All cases in an exhaustive run. In the gate, `count` of them at even distances, including the
 * first and the last. A sample of one is the middle case.
 */
export function sampleOf<Case>(cases: readonly Case[], count: number): Case[] {
  return repetitions({ gate: spread(cases, count), exhaustive: [...cases] });
}

function spread<Case>(cases: readonly Case[], count: number): Case[] {
  if (!(count >= 1)) {
    throw new RangeError(`Cannot take a sample of ${count} cases: the gate must run at least one`);
  }
  if (count >= cases.length) return [...cases];
  const last = cases.length - 1;
  const indexAt = (place: number): number =>
    Math.round(count === 1 ? last / 2 : place * last / (count - 1));
  const chosen = new Set(Array.from({ length: count }, (_, place) => indexAt(place)));
  return cases.filter((_, index) => chosen.has(index));
}
