import assert from "node:assert/strict";
import { GiB } from "../../../shared/base/limits.ts";
import { knownQuota } from "../../../web/tab/storage_quota.ts";

Deno.test("knownQuota() ignores Chromium's masked estimate, but not a real limit", () => {
  assert.equal(knownQuota({ quota: 10 * GiB + 500, usage: 500 }), null);
  assert.equal(knownQuota({}), null);
  for (const quota of [GiB, 10 * GiB, 40 * GiB]) {
    assert.equal(knownQuota({ quota, usage: 500 }), quota);
  }
});
