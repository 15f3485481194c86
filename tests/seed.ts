// The seed of randomized tests. It is fixed, so that the gate always runs the same cases.
// soak/fresh_seeds_test.ts runs those tests with other seeds.

/** The value of SKYRING_SEED, or else 1. */
export function testSeed(): number {
  return Number(Deno.env.get("SKYRING_SEED") || 1);
}
