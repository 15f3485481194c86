// Entry of `deno task soak`: the long tests, one after another, at their full size.
//
//   deno task soak                      all of them
//   deno task soak PATH ...             only these tests
//   deno task soak PATH -- --seed=7     the tests get what follows `--` as their arguments

import { conclude } from "../gate/conclusion.ts";
import { runTests } from "../gate/jobs.ts";
import { soakArguments } from "../gate/long_tests.ts";
import { buildFor } from "../gate/run_suites.ts";

const sizes: Readonly<Record<string, string>> = {
  SKYRING_E2E_NODES: "12",
  SKYRING_E2E_KILLS: "10",
  SKYRING_E2E_PAUSES: "20",
  SKYRING_E2E_ROUNDS: "200",
  SKYRING_E2E_STORMS: "10",
  SKYRING_E2E_LARGE_MIB: "5120",
};

for (const [name, size] of Object.entries(sizes)) {
  if (!Deno.env.has(name)) Deno.env.set(name, size);
}
await buildFor([]);
Deno.exit(conclude(await runTests(soakArguments(Deno.args)), Deno.args));
