// A rolling restart of simulated nodes, in virtual time.

import assert from "node:assert/strict";
import type { JobRun } from "../../../../../../server/engine/upkeep/admin/jobs.ts";
import { runRestart } from "../../../../../../server/engine/upkeep/admin/restart_job.ts";
import type { CallNode } from "../../../../../../shared/upkeep/admin/node_calls.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";

/** Restarts three nodes that need `startMs` to become ready, and records when each restarted. */
function roll(
  startMs: Record<string, number>,
  restarts: Map<string, number>,
  lostRequests = 0,
): Promise<void> {
  let now = 0;
  const call = (id: string, name: string): Promise<unknown> => {
    if (name === "restart.now" && lostRequests-- > 0) {
      return Promise.reject(new SkyringError("unavailable", "lost"));
    }
    if (name === "restart.now") restarts.set(id, now);
    const at = restarts.get(id);
    const isReady = at === undefined || now >= at + (startMs[id] ?? 0);
    return Promise.resolve({ bootId: at === undefined ? "old" : "new", isReady, seesAll: true });
  };
  const run: Partial<JobRun> = {
    params: { starts: "a:old,b:old,c:old" },
    signal: new AbortController().signal,
    report() {},
  };
  return runRestart({
    call: call as CallNode,
    nodes: () => ["a", "b", "c"].map((id) => ({ id, name: id })),
    clock: { now: () => now, sleep: (ms) => Promise.resolve(void (now += ms)) },
  }, run as JobRun);
}

Deno.test("runRestart() repeats a request that was lost", async () => {
  const restarts = new Map<string, number>();
  await roll({}, restarts, 2);
  assert.deepEqual([...restarts.keys()], ["a", "b", "c"]);
});

Deno.test("runRestart() waits for each node, and stops at one that does not return", async () => {
  const restarts = new Map<string, number>();
  await assert.rejects(roll({ a: 60_000, b: Infinity }, restarts), /b did not become ready/);
  assert.deepEqual([...restarts], [["a", 0], ["b", 60_000]]);
});
