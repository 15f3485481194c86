// Fixed seeds of the rename stories. tests/soak/stories_test.ts tries new ones.

import assert from "node:assert/strict";
import { Lineage } from "../../../shared/files/lineage.ts";
import { inProcess } from "../local_pool.ts";
import { tellRenameStory } from "./rename_story.ts";
import { PoolVenue, withFixtureVenue } from "./rename_venues.ts";

for (const seed of [1, 10, 17]) {
  Deno.test(`history stays exact through 40 renames with skewed clocks, seed ${seed}`, () =>
    withFixtureVenue((venue) => tellRenameStory(venue, { seed })));
}

Deno.test("the rename stories fail if access to an old name reveals its past", async () => {
  const { reveals } = Lineage.prototype;
  Lineage.prototype.reveals = function (mayRead, name, at) {
    return mayRead(name) || reveals.call(this, mayRead, name, at);
  };
  await assert.rejects(
    withFixtureVenue((venue) => tellRenameStory(venue, { seed: 1 })),
    ({ cause }: Error) => /exposes versions/.test(String(cause)),
  ).finally(() => Lineage.prototype.reveals = reveals);
});

Deno.test({
  ...inProcess,
  name: "history stays exact when nodes with skewed clocks crash during renames",
  async fn() {
    await using venue = await PoolVenue.open();
    await venue.reset();
    await tellRenameStory(venue, { seed: 1, renames: 8 });
    assert.ok(venue.crashes > 0);
  },
});
