import assert from "node:assert/strict";
import { BusyMap } from "../../../../shared/base/busy_map.ts";

Deno.test("BusyMap keeps the order of first entries, and gives each item up once", () => {
  const map = new BusyMap<string, number>();
  for (const [key, item] of [["a", 1], ["b", 2], ["c", 3], ["a", 4]] as const) map.set(key, item);
  assert.deepEqual([map.size, map.get("a"), map.items()], [3, 4, [4, 2, 3]]);
  assert.deepEqual([map.take("b"), map.take("b"), map.get("b")], [2, undefined, undefined]);
  assert.deepEqual([map.takeAll(), map.size], [[4, 3], 0]);
});
