// `deno task sim:sync [--seed N] [--runs N | --seconds N] [--mutant M] [--scenario S] [--trace]`
// Without --seed, it starts at a random one. `--trace` prints every operation and fault.
// `--harsh` enables every kind of fault in each run. `--nodes` sets the size of the pool.
// `--episodes A,B` plays exactly these of episodes.ts, after `--phases N` phases of random actions.
// `--seconds` counts CPU time, so that a busy or suspended machine does not shorten a campaign.

import process from "node:process";
import { parseArgs } from "node:util";
import { Judgments } from "../../judgments.ts";
import { invariants } from "./ledger.ts";
import { simulateSync } from "./run.ts";

const progressEveryMs = 60_000;
const text = { type: "string" } as const;
const { values } = parseArgs({
  args: Deno.args,
  options: {
    seed: text,
    runs: text,
    nodes: text,
    seconds: text,
    mutant: text,
    scenario: text,
    phases: text,
    episodes: text,
    harsh: { type: "boolean" },
    trace: { type: "boolean" },
  },
});
const [nodes, phases] = [values.nodes, values.phases].map((one) => one ? Number(one) : undefined);
const episodes = values.episodes?.split(",").filter(Boolean);
const print = values.trace ? console.log : undefined;
const options = { ...values, nodes, phases, episodes, print };
const first = Number(values.seed ?? Math.floor(Math.random() * 2 ** 30));
const runsMax = Number(values.runs ?? (values.seconds ? Infinity : values.seed ? 1 : 100));
const secondsMax = Number(values.seconds ?? Infinity);
const totals: Record<string, number> = {};
const judged = new Judgments(invariants);
let [runs, failures] = [0, 0];
let reportedAt = performance.now();
for (; runs < runsMax && cpuSeconds() < secondsMax; runs++) {
  if (performance.now() - reportedAt >= progressEveryMs) {
    reportedAt = performance.now();
    console.log(progress());
  }
  const { violation, counts, judgments } = await simulateSync(first + runs, options);
  judged.add(judgments);
  for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
  if (violation === undefined) continue;
  console.log(`seed ${first + runs}, ${violation}`);
  failures++;
}
const events = Object.entries(totals).map(([name, count]) => `${name} ${count}`).join(", ");
console.log(`${progress()}: ${events}\nJudgments:\n${judged}`);
Deno.exitCode = failures === 0 ? 0 : 1;

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}

function progress(): string {
  return `${runs} runs from seed ${first} in ${Math.floor(cpuSeconds())} CPU s, ${failures} failed`;
}
