// The compactor must not copy a damaged block to a new place, where it would look freshly written.

import assert from "node:assert/strict";
import { createCompactor } from "../../../../../../server/engine/upkeep/replication/compactor.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";

Deno.test("the compactor moves an intact block, and quarantines a damaged one", async () => {
  const [intact, damaged] = [testBlock(1, 100), testBlock(2, 100)];
  const [moved, quarantined] = [[], []];
  const { step } = createCompactor({
    blocks: {
      get: () => Promise.resolve(intact.bytes),
      quarantine: (cid) => Promise.resolve(quarantined.push(cid)),
      compact: async (read) => {
        for (const { cid } of [intact, damaged]) if (await read(cid)) moved.push(cid);
      },
    },
    activity: { busy: false },
    clock: { sleep: () => Promise.resolve() },
  });
  await step(new AbortController().signal);
  assert.deepEqual([moved, quarantined], [[intact.cid], [damaged.cid]]);
});
