import assert from "node:assert/strict";
import { nextCheckTime } from "../../../../../shared/access/https/renewal.ts";

Deno.test("nextCheckTime() plans no check of an expired certificate", () => {
  const state = { validity: { from: 0, to: 1_000 }, claimedAt: null, finishedAt: 0, failures: 0 };
  assert.ok(nextCheckTime(state, { now: 999 }) <= 999);
  assert.equal(nextCheckTime(state, { now: 1_001 }), Infinity);
});
