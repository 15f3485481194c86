import assert from "node:assert/strict";
import { MiB } from "../../../../../shared/base/limits.ts";
import {
  busyRepairRate,
  scrubPauseMs,
  scrubRate,
  trimBatches,
} from "../../../../../shared/upkeep/replication/upkeep_rates.ts";

const days = (bytes: number, rate: (bytes: number) => number) => bytes / rate(bytes) / 86_400;

Deno.test("a scrub takes under a week and a busy repair four days, whatever the disk", () => {
  for (const bytes of [1e9, 2e12, 20e12, 100e12]) {
    assert.ok(days(bytes, scrubRate) < 5, `${bytes}`);
    assert.ok(days(bytes, busyRepairRate) < 4.01, `${bytes}`);
  }
  assert.deepEqual([scrubRate(0), busyRepairRate(1e9)], [4 * MiB, 8 * MiB]);
});

Deno.test("scrubPauseMs() lets a round end within its week on any node", () => {
  for (const [blocks, size] of [[1e3, MiB], [2e7, MiB], [1e7, 1_024], [1e8, 4_096]] as const) {
    const node = { blocks, blockBytes: blocks * size, isBusy: true };
    const read = Math.min(64, 16 * MiB / size);
    const roundDays = (step: Parameters<typeof scrubPauseMs>[0], seen: number) =>
      scrubPauseMs(step, node) * blocks / seen / 86_400_000;
    assert.ok(roundDays({ bytes: read * size, read }, read) < 5.3, `${blocks}`);
  }
});

Deno.test("trimBatches() grows while owners answer fast, and gives way to clients", () => {
  assert.equal(trimBatches({ batches: 3, askedMs: 200, isBusy: false }), 4);
  assert.equal(trimBatches({ batches: 16, askedMs: 200, isBusy: false }), 16);
  assert.equal(trimBatches({ batches: 8, askedMs: 3_000, isBusy: false }), 4);
  assert.equal(trimBatches({ batches: 1, askedMs: 9_000, isBusy: false }), 1);
  assert.equal(trimBatches({ batches: 8, askedMs: 200, isBusy: true }), 2);
});
