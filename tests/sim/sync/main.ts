// `deno task sim:sync [--seed N] [--runs N | --seconds N] [--mutant M] [--trace]`: runs the sync
// simulator. Without --seed it starts at a random one. `--trace` prints every operation and fault.
// `--seconds` counts CPU time, so that a busy or suspended machine does not shorten a campaign.

import process from "node:process";
import { parseArgs } from "node:util";
import { simulatorWith, syncMutants } from "./mutants.ts";
import { simulateSync } from "./run.ts";

const progressEveryMs = 60_000;
const text = { type: "string" } as const;
const { values } = parseArgs({
  args: Deno.args,
  options: { seed: text, runs: text, seconds: text, mutant: text, trace: { type: "boolean" } },
});
const mutant = syncMutants[values.mutant ?? ""];
if (values.mutant !== undefined && mutant === undefined) {
  throw new Error(`Cannot inject ${values.mutant}: expected one of ${Object.keys(syncMutants)}`);
}
const simulate = mutant ? await simulatorWith(mutant) : simulateSync;
const first = Number(values.seed ?? Math.floor(Math.random() * 2 ** 30));
const runsMax = Number(values.runs ?? (values.seconds ? Infinity : values.seed ? 1 : 100));
const secondsMax = Number(values.seconds ?? Infinity);
const totals: Record<string, number> = {};
let [runs, failures] = [0, 0];
let reportedAt = performance.now();
for (; runs < runsMax && cpuSeconds() < secondsMax; runs++) {
  if (performance.now() - reportedAt >= progressEveryMs) {
    reportedAt = performance.now();
    console.log(progress());
  }
  const { violations, counts } = await simulate(
    first + runs,
    values.trace ? console.log : undefined,
  );
  for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
  if (violations.length === 0) continue;
  console.log(`seed ${first + runs}, ${violations[0]}`);
  failures++;
}
const events = Object.entries(totals).map(([name, count]) => `${name} ${count}`).join(", ");
console.log(`${progress()}: ${events}`);
Deno.exitCode = failures === 0 ? 0 : 1;

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}

function progress(): string {
  return `${runs} runs from seed ${first} in ${Math.floor(cpuSeconds())} CPU s, ${failures} failed`;
}
