// Joins through a node that is too busy to respond in time.

import assert from "node:assert/strict";
import { ReaderThreads } from "../../server/platform/disk/reader_threads.ts";
import { notAdmitted } from "../../server/platform/net/dial_refusal.ts";
import { operationDeadlineMs, slotCount } from "../../shared/base/limits.ts";
import { consensusSettings } from "../../shared/cluster/consensus/consensus.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { SimulatedHost } from "../sim/world/host.ts";
import { Overrides } from "../sim/world/overrides.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest("a handover from a starved node finishes, and delays readiness", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  using overrides = new Overrides();
  const readMs = 3 * operationDeadlineMs;
  const { run } = ReaderThreads.prototype;
  overrides.methods(ReaderThreads.prototype, {
    async run(_, query) {
      if (query.sql.includes("register_row")) await waitFor(readMs);
      return await run.call(this, query);
    },
  });
  const added = await pool.add();
  await waitFor(2.5 * operationDeadlineMs);
  const early = await added.json("/api/status");
  assert.ok(early.arriving > 0 && !early.ready);
  const requests = slotCount / consensusSettings.slotsPerMessage;
  await until("readiness", () => added.look().isReady, { withinMs: requests * readMs });
  assert.equal((await added.json("/api/status")).arriving, 0);
});

simulatedTest("a joining node dials a busy one once at a time, and backs off", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  using overrides = new Overrides();
  const [dialMs, times] = [6_000, [] as number[]];
  overrides.methods(SimulatedHost.prototype, {
    async dial(_, address) {
      times.push(world.now);
      await waitFor(dialMs);
      throw notAdmitted(address, "timeout");
    },
  });
  await pool.add();
  await waitFor(40_000);
  const pauses = times.slice(1).map((at, index) => at - (times[index] ?? 0) - dialMs);
  assert.ok(Math.min(...pauses) > 0 && Math.max(...pauses) >= 8_000, `${pauses}`);
  overrides[Symbol.dispose]();
  await pool.settled();
});
