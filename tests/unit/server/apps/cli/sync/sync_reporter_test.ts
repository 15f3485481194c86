// When `sync` reports to the pool.

import assert from "node:assert/strict";
import { mock } from "node:test";
import type { Command } from "../../../../../../server/apps/cli/base/command.ts";
import { SyncReporter } from "../../../../../../server/apps/cli/sync/sync_reporter.ts";
import type { RunResult, SyncSession } from "../../../../../../server/apps/cli/sync/sync_run.ts";
import { syncReportEveryMs } from "../../../../../../shared/people/sync_report.ts";

Deno.test("SyncReporter repeats its report while idle, but not during a pass", async () => {
  let reports = 0;
  const client = { json: () => Promise.resolve(reports++) };
  const command = { client, args: { flags: new Set() } } as unknown as Command;
  const result = { failed: [] } as unknown as RunResult;
  mock.timers.enable({ apis: ["setInterval"] });
  try {
    using reporter = new SyncReporter(command, { root: "/a", folder: "a" } as SyncSession);
    await reporter.note(result);
    mock.timers.tick(syncReportEveryMs);
    assert.equal(reports, 2);
    reporter.beginPass();
    await reporter.note(result);
    assert.equal(reports, 2, "a short pass adds no report");
    reporter.beginPass();
    mock.timers.tick(4 * syncReportEveryMs);
    assert.equal(reports, 2);
    await reporter.note(result);
    assert.equal(reports, 3, "the overdue report follows the pass");
    await reporter.note({ ...result, refusal: new Error("mass deletion") } as RunResult);
    assert.equal(reports, 4, "changes that are held back are reported at once");
  } finally {
    mock.timers.reset();
  }
});
