// `seed_search_main.ts one-node|three-nodes|sync SEED SECONDS` runs consecutive seeds, at least
// one, until one fails or the CPU time is used up. It prints each seed before it runs, because a
// bug may crash the process.

import assert from "node:assert/strict";
import process from "node:process";
import { Storyteller } from "../pool/stories/story.ts";
import { simulateSync } from "../sim/sync/run.ts";
import { simulate } from "../sim/world/simulate.ts";

const [search, firstSeed, seconds] = Deno.args;

if (search === "sync") await trySeeds(async (seed) => (await simulateSync(seed)).violation);
else {
  await simulate(0, async () => {
    await using teller = await Storyteller.open(search === "three-nodes" ? 3 : 1);
    await trySeeds((seed) => teller.tell(seed, { shrinkMs: 0 }));
  });
}

async function trySeeds(run: (seed: number) => Promise<string | undefined>): Promise<void> {
  const start = process.cpuUsage();
  for (let seed = Number(firstSeed), spent = 0;; seed++) {
    console.log(`trying ${seed} after ${Math.round(spent)} s`);
    const failure = await run(seed);
    if (failure !== undefined) assert.fail(failure);
    const { user, system } = process.cpuUsage(start);
    spent = (user + system) / 1_000_000;
    if (spent >= Number(seconds)) return;
  }
}
