// The short version of the campaign of years. tests/soak/years_test.ts runs the long one.

import assert from "node:assert/strict";
import { testSeed } from "../../seed.ts";
import { runYears } from "./campaign.ts";

Deno.test("an office's pool stays level, verified and healthy for half a year", async () => {
  const judged = await runYears(testSeed(), 2);
  assert.deepEqual(judged.idle, []);
});
