// When a disk counts as slow.

import assert from "node:assert/strict";
import { SyncTimes } from "../../../../../server/platform/disk/sync_times.ts";

Deno.test("slowness() tells of a disk whose syncs are mostly slow, or of one that hangs", () => {
  let now = 0;
  const times = new SyncTimes(() => now);
  const sync = (...durations: number[]) => {
    for (const ms of durations) {
      const end = times.begin();
      now += ms;
      end();
    }
  };
  sync(3_000, 3_000, 5, 5, 5, 5, 4_000, 5);
  assert.equal(times.slowness(), undefined);
  sync(2_010, 2_040, 1_980, 2_100);
  assert.deepEqual(times.slowness(), { syncMs: 2_000 });
  now += 3_600_000;
  assert.equal(times.slowness(), undefined, "that was long ago");
  const end = times.begin();
  now += 21_000;
  assert.deepEqual(times.slowness(), { syncMs: 20_000 });
  end();
  assert.equal(times.slowness(), undefined);
});

Deno.test("SyncTimes takes no sync as evidence during which the process was held up", () => {
  let [now, lateMs] = [0, 0];
  const times = new SyncTimes(() => now, () => lateMs);
  const sync = (late: number) => {
    const end = times.begin();
    [now, lateMs] = [now + 600, lateMs + late];
    end();
  };
  for (let count = 0; count < 9; count++) sync(400);
  assert.equal(times.slowness(), undefined);
  for (let count = 0; count < 9; count++) sync(10);
  assert.deepEqual(times.slowness(), { syncMs: 600 });
});

Deno.test("a busy SSD does not count as a hard disk, but a disk without fast fsyncs does", () => {
  let now = 0;
  const times = new SyncTimes(() => now);
  const isCostlyAfter = (ms: number) => {
    const end = times.begin();
    now += ms;
    end();
    return times.areCostly;
  };
  const busySsd = [1, 16, 7, 9, 57, 108, 21, 88, 4, 20, 46, 11, 23, 20];
  assert.ok(!busySsd.some(isCostlyAfter));
  now += 2_000;
  assert.ok([15, 30, 15, 200].every(isCostlyAfter));
});
