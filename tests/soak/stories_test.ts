// Random stories of several people, with new seeds for as long as it is told.
//
//   deno task soak tests/soak/stories_test.ts -- --seconds=3600
//
//   --seed=N      the first seed           --stories=N   ends after so many stories
//   --nodes=1|3   only pools of this size  --shrink=N    seconds for shrinking a failure (300)
//   --delay=MS    latency to the first node (0); 12 is enough to make it a distant one
//   --go-on       prints each failure, and does not end with the first
//   --renames     only the stories of 40 renames; one node means the HTTP fixture
//   --races       only the races between renames and writes, on three nodes

import assert from "node:assert/strict";
import { Judgments } from "../judgments.ts";
import { allSteps } from "../pool/stories/plot.ts";
import { raceChecks, tellRaceStory } from "../pool/stories/race_story.ts";
import { tellRenameStory } from "../pool/stories/rename_story.ts";
import { PoolVenue, withFixtureVenue } from "../pool/stories/rename_venues.ts";
import { Storyteller } from "../pool/stories/story.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { realNow } from "../sim/world/clock.ts";

const given = (name: string) =>
  Deno.args.find((arg) => arg.split("=")[0] === `--${name}`)?.slice(name.length + 3);
const poolSizes = given("nodes") === undefined ? [1, 3] : [Number(given("nodes"))];
const only = ["renames", "races"].find((name) => given(name) !== undefined);
const runsAll = only === undefined && given("nodes") === undefined;
const sizes = only === undefined ? poolSizes : [];
const renameSizes = runsAll || only === "renames" ? poolSizes : [];
const hasRaces = runsAll || only === "races";
const seconds = Number(given("seconds") ?? 120) /
  (sizes.length + renameSizes.length + Number(hasRaces));
const firstSeed = Number(given("seed") ?? Math.floor(Math.random() * 1e9));
const stories = Number(given("stories") ?? Infinity);
const delayMs = Number(given("delay") ?? 0);
const shrinkMs = Number(given("shrink") ?? 300) * 1_000;

for (const nodes of sizes) {
  simulatedTest(`new stories hold in a pool of ${nodes}, from seed ${firstSeed}`, async () => {
    await using teller = await Storyteller.open(nodes);
    await trySeeds((seed) => teller.tell(seed, { shrinkMs, delayMs }));
    const left = allSteps.map(({ name }) => name).filter((name) => !teller.reached.has(name));
    console.log(`  ${teller.steps} steps; never done: ${left.join(", ") || "none"}`);
    console.log(`Judgments:\n${teller.judgments}`);
  });
}

for (const nodes of renameSizes) {
  const name = `new rename stories hold in a pool of ${nodes}, from seed ${firstSeed}`;
  const tryRenames = (tell: (seed: number) => Promise<unknown>) =>
    trySeeds((seed) =>
      tell(seed).then(() => undefined, (error) => {
        const flags = `--renames --seed=${seed} --nodes=${nodes} --delay=${delayMs} --stories=1`;
        const command = `deno task soak tests/soak/stories_test.ts -- ${flags}`;
        return `${Deno.inspect(error)}\nAgain: ${command}`;
      })
    );
  if (nodes === 1) {
    const tell = (seed: number) => withFixtureVenue((venue) => tellRenameStory(venue, { seed }));
    Deno.test(name, () => tryRenames(tell));
    continue;
  }
  simulatedTest(name, async () => {
    await using pool = await PoolVenue.open({ delayMs });
    await tryRenames((seed) => pool.reset(seed).then(() => tellRenameStory(pool, { seed })));
    console.log(`  ${pool.crashes} crashes`);
  });
}

if (hasRaces) {
  simulatedTest(`new races between renames and writes hold, from seed ${firstSeed}`, async () => {
    await using pool = await PoolVenue.open({ delayMs });
    const judgments = new Judgments(raceChecks);
    await trySeeds(async (seed) => {
      await pool.reset(seed);
      try {
        await tellRaceStory(pool.stage, { seed, judgments });
      } catch (error) {
        const flags = `--races --seed=${seed} --delay=${delayMs} --stories=1`;
        const command = `deno task soak tests/soak/stories_test.ts -- ${flags}`;
        return `${Deno.inspect(error)}\nAgain: ${command}`;
      }
    });
    console.log(`Judgments:\n${judgments}`);
  });
}

/**
 * Calls `tell` with consecutive seeds until time is up. `tell` runs one story, and returns a
 * failure report, or undefined if the story passed.
 */
async function trySeeds(tell: (seed: number) => Promise<string | undefined>): Promise<void> {
  const endsAt = realNow() + seconds * 1_000;
  const failed: number[] = [];
  let seed = firstSeed;
  for (; seed - firstSeed < stories && realNow() < endsAt; seed++) {
    const failure = await tell(seed);
    if (failure === undefined) continue;
    if (given("go-on") === undefined) assert.fail(failure);
    console.log(failure);
    failed.push(seed);
  }
  console.log(`  ${seed - firstSeed} stories`);
  assert.deepEqual(failed, []);
}
