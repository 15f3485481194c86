// Ctrl-C must stop a large purge or restore of the trash, although the pool runs it as a job.

import assert from "node:assert/strict";
import { takeOverAfterMs } from "../../server/engine/jobs/bulk/bulk_jobs.ts";
import { BulkRun } from "../../server/engine/jobs/bulk/bulk_run.ts";
import { JobRecords } from "../../server/engine/jobs/bulk/job_records.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { orAborted, waitFor } from "../../shared/peer/wait.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest("Ctrl-C cancels a member's trash job, even before its ID is known", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const headers = { "content-type": "application/json" };
  const post = (path: string, value: object) =>
    node.json(path, { method: "POST", headers, body: JSON.stringify(value) });
  await post("/api/users", { name: "anna" });
  // A hold would keep the files, whether or not the job is cancelled.
  await node.json("/api/buckets/anna", { method: "PATCH", headers, body: '{"hold":false}' });
  const { secret: token } = await post("/api/users/anna/keys", { label: "laptop" });
  const { files, folders } = new SkyringClient(node.url, { token });
  for (let index = 0; index < 205; index++) await files.put(`anna/d/${index}`, "x");
  await folders.delete("anna/d/");
  const countTrash = async () => (await Array.fromAsync(files.trash.list())).length;
  const before = await countTrash();

  const cases = [
    { flag: "--empty", afterMs: 3_000, message: /cancelled job/ },
    { flag: "--restore", afterMs: 3_000, message: /cancelled job/ },
    { flag: "--empty", afterMs: 500, message: /check with skyring jobs/ },
    // A full pool cannot record the job, and responds only at its end.
    { flag: "--empty", afterMs: 3_000, message: /check with skyring jobs/, isFull: true },
  ];
  for (const { flag, afterMs, message, isFull } of cases) {
    using overrides = new Overrides();
    const stop = new AbortController();
    const { retry } = BulkRun.prototype;
    const delay = waitFor(5_000);
    // Delays the job's first page until after the interrupt.
    overrides.methods(BulkRun.prototype, {
      async retry(_, work) {
        await orAborted(delay, this.signal);
        return await retry.call(this, work);
      },
    });
    if (isFull) {
      const create = () => Promise.reject(new SkyringError("metadata_full", "Cannot write"));
      overrides.methods(JobRecords.prototype, { create });
    }
    setTimeout(() => stop.abort(), afterMs);
    const options = { url: node.url, token, folder: pool.folder, stop };
    const consent = flag === "--empty" ? ["--force"] : [];
    const { text } = await runVerb(["trash", flag, ...consent, "anna"], options);
    await waitFor(takeOverAfterMs);
    assert.equal(await countTrash(), before, `${flag} after ${afterMs} ms`);
    assert.match(text, message);
    assert.deepEqual((await node.json("/api/status")).jobs, []);
  }
});
