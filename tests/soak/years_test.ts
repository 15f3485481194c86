// The campaign of years (tests/pool/years/): ten new seeds of three years each.
//
//   deno task soak tests/soak/years_test.ts -- --seed=1 --runs=10

import assert from "node:assert/strict";
import { runYears } from "../pool/years/campaign.ts";

const given = (name: string) =>
  Deno.args.find((arg) => arg.startsWith(`--${name}=`))?.split("=")[1];
const firstSeed = Number(given("seed") ?? Math.floor(Math.random() * 1e9));

for (let seed = firstSeed; seed < firstSeed + Number(given("runs") ?? 10); seed++) {
  Deno.test(`a pool runs for three years, with --seed=${seed}`, async () => {
    const judged = await runYears(seed, 12);
    assert.deepEqual(judged.idle, []);
    console.log(`${judged}`);
  });
}
