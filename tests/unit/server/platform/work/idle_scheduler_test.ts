// Timers and loops on an idle node, in virtual time.

import assert from "node:assert/strict";
import { createAwakeClock } from "../../../../../server/platform/work/clock.ts";
import {
  activeMs,
  idlePollMs,
  IdleScheduler,
} from "../../../../../server/platform/work/idle_scheduler.ts";
import { Workers } from "../../../../../server/platform/work/workers.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../sim/world/simulate.ts";
import { conditionsWith } from "../../../../worker_conditions.ts";

async function idleScheduler(): Promise<IdleScheduler> {
  const scheduler = new IdleScheduler();
  scheduler.allowIdle();
  await waitFor(activeMs.change);
  return scheduler;
}

simulatedTest("idle loops poll rarely, keep deadlines, and resume on activity", async () => {
  const scheduler = await idleScheduler();
  const workers = new Workers({
    conditions: conditionsWith(),
    onFailed: (name) => assert.fail(name),
    scheduler,
  });
  const steps = { poll: 0, deadline: 0 };
  for (const [name, restMs] of [["poll", undefined], ["deadline", 2_000]] as const) {
    const step = () => Promise.resolve({ more: false, restMs, progress: `${++steps[name]}` });
    workers.start({ name, needs: [], everyMs: 1_000, step });
  }
  await waitFor(3.5 * idlePollMs);
  assert.deepEqual(steps, { poll: 4, deadline: 18 });
  scheduler.noteActivity();
  await waitFor(2);
  assert.equal(steps.poll, 5);
  await waitFor(5_500);
  assert.equal(steps.poll, 10);
  await workers.stop();
});

simulatedTest("an idle timer runs once if another one reports activity", async () => {
  const scheduler = await idleScheduler();
  const delay = { ms: 500, idleMs: 1_000 };
  let runs = 0;
  scheduler.after(delay, () => scheduler.noteActivity());
  scheduler.after(delay, () => runs++);
  await waitFor(idlePollMs);
  assert.equal(runs, 1);
});

simulatedTest("the awake clock counts idle time, and leaves no timer", async (_, world) => {
  const awake = createAwakeClock();
  const stop = awake.watch(await idleScheduler());
  await waitFor(idlePollMs);
  assert.equal(awake.lateMs(), 0);
  stop();
  const { timers } = world.counts;
  await waitFor(idlePollMs);
  assert.equal(world.counts.timers, timers + 1);
});

simulatedTest("a gradual timer slows down after a change, and resumes on activity", async () => {
  const scheduler = new IdleScheduler();
  scheduler.allowIdle();
  const runs = { steady: 0, gradual: 0 };
  const delay = { ms: 500, idleMs: idlePollMs };
  const cancels = [
    scheduler.every(delay, () => runs.steady++),
    scheduler.every({ ...delay, isGradual: true }, () => runs.gradual++),
  ];
  await waitFor(2_200);
  assert.deepEqual(runs, { steady: 4, gradual: 4 });
  await waitFor(25_000);
  assert.deepEqual(runs, { steady: 54, gradual: 15 });
  scheduler.noteActivity("routine");
  await waitFor(1_700);
  assert.equal(runs.gradual, 19);
  for (const cancel of cancels) cancel();
});
