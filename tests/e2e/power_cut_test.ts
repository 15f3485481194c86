// A node loses power while it is written to. tests/soak has the same with a pool, and more cuts.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { driveNeeds } from "../lab/drive.ts";
import { cutPower } from "./power_cuts.ts";

Deno.test({
  ...needing(driveNeeds, "a node has all that it acknowledged after power cuts"),
  fn: async () => assert.ok(await cutPower({ nodes: 1, cuts: 2, seed: 1 }) > 30),
});
