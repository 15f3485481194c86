// The storage of a round's plan. The sync simulator tests recovery from it.

import assert from "node:assert/strict";
import { clearPlan, recordPlan, recoverSteps } from "../../../../server/sync/interrupted_steps.ts";
import { StateDatabase, within } from "../../../../server/sync/state_database.ts";
import type { Pass } from "../../../../server/sync/sync_pass.ts";
import { commitState, loadState } from "../../../../server/sync/sync_state.ts";
import type { Survey } from "../../../../server/sync/sync_survey.ts";

function planDownloads(pass: Pass, names: string[], isNested = false): void {
  const there = new Map(names.map((name) => [name, { cid: name, size: 1 }]));
  const survey = { here: new Map(), there } as Survey;
  const steps = names.map((name) => ({ deed: "pull", name }));
  recordPlan({ ...pass, remote: { poolTime: 0 } }, steps, { survey, isNested });
  commitState(pass.state);
}

Deno.test("a small save neither rewrites nor removes the plan of a large round", () => {
  using database = new StateDatabase(":memory:");
  const pass = { state: loadState(database) } as Pass;
  planDownloads(pass, Array.from({ length: 500 }, (_, at) => `file-${at}`));
  const before = database.number("SELECT total_changes()");
  planDownloads(pass, ["save"], true);
  clearPlan(pass, { isNested: true });
  commitState(pass.state);
  assert.equal(database.number("SELECT total_changes()") - before, 2);
  assert.equal(database.settings.names(...within("plan/")).length, 500);
  assert.ok(loadState(database).hasPlan);
});

Deno.test("a plan is discarded after 0.7.0 has saved the state", async () => {
  using database = new StateDatabase(":memory:");
  planDownloads({ state: loadState(database) } as Pass, ["file"]);
  database.run("UPDATE settings SET json = json_remove(json, '$.hasPlan')");
  database.local.where = () => assert.fail("the outdated plan was used");
  await recoverSteps({ state: loadState(database) } as Pass);
  assert.deepEqual(database.settings.names(...within("plan/")), []);
});
