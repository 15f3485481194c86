import assert from "node:assert/strict";
import {
  doubtAbout,
  droppedOldRuns,
  droppedRuns,
  type KeptRun,
  parseKeepRule,
} from "../../../../shared/backup/keep_rule.ts";

const dayMs = 86_400_000;

function runAt(at: number, more: Partial<KeptRun> = {}): KeptRun {
  return { at, localAt: at, files: 1_000, isComplete: true, ...more };
}

function keptOf(runs: readonly KeptRun[], rule: string): KeptRun[] {
  const dropped = droppedRuns(runs, parseKeepRule(rule) ?? assert.fail(rule));
  return runs.filter(({ at }) => !dropped.includes(at));
}

Deno.test("parseKeepRule() takes counts with units, and nothing that would keep no run", () => {
  assert.deepEqual(parseKeepRule("3, 24h,7d,4w,12mo,2y"), {
    runs: 3,
    h: 24,
    d: 7,
    w: 4,
    mo: 12,
    y: 2,
  });
  for (const text of ["", "0", "0d", "7d,", "7d,3d", "12m", "1.5d", "-1", "d"]) {
    assert.equal(parseKeepRule(text), undefined, text);
  }
});

Deno.test("droppedRuns() leaves the last run of each day, week and month, when used daily", () => {
  let runs: KeptRun[] = [];
  for (let at = Date.parse("2025-01-01T03:00Z"); at < Date.parse("2026-03-12"); at += dayMs) {
    runs = keptOf([runAt(at), ...runs], "3d,3w,4mo,2y");
  }
  assert.deepEqual(runs.map(({ at }) => new Date(at).toISOString().slice(0, 10)), [
    ...["2026-03-11", "2026-03-10", "2026-03-09", "2026-03-08", "2026-03-01"],
    ...["2026-02-28", "2026-01-31", "2025-12-31"],
  ]);
});

Deno.test("droppedRuns() counts no pause, and lets no incomplete run push a complete one out", () => {
  const runs = [900, 3, 2, 1].map((day) => runAt(day * dayMs, { isComplete: day < 3 }));
  assert.deepEqual(keptOf(runs, "2d"), runs);
  assert.deepEqual(keptOf(runs, "1"), [runs[0], runs[2]]);
});

Deno.test("doubtAbout() lasts for a week after the pool has shrunk, and sees a wrong clock", () => {
  const after = (days: number) => [
    runAt((100 + days) * dayMs + 1, { files: 10 }),
    runAt(100 * dayMs, { files: 10 }),
    runAt(dayMs),
  ];
  assert.match(doubtAbout(after(6), Infinity) ?? "", /shrunk from 1000 to 10 files/);
  assert.equal(doubtAbout(after(7), Infinity), undefined);
  assert.match(doubtAbout(after(7), 0) ?? "", /in the future/);
});

Deno.test("droppedOldRuns() keeps young runs, and lets no run from the future displace one", () => {
  const runs = [400, 20, 10, 1].map((days) => runAt(days * dayMs));
  const droppedOn = (days: number) =>
    droppedOldRuns(runs, { keep: { d: 1 }, minAge: { ms: 15 * dayMs, now: days * dayMs } })
      .map((at) => at / dayMs);
  assert.deepEqual([21, 40, 400].map(droppedOn), [[1], [10, 1], [20, 10, 1]]);
});

Deno.test("doubtAbout() distrusts a small run of another pool, however few files there were", () => {
  const after = (pool: string) => [runAt(2, { files: 1, pool }), runAt(1, { files: 9, pool: "a" })];
  assert.equal(doubtAbout(after("a"), 2), undefined);
  assert.match(doubtAbout(after("b"), 2) ?? "", /shrunk from 9 to 1/);
});
