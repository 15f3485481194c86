// Fixed seeds of the races between renames and writes. tests/soak/stories_test.ts tries new ones.

import assert from "node:assert/strict";
import { Histories } from "../../../server/engine/files/history_changes.ts";
import { Judgments } from "../../judgments.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { raceChecks, tellRaceStory } from "./race_story.ts";
import { PoolVenue } from "./rename_venues.ts";

const storiesMin = 2;
const storiesMax = 20;

simulatedTest("renames that race with writes lose nothing, and every race occurs", async () => {
  await using venue = await PoolVenue.open();
  const judgments = new Judgments(raceChecks);
  for (let seed = 1; seed <= storiesMin || judgments.idle.length > 0; seed++) {
    assert.ok(seed <= storiesMax, `some races have never occurred:\n${judgments}`);
    await venue.reset(seed);
    await tellRaceStory(venue.stage, { seed, judgments });
  }
});

simulatedTest("the races catch a rename that ignores a concurrent write", async () => {
  await using venue = await PoolVenue.open();
  using cleanup = new DisposableStack();
  const { change } = Histories.prototype;
  cleanup.defer(() => void (Histories.prototype.change = change));
  // The write that marks a rename's source is the silent one.
  Histories.prototype.change = function (name, options) {
    const isMark = options.isSilent && options.ifVersion !== undefined;
    if (!isMark) return change.call(this, name, options);
    const edit = (entry, open) => entry.current && options.edit(entry, open);
    return change.call(this, name, { ...options, edit, ifVersion: undefined });
  };
  await assert.rejects(
    async () => {
      for (let seed = 1; seed <= storiesMax; seed++) {
        await venue.reset(seed);
        await tellRaceStory(venue.stage, { seed, judgments: new Judgments(raceChecks) });
      }
    },
    ({ cause }) =>
      /no order explains|a save was replaced|content is lost|link has left|have ID/.test(cause),
  );
});
