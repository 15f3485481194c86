// Lanes on a thread whose speed the test sets, in virtual time.

import assert from "node:assert/strict";
import { forEachPaced } from "../../../../../server/platform/work/paced_lanes.ts";
import { pauseMs } from "../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../sim/world/simulate.ts";

const items = Array.from({ length: 3_000 }, (_, at) => at);

/** Runs all items in shared commits. Each takes `costMs` of the thread before its commit. */
async function run(costMs: (item: number) => number) {
  using cleanup = new DisposableStack();
  const now = performance.now.bind(performance);
  const own = Object.getOwnPropertyDescriptor(performance, "now");
  let [busyMs, turnMs] = [0, 0];
  Object.defineProperty(performance, "now", { value: () => now() + busyMs, configurable: true });
  cleanup.defer(() => {
    if (own) Object.defineProperty(performance, "now", own);
    else Reflect.deleteProperty(performance, "now");
  });
  const [done, turns] = [new Array<number>(), new Array<number>()];
  let commit: Promise<unknown> | undefined;
  await forEachPaced(items, 256, async (item) => {
    busyMs += costMs(item);
    turnMs += costMs(item);
    await (commit ??= waitFor(150).then(() => {
      turns.push(turnMs);
      [commit, turnMs] = [undefined, 0];
    }));
    done.push(item);
  });
  assert.deepEqual(done.toSorted((one, other) => one - other), items);
  return turns;
}

simulatedTest("forEachPaced() keeps each turn shorter than a pause", async () => {
  assert.equal((await run(() => 0.1)).length, Math.ceil(items.length / 256));
  // All lanes together would take five seconds.
  assert.ok(Math.max(...await run(() => 20)) < pauseMs / 2);
  const slowingDown = await run((item) => item / 100);
  assert.ok(Math.max(...slowingDown) < pauseMs / 2);
  const recovering = await run((item) => item < 100 ? 20 : 0.1);
  assert.ok(recovering.length < 50, `${recovering.length} commits`);
});

simulatedTest("forEachPaced() starts nothing after a failure, and waits for the rest", async () => {
  const [failure, counts] = [new Error("failed"), { begun: 0, ended: 0 }];
  const work = async (item: number) => {
    counts.begun++;
    await waitFor(item === 3 ? 10 : 500);
    counts.ended++;
    if (item === 3) throw failure;
  };
  await assert.rejects(forEachPaced(items, 64, work), failure);
  assert.deepEqual(counts, { begun: 64, ended: 64 });
  await forEachPaced([], 64, () => assert.fail("there is no item"));
});
