// A leave and a resize each plan where a node's blocks go, so they must not run together.

import assert from "node:assert/strict";
import { createLocalActions } from "../../../../../../server/engine/upkeep/admin/local_actions.ts";

Deno.test("a running leave that keeps the data does not pass for leave --erase", async () => {
  const running = { snapshot: { id: "1", what: "remove n1" }, params: {} };
  const actions = createLocalActions({ jobs: { register() {}, unfinished: () => [running] } });
  const order = { kind: "leave", erase: true };
  await assert.rejects(actions.obey(order), /Cannot leave and erase: "remove n1" is in progress/);
  running.params = { erase: true };
  assert.equal((await actions.obey(order)).job.id, "1");
});

for (
  const [running, kind] of [["leave", "resize"], ["capacity", "resize"], ["capacity", "leave"]]
) {
  Deno.test(`a node refuses to ${kind} during a ${running} job, even with force`, async () => {
    const jobs = {
      register() {},
      unfinished: (wanted) => wanted === running ? [{ snapshot: { id: "1", what: running } }] : [],
      start: () => assert.fail("a second job was started"),
    };
    const actions = createLocalActions({ jobs, name: "n1" });
    await assert.rejects(actions.obey({ kind, bytes: 1, force: true }), /is in progress/);
  });
}
