// `deno task sim:erasure [--seed N] [--runs N] [--mutant M] [--trace]`: runs the simulator of erasure
// coding. Without options it runs 20 seeds. `--trace` prints every fault, job and dropped block.

import { parseArgs } from "node:util";
import { loadErasure } from "./load.ts";
import { erasureMutants } from "./mutants.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({
  args: Deno.args,
  options: { seed: text, runs: text, mutant: text, trace: { type: "boolean" } },
});
const mutant = erasureMutants.find(({ name }) => name === values.mutant);
if (mutant?.name !== values.mutant) {
  throw new Error(
    `Cannot break ${values.mutant}: known are ${erasureMutants.map((one) => one.name)}`,
  );
}
const run = await loadErasure(mutant?.patches);
const first = Number(values.seed ?? 1);
const runs = Number(values.runs ?? (values.seed === undefined ? 20 : 1));
const totals: Record<string, number> = {};
let failures = 0;
for (let seed = first; seed < first + runs; seed++) {
  const { violations, counts } = await run({ seed, trace: values.trace ? console.log : undefined });
  for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
  for (const violation of violations.slice(0, 3)) {
    console.log(`seed ${seed}, invariant ${violation}`);
  }
  if (violations.length > 0) failures += 1;
}
const events = Object.entries(totals).map(([name, count]) => `${name} ${count}`).join(", ");
console.log(`${runs} runs, ${failures} failed: ${events}`);
Deno.exit(failures === 0 ? 0 : 1);
