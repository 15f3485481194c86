// The keys that fingers follow.

import assert from "node:assert/strict";
import { isFingerStart } from "../../../../../shared/cluster/chord/route.ts";

Deno.test("isFingerStart() knows the keys a power of two after a node, also past the circle's end", () => {
  const keys = Array.from({ length: 16 }, (_, key) => BigInt(key));
  const starts = keys.filter((key) => isFingerStart(key, { of: 13n, circle: 16n }));
  assert.deepEqual(starts, [1n, 5n, 14n, 15n]);
});
