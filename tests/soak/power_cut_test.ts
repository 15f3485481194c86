// All nodes of a pool lose power in the same instant, again and again, while they are written to.

import assert from "node:assert/strict";
import { cutPower } from "../e2e/power_cuts.ts";
import { needing } from "../gate/needs.ts";
import { driveNeeds } from "../lab/drive.ts";

for (const nodes of [2, 3]) {
  Deno.test({
    ...needing(driveNeeds, `${nodes} nodes keep their word over power cuts`),
    fn: async () => assert.ok(await cutPower({ nodes, cuts: 6, seed: nodes }) > 100),
  });
}
