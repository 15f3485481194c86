// Time limits for simulated pools. Virtual time does not depend on the machine's load, so a test
// can require the times that the manual and the product's constants imply.

import assert from "node:assert/strict";
import { swimPeriodMs, swimSuspicionMinMs } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import type { LocalNode } from "./local_pool.ts";

/** Until a crashed node counts as dead: the wait for a probe, the probe, and a suspicion. */
export const detectionMs = 3 * swimPeriodMs + swimSuspicionMinMs;
/** For one step that needs no timeout: a loop that runs every two seconds, then its report. */
export const reactionMs = 3_000;
/** Until a node has joined: it enters the roster, fetches the catalog, and gets a council seat. */
export const joinMs = 3 * reactionMs;

/** Waits for `work`. @throws if that takes longer than `ms` */
export async function within<Result>(ms: number, work: Promise<Result>): Promise<Result> {
  const startedAt = performance.now();
  const result = await work;
  const tookMs = Math.round(performance.now() - startedAt);
  assert.ok(tookMs <= ms, `This took ${tookMs} ms, but the limit is ${ms} ms`);
  return result;
}

/** Waits until the node's roster has `count` members. */
export async function untilMembers(node: LocalNode, count: number): Promise<void> {
  await until(
    `a roster of ${count} at ${node.name}`,
    async () => (await node.json("/api/status")).roster.members === count,
  );
}
