import assert from "node:assert/strict";
import { releaseWhenIdle } from "../../../../../server/platform/work/idle_memory.ts";
import { MiB } from "../../../../../shared/base/limits.ts";

Deno.test("releaseWhenIdle() releases once after each growth, and only on an idle node", () => {
  let [poll, mebibytes, releases] = [() => {}, 100, 0];
  const scheduler = { isIdle: false, every: (_, action) => (poll = action, () => {}) };
  releaseWhenIdle({ scheduler, release: () => releases++, residentBytes: () => mebibytes * MiB });
  const releasesAt = (...sizes: number[]) =>
    sizes.map((size) => (mebibytes = size, poll(), releases));
  assert.deepEqual(releasesAt(300), [0]);
  scheduler.isIdle = true;
  assert.deepEqual(releasesAt(300, 200, 200, 210), [1, 1, 1, 1], "what stays is the new level");
  assert.deepEqual(releasesAt(150, 170, 180), [1, 1, 2]);
});
