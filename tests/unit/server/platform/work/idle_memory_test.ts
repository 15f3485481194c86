import assert from "node:assert/strict";
import { Activity } from "../../../../../server/engine/files/activity.ts";
import { releaseWhenIdle } from "../../../../../server/platform/work/idle_memory.ts";
import { idlePollMs } from "../../../../../server/platform/work/idle_scheduler.ts";
import { MiB } from "../../../../../shared/base/limits.ts";

/** An idle node of 100 MiB. `releasesAt` polls once per size, and returns the releases so far. */
function setUp() {
  let [poll, mebibytes, releases, now] = [() => {}, 100, 0, 0];
  const scheduler = { isIdle: true, every: (_, action) => (poll = action, () => {}) };
  const activity = new Activity(() => now);
  const residentBytes = () => mebibytes * MiB;
  releaseWhenIdle({ scheduler, activity, release: () => releases++, residentBytes });
  const releasesAt = (...sizes: number[]) =>
    sizes.map((size) => {
      mebibytes = size;
      now += 1_000;
      poll();
      now += idlePollMs - 1_000;
      return releases;
    });
  return { scheduler, activity, releasesAt };
}

Deno.test("releaseWhenIdle() releases once after each growth, and only on an idle node", () => {
  const { scheduler, releasesAt } = setUp();
  scheduler.isIdle = false;
  assert.deepEqual(releasesAt(300), [0]);
  scheduler.isIdle = true;
  assert.deepEqual(releasesAt(300, 200, 200, 210), [1, 1, 1, 1], "what stays is the new level");
  assert.deepEqual(releasesAt(150, 170, 180), [1, 1, 2]);
});

Deno.test("releaseWhenIdle() releases after a long transfer, and not during it", () => {
  const { activity, releasesAt } = setUp();
  activity.readOn();
  assert.deepEqual(releasesAt(300, 300, 110), [0, 1, 1]);
  const endPush = activity.pushBegan();
  assert.deepEqual(releasesAt(300, 300), [1, 1]);
  endPush();
  assert.deepEqual(releasesAt(300), [2]);
});

Deno.test("releaseWhenIdle() releases after a load that began right after a release", () => {
  const { scheduler, releasesAt } = setUp();
  assert.deepEqual(releasesAt(130), [1]);
  scheduler.isIdle = false;
  assert.deepEqual(releasesAt(300), [1]);
  scheduler.isIdle = true;
  assert.deepEqual(releasesAt(300), [2]);
});
