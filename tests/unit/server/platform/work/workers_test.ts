import assert from "node:assert/strict";
import { Workers } from "../../../../../server/platform/work/workers.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../sim/world/simulate.ts";
import { conditionsWith } from "../../../../worker_conditions.ts";

const [minute, day] = [60_000, 86_400_000];

/** Starts a periodic task that always has more to do, on a node with these troubles. */
function startTask(troubles: Set<string>) {
  const calls = { steps: 0, waits: 0 };
  const workers = new Workers({
    conditions: conditionsWith((trouble) => troubles.has(trouble)),
    onFailed: (_, error) => assert.ifError(error),
  });
  workers.start({
    name: "task",
    needs: ["isOnDuty", "mayDelete"],
    everyMs: minute,
    overdueMs: () => day,
    async step() {
      calls.steps++;
      await waitFor(1_000);
      return { more: true, progress: "deleting" };
    },
    whileWaiting: () => void calls.waits++,
  });
  const run = async (minutes: number) => {
    for (let left = minutes; left > 0; left--) {
      await waitFor(minute);
      workers.reviewTasks(performance.now());
    }
    const [{ progress, waitsFor }] = workers.snapshot();
    return { progress, waitsFor, overdue: workers.overdueTasks().map(({ reason }) => reason) };
  };
  return { calls, run, [Symbol.asyncDispose]: () => workers.stop() };
}

simulatedTest("a worker does not run while a condition is missing, and names it", async () => {
  const troubles = new Set(["no quorum", "wrong clock"]);
  await using task = startTask(troubles);
  assert.deepEqual(await task.run(2), {
    progress: "waiting: the node cannot reach a quorum",
    waitsFor: "hasQuorum",
    overdue: [],
  });
  troubles.delete("no quorum");
  assert.equal((await task.run(2)).waitsFor, "isClockRight");
  assert.equal(task.calls.steps, 0);
  assert.ok(task.calls.waits > 0);

  troubles.clear();
  assert.deepEqual(await task.run(2), { progress: "deleting", waitsFor: undefined, overdue: [] });

  // A worker with more to do is checked before each step, too.
  troubles.add("unchecked");
  const { steps } = task.calls;
  assert.equal((await task.run(2)).waitsFor, "isDatabaseChecked");
  assert.equal(task.calls.steps, steps);
});

simulatedTest("an overdue task gives its missing condition as the reason", async (_, world) => {
  world.limitMs = day;
  const troubles = new Set(["not synced"]);
  await using task = startTask(troubles);
  await task.run(1);
  world.epochMs += 2 * day;
  const { progress, overdue } = await task.run(12);
  assert.deepEqual(overdue, ["the file catalog is not synchronized yet"]);
  assert.equal(progress, `waiting: ${overdue[0]}`);

  troubles.add("off duty");
  assert.deepEqual(await task.run(2), {
    progress: "another node is responsible",
    waitsFor: "isOnDuty",
    overdue: [],
  });
  assert.equal(task.calls.steps, 0);
});

simulatedTest("a waiting worker shows the condition that is missing now", async () => {
  const troubles = new Set(["no quorum", "wrong clock"]);
  await using task = startTask(troubles);
  await waitFor(1_000);
  assert.equal((await task.run(0)).waitsFor, "hasQuorum");
  troubles.delete("no quorum");
  assert.equal((await task.run(0)).waitsFor, "isClockRight");
  troubles.clear();
  const { progress, waitsFor } = await task.run(0);
  assert.deepEqual([progress, waitsFor], ["ready for its next run", undefined]);
  assert.deepEqual(task.calls, { steps: 0, waits: 1 });
});
