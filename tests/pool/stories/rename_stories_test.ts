// Fixed seeds of the rename stories. tests/soak/stories_test.ts tries new ones.

import { tellRenameStory } from "./rename_story.ts";

for (const seed of [1, 10, 17]) {
  Deno.test(`history stays exact through 40 renames with skewed clocks, seed ${seed}`, () =>
    tellRenameStory(seed));
}
