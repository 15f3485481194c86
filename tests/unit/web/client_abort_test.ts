// The client polls a job through an outage of its node, but not after an abort.

import assert from "node:assert/strict";
import { jobAnswer } from "../../../shared/api/job_answers.ts";
import { awaitJob, type Job } from "../../../web/client/jobs.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { exampleOf } from "../../answer_example.ts";

type Start = (client: SkyringClient, options: { onProgress(): void }) => Promise<unknown>;

const starts: Readonly<Record<string, Start>> = {
  "folders.copy()": ({ folders }, options) => folders.copy("a/", "b/", options),
  "undo.restore()": ({ files }, options) => files.undo.restore("a/", 1, options),
};
const blocks = { done: 0, total: 9 };
const job = exampleOf(jobAnswer, { id: "1", state: "running", blocks });

for (const [method, start] of Object.entries(starts)) {
  Deno.test(`${method} stops polling when the signal of its client aborts`, async () => {
    const [stop, realFetch] = [new AbortController(), globalThis.fetch];
    globalThis.fetch = (_url, init) =>
      stop.signal.aborted
        ? Promise.reject(init?.signal?.reason)
        : Promise.resolve(Response.json({ ...job, job }));
    const onProgress = () => {
      assert.ok(!stop.signal.aborted, "it polls after the abort");
      stop.abort();
    };
    try {
      const client = new SkyringClient("http://127.0.0.1:7000", { signal: stop.signal });
      await assert.rejects(start(client, { onProgress }), { name: "AbortError" });
    } finally {
      globalThis.fetch = realFetch;
    }
  });
}

Deno.test("awaitJob() waits at the node, retries a failed request, and gives up on silence", async () => {
  const paths: string[] = [];
  const answers = [job, undefined, { ...job, state: "done" }];
  const json = (_method: string, path: string) => {
    const answer = answers[paths.push(path) - 1];
    return answer ? Promise.resolve(answer) : Promise.reject(new Error("offline"));
  };
  const seen: string[] = [];
  const onState = ({ state }: Job) => seen.push(state);
  assert.equal((await awaitJob({ json }, "1", { onState })).state, "done");
  assert.deepEqual(paths, ["/api/jobs/1", "/api/jobs/1?wait=1000", "/api/jobs/1?wait=1000"]);
  assert.deepEqual(seen, ["running"]);
  await assert.rejects(awaitJob({ json }, "1", { onState, silenceMs: 1 }), /offline/);
});
