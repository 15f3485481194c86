import assert from "node:assert/strict";
import type { NodeReport } from "../../../../../shared/cluster/membership/node_report.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { now, poolOf } from "./sample_pool.ts";

const withReport = (report: NodeReport) => poolOf("a b c", { of: { b: { report } } });

Deno.test("an emptied block folder and a node without a service are advice, not problems", () => {
  const badBlocks = { found: 9, emptied: 9, unrepaired: 0, lastAt: now };
  const { status, advice = [] } = healthOf(withReport({ badBlocks, noService: true }));
  assert.deepEqual(
    [status, ...advice.map(({ code }) => code)],
    ["ok", "blocks_emptied", "not_a_service"],
  );
  assert.match(
    healthOf(withReport({ badBlocks: { ...badBlocks, found: 10 } })).summary,
    /found 1 damaged/,
  );
});
