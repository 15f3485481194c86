import assert from "node:assert/strict";
import {
  activityMigrations,
  restoreActivity,
} from "../../../../../../server/engine/cluster/membership/saved_activity.ts";
import { PoolHistory } from "../../../../../../shared/cluster/membership/pool_history.ts";
import { type JobSnapshot, newSnapshot } from "../../../../../../shared/upkeep/admin/job.ts";
import { memoryDatabase } from "../../files/real_pool.ts";

Deno.test("restoreActivity() brings back node events and the finished jobs of others", async () => {
  const database = memoryDatabase({ name: "activity", steps: [activityMigrations.additions] });
  const start = () => {
    const [history, jobs] = [new PoolHistory(), [] as JobSnapshot[]];
    const reported = { told: () => jobs, note: (job: JobSnapshot) => void jobs.push(job) };
    return { history, jobs, save: restoreActivity({ database, history, reported }) };
  };
  const node = (id: string, name = id) => ({ id, name, state: "alive", isLeaving: false } as const);
  const first = start();
  const id = "12D3KooW3cAf9p9v";
  const moments = [[node("a")], [node("a"), node(id, "3cAf9p9v")], [node("a"), node(id, "attic")]];
  for (const [now, nodes] of [...moments, [node("a")]].entries()) {
    first.history.look({ now, nodes, copies: null });
  }
  assert.deepEqual(first.history.minutes()[0].came, ["attic"]);
  const title = { id: "0123456789abcdef", what: "retire attic", node: id, name: "attic" };
  const running = newSnapshot({ ...title, kind: "leave", startedAt: 1 });
  first.jobs.push({ ...running, state: "done" }, running);
  await first.save();
  const second = start();
  assert.deepEqual(second.jobs, [first.jobs[0]]);
  assert.deepEqual(
    second.history.incidents().map(({ kind, name }) => `${name} ${kind}`),
    ["attic left", "attic joined"],
  );
});
