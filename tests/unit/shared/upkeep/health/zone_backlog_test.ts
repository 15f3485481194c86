import assert from "node:assert/strict";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { BacklogHistory } from "../../../../../shared/upkeep/health/zone_backlog.ts";
import { poolOf } from "./sample_pool.ts";

/**
 * Returns the health report after one simulated hour. `bytesAt` gives, for each second, the bytes
 * that are waiting to be copied to another zone.
 */
function reportAfter(bytesAt: (second: number) => number) {
  const history = new BacklogHistory();
  for (let second = 0; second <= 3_600; second++) {
    history.sample(second * 1_000, () => bytesAt(second));
  }
  const pool = poolOf("a b c", {
    count: { blocks: [0, 0, 5, 0], short: 5, zoneBacklog: bytesAt(3_600) },
  });
  const { zoneBacklog, problems } = healthOf({ ...pool, backlogTrend: history.trend });
  return { ...zoneBacklog, warns: problems.some(({ code }) => code === "zone_backlog_growing") };
}

Deno.test("a shrinking backlog has a time to catch up, and no warning of its own", () => {
  const report = reportAfter((second) => second < 3_400 ? 0 : 1e6 * (4_000 - second));
  assert.deepEqual(report, { bytes: 4e8, catchUpSeconds: 400, isGrowing: false, warns: false });
});

Deno.test("health warns of a backlog that grows, even in bursts, but not of one large upload", () => {
  assert.ok(reportAfter((second) => 1e6 * second).warns);
  assert.ok(reportAfter((second) => 1e9 * Math.ceil(second / 500) - 1e6 * second).warns);
  assert.ok(!reportAfter((second) => Math.min(1e8 * second, 5e10 - 1e6 * second)).warns);
});

Deno.test("the backlog is unknown if a node with missing copies does not report it", () => {
  assert.equal(
    healthOf(poolOf("a b c", { count: { blocks: [0, 0, 5, 0], short: 5 } })).zoneBacklog,
    null,
  );
  assert.equal(healthOf(poolOf("a b c")).zoneBacklog?.bytes, 0);
});
