// When a node needs the space of its deleted blocks.

import assert from "node:assert/strict";
import { spacePressure } from "../../../../shared/blocks/space_pressure.ts";

Deno.test("spacePressure() rises before the offered capacity runs out of disk space", () => {
  const pressure = (heldBytes: number, freeBytes: number, capacityBytes = 9_500) =>
    spacePressure({ heldBytes, freeBytes, capacityBytes, segmentBytes: 1 });
  assert.equal(pressure(7_000, 2_000), "short", "2,500 are offered");
  assert.equal(pressure(7_000, 2_600), "none");
  assert.equal(pressure(1_000, 8_000), "none", "the disk is mostly empty");
  assert.equal(pressure(7_000, 600, 7_000), "short");
  assert.equal(pressure(7_000, 300), "urgent");
  assert.equal(pressure(1, 3), "urgent");
});
