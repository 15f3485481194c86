import assert from "node:assert/strict";
import { sizeSteps } from "../../../../../shared/upkeep/admin/size_steps.ts";
import { formatSize, parseSize } from "../../../../../shared/base/units.ts";

Deno.test("sizeSteps() goes from the least that fits to the room on the disk", () => {
  const present = 10 * 2 ** 30;
  const steps = sizeSteps({ present, most: 17_777_777_777, fits: (bytes) => bytes >= 5.5e9 });
  assert.deepEqual(steps, [6e9, 8e9, 10e9, present, 12e9, 15e9, 17e9]);
});

Deno.test("sizeSteps() gives sizes whose labels mean just them, and always the present one", () => {
  const steps = sizeSteps({ present: 1e9, most: 999e12, fits: () => true });
  assert.deepEqual(steps.map((bytes) => parseSize(formatSize(bytes))), steps);
  assert.equal(new Set(steps).size, steps.length);
  assert.deepEqual(sizeSteps({ present: 5e9, most: 0, fits: () => true }), [5e9]);
  assert.deepEqual(sizeSteps({ present: 5e9, most: 3e9, fits: () => false }), [5e9]);
});
