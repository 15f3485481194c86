// Reader threads start on demand, and a node at rest has none.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

/** After the work that follows an upload, but before the maintenance window closes. */
const restMs = 240_000;

simulatedTest("reader threads end at rest, even if a client polls for changes", async () => {
  const readers = new Set<Worker>();
  class CountedWorker extends Worker {
    constructor(url: URL, options: WorkerOptions) {
      super(url, options);
      if (url.pathname.endsWith("reader_worker.ts")) readers.add(this);
    }

    override terminate(): void {
      readers.delete(this);
      super.terminate();
    }
  }
  using overrides = new Overrides();
  overrides.value(globalThis, "Worker", CountedWorker);
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await node.json("/api/files/a/file", { method: "PUT", body: "content" });
  const { cursor } = await node.json("/api/changes");
  for (let waitedMs = 0; waitedMs < restMs; waitedMs += 10_000) {
    assert.deepEqual((await node.json(`/api/changes?cursor=${cursor}`)).items, []);
    await waitFor(10_000);
  }
  assert.equal(readers.size, 0);
  assert.equal(await (await node.fetch("/api/files/a/file")).text(), "content");
  assert.equal(readers.size, 0, "a recent block needs no query");
  assert.equal((await node.json("/api/files?prefix=a/")).items.length, 1);
  assert.equal(readers.size, 1);
});
