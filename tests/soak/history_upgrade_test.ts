// Upgrades pools that 0.7.0 has filled with long rename stories.
//
//   deno task soak tests/soak/history_upgrade_test.ts -- --seed=N --stories=N

import { needing } from "../gate/needs.ts";
import { checkUpgradedStory } from "../release/upgraded_story.ts";

/**
 * In a folder's past, 0.7.0 mistakes a subfolder's rename for the folder's own if both have had the
 * same name. This corrects only that decision, so that all responses can be compared exactly.
 */
const patch = `
  import { Lineage as OldLineage } from "./shared/files/lineage.ts";
  import { foldersOf } from "${import.meta.resolve("../../shared/base/paths.ts")}";
  import { Lineage } from "${import.meta.resolve("../../shared/files/lineage.ts")}";
  import { FormerNames } from "${import.meta.resolve("../../shared/files/past/former_names.ts")}";
  OldLineage.prototype.movesOf = function (folder) {
    const names = this.formerNames(folder);
    if (names.length === 1) return [];
    const folders = new Set(names.flatMap(foldersOf));
    const subfolders = Map.groupBy(folders, (one) => foldersOf(one).at(-2));
    return new FormerNames(new Lineage(this.moves), subfolders).renamesDeciding(folder).moves;
  };`;

const given = (name: string) =>
  Deno.args.find((arg) => arg.startsWith(`--${name}=`))?.split("=")[1];
const firstSeed = Number(given("seed") ?? Math.floor(Math.random() * 1e9));

for (let seed = firstSeed; seed < firstSeed + Number(given("stories") ?? 5); seed++) {
  Deno.test({
    ...needing(["git"], `an upgrade keeps the past of rename story ${seed}`),
    fn: () => checkUpgradedStory({ seed, renames: 40, patch }),
  });
}
