// Upgrades pools that the last release has filled with long rename stories.
//
//   deno task soak tests/soak/history_upgrade_test.ts -- --seed=N --stories=N

import { needing } from "../gate/needs.ts";
import { checkUpgradedStory } from "../release/upgraded_story.ts";

const given = (name: string) =>
  Deno.args.find((arg) => arg.startsWith(`--${name}=`))?.split("=")[1];
const firstSeed = Number(given("seed") ?? Math.floor(Math.random() * 1e9));

for (let seed = firstSeed; seed < firstSeed + Number(given("stories") ?? 5); seed++) {
  Deno.test({
    ...needing(["git"], `an upgrade keeps the past of rename story ${seed}`),
    fn: () => checkUpgradedStory({ seed, renames: 40 }),
  });
}
