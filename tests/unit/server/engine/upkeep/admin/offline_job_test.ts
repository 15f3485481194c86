// What other nodes say about a job whose node has gone offline.

import assert from "node:assert/strict";
import { knownJobs } from "../../../../../../server/engine/upkeep/admin/known_jobs.ts";

Deno.test("a job has no remaining time while its node is offline", async () => {
  const node = { id: "b", state: "alive" };
  const job = {
    id: "0123456789abcdef",
    node: "b",
    name: "attic",
    state: "running",
    note: "sending",
    timeLeftMs: 5,
  };
  const known = knownJobs({
    self: "a",
    nodes: () => [node],
    jobs: { list: () => [], get: () => undefined },
    control: { told: () => [job], ask: () => Promise.reject(new Error("no response")) },
  });
  assert.deepEqual(known.jobs(), [job]);
  node.state = "dead";
  const waiting = { ...job, note: "waiting for attic, which is offline", timeLeftMs: null };
  assert.deepEqual(known.jobs(), [waiting]);
  assert.deepEqual(await known.job(job.id), waiting);
  job.state = "done";
  assert.deepEqual(known.jobs(), [job]);
});
