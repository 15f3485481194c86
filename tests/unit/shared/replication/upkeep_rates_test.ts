import assert from "node:assert/strict";
import { MiB } from "../../../../shared/base/limits.ts";
import { busyRepairRate, scrubRate } from "../../../../shared/replication/upkeep_rates.ts";

const days = (bytes: number, rate: (bytes: number) => number) => bytes / rate(bytes) / 86_400;

Deno.test("a scrub takes under a week and a busy repair four days, whatever the disk", () => {
  for (const bytes of [1e9, 2e12, 20e12, 100e12]) {
    assert.ok(days(bytes, scrubRate) < 5, `${bytes}`);
    assert.ok(days(bytes, busyRepairRate) < 4.01, `${bytes}`);
  }
  assert.deepEqual([scrubRate(0), busyRepairRate(1e9)], [4 * MiB, 8 * MiB]);
});
