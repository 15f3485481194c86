import assert from "node:assert/strict";
import { lastFault, withNews } from "../../../../shared/backup/backup_report.ts";
import { timeOfNewRun } from "../../../../shared/backup/run_times.ts";
import { runsByTime } from "../../../../shared/formats/v0_5/backup_runs.ts";

const dayMs = 86_400_000;
const [now, future] = [100 * dayMs, 500 * dayMs];

Deno.test("timeOfNewRun() follows the last run, unless that is dated in the future", () => {
  assert.equal(timeOfNewRun([future, now - dayMs], { startedAt: now, now }), now);
  assert.equal(timeOfNewRun([now + 60_000], { startedAt: now, now }), now + 60_001);
  assert.equal(timeOfNewRun([now - dayMs], { startedAt: 0, now }), now - dayMs + 1);
});

Deno.test("runsByTime() gives runs that inherited a future date their own back", () => {
  const runs = [[dayMs, dayMs], [future, future], [future + 1, 3 * dayMs], [future + 2, 4 * dayMs]]
    .map(([at = 0, writtenAt = 0]) => ({ at, writtenAt }));
  assert.deepEqual([...runsByTime(runs, now).keys()], [dayMs, future, 3 * dayMs, 4 * dayMs]);
  const copied = runs.map((run) => ({ ...run, writtenAt: now }));
  assert.deepEqual([...runsByTime(copied, now).keys()], [dayMs, future, now, now + 1]);
});

Deno.test("runsByTime() keeps those dates after a prune, and before later runs", () => {
  const runs = [[future, future], [future + 7, 3 * dayMs], [future + 14, 10 * dayMs], [now, now]]
    .map(([at = 0, writtenAt = 0]) => ({ at, writtenAt }));
  assert.deepEqual([...runsByTime(runs, now).keys()], [now, future, 3 * dayMs, 10 * dayMs]);
});

Deno.test("withNews() clears the error of a prune, and no other, after a later prune", () => {
  for (const step of [{ failedStep: "prune" }, {}]) {
    const run = { id: "a", state: "done", error: "It failed", ...step } as const;
    const failed = withNews(undefined, { news: { target: "t", run }, now });
    const pruned = withNews(failed, { news: { target: "t", hasPruned: true }, now: future });
    assert.deepEqual([pruned.since, !lastFault(pruned, future)], [now, "failedStep" in step]);
  }
});
