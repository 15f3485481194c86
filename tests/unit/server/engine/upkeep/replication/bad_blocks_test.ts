import assert from "node:assert/strict";
import { emptyCid } from "../../../../../../shared/files/timeline.ts";
import {
  BadBlocks,
  type SavedBadBlocks,
} from "../../../../../../server/engine/upkeep/replication/bad_blocks.ts";

Deno.test("BadBlocks keeps its warning across a restart, until a day after the last find", () => {
  let saved: SavedBadBlocks | undefined;
  const start = (now: number, known: boolean) =>
    new BadBlocks({
      memory: { saved, save: (state) => saved = state },
      known: () => known,
      isWanted: () => false,
      now: () => now,
    });
  start(1_000, true).note(emptyCid);
  assert.deepEqual(start(2_000, false).report(), { found: 1, unrepaired: 1, lastAt: 1_000 });
  assert.deepEqual(start(3_000, true).report(), { found: 1, unrepaired: 0, lastAt: 1_000 });
  assert.equal(start(90_000_000, true).report(), undefined);
});
