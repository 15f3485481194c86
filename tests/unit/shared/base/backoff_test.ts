import assert from "node:assert/strict";
import { backoffMs } from "../../../../shared/base/backoff.ts";

Deno.test("backoffMs() doubles up to its limit, after any number of retries", () => {
  const delays = [0, 1, 2, 3, 5_000].map((count) => backoffMs(count, { firstMs: 20, maxMs: 100 }));
  assert.deepEqual(delays, [20, 40, 80, 100, 100]);
  assert.equal(backoffMs(5_000, { firstMs: 0, maxMs: 100 }), 0);
});
