import assert from "node:assert/strict";
import { type WorkerOptions, Workers } from "../../../../../server/platform/work/workers.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../sim/world/simulate.ts";
import { conditionsWith } from "../../../../worker_conditions.ts";

const minute = 60_000;
const day = 86_400_000;

/** A node with one periodic task. Each run ends like a crash: its last save is lost. */
function createNode(step: WorkerOptions["step"]) {
  const node = {
    saved: undefined,
    saves: 0,
    async run(minutes: number, { isPaused = false } = {}) {
      let hasPower = true;
      const save = (ledger) => {
        if (hasPower) node.saved = JSON.parse(JSON.stringify(ledger));
        if (hasPower) node.saves++;
        return Promise.resolve();
      };
      const workers = new Workers({
        conditions: conditionsWith(),
        onFailed: () => undefined,
        storage: { saved: node.saved, save },
      });
      workers.start({ name: "task", needs: [], everyMs: minute, overdueMs: () => 7 * day, step });
      workers.setPaused("task", isPaused);
      for (let left = minutes; left >= 0; left--) {
        workers.reviewTasks(performance.now());
        await waitFor(minute);
      }
      const reasons = workers.overdueTasks().map(({ reason }) => reason);
      hasPower = false;
      await workers.stop();
      return reasons;
    },
  };
  return node;
}

simulatedTest("a late task is reported with its reason, despite restarts", async (_, world) => {
  world.limitMs = day;
  const startedAt = Date.now();
  let outcome = () => ({});
  const node = createNode(() =>
    Promise.resolve({ more: false, progress: "no peer", ...outcome() })
  );
  assert.deepEqual(await node.run(20), []);
  world.epochMs += 8 * day;
  assert.deepEqual(await node.run(6), [], "it first gets time to catch up");
  assert.deepEqual(await node.run(6), ["no peer"]);
  assert.deepEqual(await node.run(1, { isPaused: true }), ["the worker is paused"]);
  outcome = () => assert.fail("a bad disk");
  assert.deepEqual(await node.run(1), ["a bad disk"]);
  outcome = () => ({ completedAt: startedAt });
  assert.deepEqual(await node.run(1), ["the node runs under 1 % of the time"]);
  outcome = () => ({ completedAt: Date.now() });
  assert.deepEqual(await node.run(1), []);
  outcome = () => ({});
  world.epochMs -= 300 * day;
  await node.run(1);
  world.epochMs += 8 * day;
  assert.deepEqual(await node.run(11), ["no peer"], "a clock that was ahead hides nothing");
});

simulatedTest("a blocked task runs after the window, and then the disk rests", async (_, world) => {
  world.limitMs = day;
  let completions = 0;
  const node = createNode((_signal, isDiskResting) => {
    const works = !isDiskResting && world.now > 30 * minute;
    if (works) completions++;
    return Promise.resolve({ more: false, progress: "", ...works && { completedAt: Date.now() } });
  });
  await node.run(170);
  assert.deepEqual({ completions, saves: node.saves }, { completions: 1, saves: 1 });
});

simulatedTest("a task resumes from its position after a crash", async () => {
  const positions = [];
  const node = createNode((_signal, _isDiskResting, task) => {
    positions.push(task.position ?? 0);
    task.savePosition(positions.at(-1) + 1);
    return Promise.resolve({ more: false, progress: "" });
  });
  await node.run(10);
  positions.length = 0;
  await node.run(0);
  assert.ok(positions[0] >= 9);
});
