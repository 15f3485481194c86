// The estimate of the remaining time.

import assert from "node:assert/strict";
import { ProgressMeter } from "../../../../shared/base/progress_meter.ts";

Deno.test("describe() estimates from the pace of this run, unless the clock went back", () => {
  let now = 5_000;
  const meter = new ProgressMeter(() => now);
  assert.equal(meter.describe(0.5), "50 % done");
  now += 90_000;
  assert.equal(meter.describe(0.75), "75 % done, about 1 m 30 s left");
  now = 0;
  assert.equal(meter.describe(0.8), "80 % done");
});
