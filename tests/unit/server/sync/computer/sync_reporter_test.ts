// What `sync` reports to the pool, and when.

import assert from "node:assert/strict";
import { mock } from "node:test";
import * as v from "valibot";
import { reportOf } from "../../../../../server/sync/computer/status_report.ts";
import { SyncReporter } from "../../../../../server/sync/computer/sync_reporter.ts";
import type { SyncStatus } from "../../../../../server/sync/sync_host.ts";
import { httpJsonBytesMax } from "../../../../../shared/base/limits.ts";
import {
  computerState,
  type SyncReport,
  syncReportEveryMs,
  syncReportShape,
} from "../../../../../shared/team/computers/sync_report.ts";

const idle: SyncStatus = {
  phase: "idle",
  folder: "a",
  failed: [],
  conflicts: [],
  questions: [],
  remarks: [],
};
const overview = { id: "a", root: "/a", options: {}, isStarting: false };

Deno.test("SyncReporter never makes a hanging pass look healthy", async () => {
  let [status, time] = [idle, 0];
  const reports: SyncReport[] = [];
  const reporter = new SyncReporter({
    read: () => reportOf([status], overview),
    post: (report) => Promise.resolve(reports.push(report)),
    now: () => time,
  });
  const stay = async (phase: SyncStatus["phase"], ms: number) => {
    status = { ...status, phase };
    reporter.schedule();
    for (const end = time + ms; time < end;) {
      time += 1_000;
      mock.timers.tick(1_000);
      for (let turn = 0; turn < 9; turn++) await Promise.resolve();
    }
    return reports.splice(0);
  };
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    assert.equal((await stay("idle", 1.5 * syncReportEveryMs)).length, 2);
    assert.deepEqual([await stay("scanning", 1_000), await stay("idle", 9_000)], [[], []]);
    const during = await stay("scanning", 4 * syncReportEveryMs);
    const stalled = during.map(({ details }) => details?.isStalled);
    assert.deepEqual(stalled, [false, false, false, true]);
    assert.equal((await stay("idle", 9_000)).length, 1);
    await reporter.close();
    assert.deepEqual(reports.map(({ details }) => details?.hasExited), [true]);
  } finally {
    mock.timers.reset();
  }
});

Deno.test("reportOf() fits a request", () => {
  const name = "秘".repeat(1_000);
  const statuses = Array.from({ length: 200 }, (): SyncStatus => ({
    phase: "error",
    error: new Error(name),
    folder: name,
    failed: [{ name, error: new Error(name) }],
    conflicts: [name],
    remarks: [name],
    questions: [{ kind: "deletion", id: "a", text: name, choices: [] }],
  }));
  const report = v.parse(syncReportShape, reportOf(statuses, { ...overview, root: name }));
  assert.ok(new Blob([JSON.stringify(report)]).size < httpJsonBytesMax / 2);
  assert.deepEqual([report.failed, report.details?.conflictCount], [200, 200]);
});

Deno.test("a computer with a postponed file is syncing, unless another file has failed", () => {
  const stateWith = (change: Partial<SyncStatus>) => {
    const idle = { folder: "a", failed: [], conflicts: [], questions: [], remarks: [] };
    const overview = { id: "1", root: "/a", options: {}, isStarting: false };
    const report = reportOf([{ phase: "idle", ...idle, ...change }], overview);
    return computerState({ report, seenAt: 0 }, 0);
  };
  assert.equal(stateWith({ postponed: 0 }), "synced");
  assert.equal(stateWith({ postponed: 1 }), "syncing");
  assert.equal(stateWith({ postponed: 1, failed: [{ name: "a/b", error: "no" }] }), "failing");
});

Deno.test("reportOf() does not count an unsaved state as a file, but still reports it", () => {
  const countsWith = (...names: string[]) => {
    const failed = names.map((name) => ({ name, error: new Error("disk is full") }));
    const report = reportOf([{ ...idle, failed }], overview);
    return [report.failed, report.details?.errors.length, computerState({ report, seenAt: 0 }, 0)];
  };
  assert.deepEqual(countsWith("b.txt", "/a"), [1, 2, "failing"]);
  assert.deepEqual(countsWith("/a"), [0, 1, "failing"]);
});
