// The client polls a job through an outage of its node, but not after an abort.

import assert from "node:assert/strict";
import { SkyringClient } from "../../../web/client/skyring_client.ts";

type Start = (client: SkyringClient, options: { onProgress(): void }) => Promise<unknown>;

const starts: Readonly<Record<string, Start>> = {
  "folders.copy()": ({ folders }, options) => folders.copy("a/", "b/", options),
  "undo.restore()": ({ files }, options) => files.undo.restore("a/", 1, options),
};
const blocks = { done: 0, total: 9 };
const job = { id: "1", state: "running", note: "", blocks, error: null, startedAt: 1 };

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
