import assert from "node:assert/strict";
import { versionRetention } from "../../../../shared/files/version_retention.ts";

const now = () => 100;

Deno.test("purgeCutoff() spares versions that expired after the rules were last verified", () => {
  const retention = versionRetention(() => [{ value: 10 }], { now, verifiedAt: () => 50 });
  assert.deepEqual([retention.cutoff(100), retention.purgeCutoff(100)], [90, 40]);
});

Deno.test("versionRetention() applies a floor, unless it is in the future", () => {
  for (const [expiredUntil, cutoff] of [[80, 80], [500, 50]] as const) {
    const retention = versionRetention(() => [{ value: 50, expiredUntil }], { now });
    assert.equal(retention.cutoff(100), cutoff);
    assert.ok(retention.keptUntil(cutoff) <= 100);
    assert.equal(retention.keptUntil(cutoff + 1), cutoff + 51);
  }
});

Deno.test("a floor from a fast clock never expires more than the earlier retention", () => {
  const raisedFrom30 = { value: 90, expiredUntil: 470, setAt: 500 };
  for (const [time, cutoff] of [[469, 379], [470, 440], [500, 470], [600, 510]] as const) {
    assert.equal(versionRetention(() => [raisedFrom30], { now: () => time }).cutoff(time), cutoff);
  }
});

Deno.test("versionRetention() keeps a version while any of its rules does", () => {
  const retention = versionRetention(() => [{ value: 10 }, { value: 40 }, { value: 20 }], { now });
  assert.deepEqual([retention.cutoff(100), retention.purgeCutoff(100)], [60, 60]);
  assert.deepEqual([retention.keptUntil(70), retention.periodMs()], [110, 40]);
});
