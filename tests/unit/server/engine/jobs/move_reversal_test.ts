// Checkpoints store the index of a pass, so a resumed job must have the same passes.

import assert from "node:assert/strict";
import { reversalKind } from "../../../../../server/engine/jobs/folders/move_reversal.ts";

Deno.test("the undo of a move has the same passes after a restart", () => {
  const items = [{ from: "a/", to: "b/", state: "moved", isMerge: false }];
  const plan = { items, since: 0, finish: { files: [], folders: [], onTaken: "keep" } };
  const [first, resumed] = [false, true].map((isResumed) =>
    reversalKind.passes({ isResumed, names: {} }, plan).map(({ page: _, ...flags }) => flags)
  );
  assert.deepEqual(resumed, first);
});
