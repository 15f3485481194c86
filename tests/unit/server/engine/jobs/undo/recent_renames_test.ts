import assert from "node:assert/strict";
import {
  allRenames,
  noteRename,
} from "../../../../../../server/engine/jobs/folders/rename_records.ts";
import { undoPool } from "./undo_pool.ts";

Deno.test("looking up renames since a time equals filtering all of a folder's renames", async () => {
  const { own, pass } = undoPool();
  const folders = ["a/", "a/b/", "a/b/c/", "a/bc/", "d/", "d/e/", "f/g/"];
  const [start, times] = [pass(), new Array<number>()];
  for (const [row, from] of folders.entries()) {
    for (const to of folders.filter((other) => other !== from)) {
      // The times repeat and are out of order, as with skewed clocks.
      const movedAt = start + 3 * row + times.length * 7 % 11;
      times.push(movedAt);
      await noteRename(own, { from, to, targetHeld: "nothing", begunAt: movedAt, movedAt });
    }
  }
  const lineage = await allRenames(own);
  assert.equal(lineage.moves.length, times.length);
  for (const prefix of ["", "a", "a/b", "f/", "x/", ...folders]) {
    for (const since of new Set(times.flatMap((at) => [at, at + 1]))) {
      const expected = lineage.touching(prefix).filter(({ movedAt }) => movedAt >= since);
      assert.deepEqual(new Set(lineage.touching(prefix, since)), new Set(expected), prefix);
    }
  }
});
