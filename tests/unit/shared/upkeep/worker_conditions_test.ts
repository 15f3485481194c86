// Pins what stops each worker that deletes, so that a removed condition fails the gate.

import assert from "node:assert/strict";
import { createAccountWorker } from "../../../../server/engine/access/people/account_work.ts";
import { guardedStep } from "../../../../server/platform/work/workers.ts";
import { declaredWorkers } from "../../../manual/worker_tables.ts";
import { conditionsWith, troubles } from "../../../worker_conditions.ts";

const stopsWrites = ["no member", "no quorum", "paused", "restored", "not synced"];
const stopsDeletions = [...stopsWrites, "wrong clock", "unchecked"];
/** Without a roster, no node is on duty. */
const stopsDuty = ["no roster", "off duty"];

/** For each worker that deletes, replaces or protects data, all the troubles that must stop it. */
const stoppedBy = {
  "collector": [...stopsDeletions, "rebuilding", "handing off"],
  "trim": [...stopsDeletions, "handing off"],
  "sets": [...stopsDeletions, "handing off"],
  "expiry": [...stopsDeletions, ...stopsDuty],
  "versions": [...stopsDeletions, ...stopsDuty],
  "old records": [...stopsDeletions, ...stopsDuty],
  "conversion": [...stopsWrites, ...stopsDuty],
  "holds": ["no member", "no quorum", ...stopsDuty],
  "jobs": stopsWrites,
  "commands": stopsWrites,
  "accounts": stopsWrites,
  "access keys": ["no member", "not synced"],
  "repair": [...stopsWrites, "unchecked", "handing off"],
  "references": ["no roster", "not synced"],
  "compactor": ["unchecked"],
  "old checksums": ["unchecked"],
  "record scrub": ["no roster", "unchecked"],
  "rollback watch": stopsWrites,
  "record sweep": ["unchecked", "not ready", "cannot vote"],
  "snapshots": ["no member", "not synced", "merging", "rebuilding", "unchecked"],
};

const withOnly = (trouble: string) => conditionsWith((one) => one === trouble);

Deno.test("each trouble makes its own condition false, and no condition fails without one", () => {
  for (const [trouble, name] of Object.entries(troubles)) {
    assert.equal(withOnly(trouble).missing([name])?.name, name);
    assert.ok(conditionsWith().hold([name]), name);
  }
});

Deno.test("each worker that deletes keeps all its conditions", () => {
  const workers = declaredWorkers();
  for (const [name, expected] of Object.entries(stoppedBy)) {
    const needs = workers.find((worker) => worker.name === name)?.needs ?? [];
    const found = Object.keys(troubles).filter((trouble) => !withOnly(trouble).hold(needs));
    assert.deepEqual(found.toSorted(), expected.toSorted(), name);
  }
  for (const { name, needs } of workers) {
    assert.ok(!needs.includes("mayDelete") || name in stoppedBy, `list "${name}" in this test`);
  }
});

Deno.test("only a node that is on duty and may delete drops old tickets", async () => {
  const stoppers = [];
  for (const trouble of Object.keys(troubles)) {
    const [conditions, done] = [withOnly(trouble), new Set()];
    const worker = createAccountWorker({
      conditions,
      tabs: { connected: () => (done.add("tabs"), []) },
      accounts: {
        options: { now: Date.now, isInStep: () => true },
        directory: () => ({ users: new Map(), isUsed: false }),
        tabLogins: { publish() {}, dropOld: () => done.add("drop") },
        storeUses() {},
      },
    });
    await guardedStep(worker, conditions)(new AbortController().signal, false, { completedAt: 0 });
    assert.ok(done.has("tabs"), `revoked tabs are disconnected despite: ${trouble}`);
    if (!done.has("drop")) stoppers.push(trouble);
  }
  assert.deepEqual(stoppers.toSorted(), [...stopsDeletions, ...stopsDuty].toSorted());
});
