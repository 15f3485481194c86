import assert from "node:assert/strict";
import { dayMs, isExpiryDue } from "../../../../../shared/files/buckets/lifecycle.ts";

const hour = dayMs / 24;

Deno.test("isExpiryDue() reads a small bucket each hour, and a huge one after each midnight", () => {
  const at = 100 * dayMs + 2 * hour;
  const dueAfter = (tookMs: number) =>
    [0.5, 1, 12, 21.9, 22].find((hours) => isExpiryDue({ at, tookMs }, at + hours * hour));
  assert.deepEqual([100, 60_000, 900_000].map(dueAfter), [1, 12, 22]);
});
