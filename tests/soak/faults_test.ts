// Simulated pools under faults, with new seeds.
//
//   deno task soak tests/soak/faults_test.ts -- --seconds=3600
//
//   --seed=N   the first seed    --runs=N   ends after N seeds    --nodes=N   by default 1, 3 and 5

import { runFaults } from "../pool/faults/fault_run.ts";

const given = (name: string) =>
  Deno.args.find((arg) => arg.startsWith(`--${name}=`))?.split("=")[1];
const firstSeed = Number(given("seed") ?? Math.floor(Math.random() * 1e9));

Deno.test(`simulated pools survive faults, from seed ${firstSeed}`, async () => {
  const endsAt = performance.now() + Number(given("seconds") ?? 120) * 1_000;
  let runs = 0;
  do {
    const seed = firstSeed + runs;
    await runFaults(seed, Number(given("nodes") ?? [3, 1, 3, 5][seed % 4]));
  } while (++runs < Number(given("runs") ?? Infinity) && performance.now() < endsAt);
  console.log(`  ${runs} runs`);
});
