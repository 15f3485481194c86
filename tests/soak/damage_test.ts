// The campaigns of flipped bits and of rollbacks (tests/pool/damage/), with fresh seeds.
//
//   SKYRING_SEED=7 SKYRING_SEEDS=1 deno task soak tests/soak/damage_test.ts --filter bits

import assert from "node:assert/strict";
import { flipBit } from "../pool/damage/bit_flips.ts";
import { rollBack } from "../pool/damage/rollbacks.ts";

const first = Number(Deno.env.get("SKYRING_SEED") || Math.floor(Math.random() * 2 ** 30));
const count = Number(Deno.env.get("SKYRING_SEEDS") || 200);

/** Plays every seed, even after a failure, and prints how often each result occurred. */
async function campaign(play: (seed: number) => Promise<string>): Promise<void> {
  const failed: number[] = [];
  const results: Record<string, number> = {};
  for (let seed = first; seed < first + count; seed++) {
    try {
      const result = await play(seed);
      results[result] = (results[result] ?? 0) + 1;
    } catch (error) {
      console.error(error);
      failed.push(seed);
    }
  }
  console.log(`${count} seeds from ${first}:`, results);
  assert.deepEqual(failed, []);
}

Deno.test("pools recover from flipped bits in every table", () =>
  campaign(async (seed) => {
    const { tree, remedy } = await flipBit(seed);
    return `${tree}, remedy: ${remedy}`;
  }));

Deno.test("pools recover from flipped bits in derived databases", () =>
  campaign(async (seed) => {
    const file = seed % 2 === 0 ? "index.db" : "references.db";
    const { tree, remedy } = await flipBit(seed, { file });
    return `${file} ${tree}, remedy: ${remedy}`;
  }));

Deno.test("pools notice rollbacks, and keep what any disk has", () =>
  campaign(async (seed) => {
    await rollBack(seed);
    return seed % 2 === 0 ? "two nodes" : "one node";
  }));
