// Two jobs for one folder, started through different nodes at almost the same moment.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { repetitions } from "../repetitions.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const files = ["a", "b", "sub/c", "sub/d"];

type Job = (node: LocalNode, top: string) => Promise<Response>;
const move = (from: string, to: string): Job => (node, top) =>
  node.fetch("/api/moves", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ from: top + from, to: top + to }),
  });
const remove = (name: string): Job => (node, top) =>
  node.fetch(`/api/folders?name=${top}${name}`, { method: "DELETE" });

const inside = (folder: string, names = files) => names.map((name) => folder + name);
const renamed = { live: inside("new/"), trash: [] };

/** Each race with what it leaves if only the first job succeeds, only the second, or both. */
const races = [
  {
    jobs: [move("old/", "new/"), remove("old/")],
    ends: { first: renamed, second: { live: [], trash: inside("old/") } },
  },
  {
    jobs: [move("old/", "new/"), move("old/", "other/")],
    ends: { first: renamed, second: { live: inside("other/"), trash: [] } },
  },
  {
    jobs: [move("old/", "new/"), remove("old/sub/")],
    ends: {
      first: renamed,
      second: { live: inside("old/", ["a", "b"]), trash: inside("old/sub/", ["c", "d"]) },
      both: { live: inside("new/", ["a", "b"]), trash: inside("new/sub/", ["c", "d"]) },
    },
  },
];

simulatedTest("of two jobs that race for a folder, one fails and changes nothing", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [one, other] = [pool.node(0), pool.node(1)];
  const namesAt = async (path: string, top: string) =>
    (await pool.node(2).json(`${path}?prefix=${top}`)).items
      .map(({ name }) => name.slice(top.length)).filter((name) => name !== "").sort();
  const delaysMs = repetitions({ gate: [0, 5], exhaustive: [0, 1, 2, 3, 5, 8, 12, 20, 35, 60] });
  let round = 0;
  for (const { jobs, ends } of races) {
    for (const [delayMs, late] of delaysMs.flatMap((ms) => [[ms, 0], [ms, 1]])) {
      const top = `race${round++}/`;
      for (const name of inside(`${top}old/`)) {
        await one.json(`/api/files/${name}`, { method: "PUT", body: name });
      }
      const statuses = await Promise.all(jobs.map(async (job, index) => {
        if (index === late) await waitFor(delayMs);
        const response = await job([one, other][index], top);
        await response.body?.cancel();
        return response.status;
      }));
      const [first, second] = statuses.map((status) => status < 300);
      const winner = first && second ? "both" : first ? "first" : "second";
      assert.deepEqual(
        { live: await namesAt("/api/files", top), trash: await namesAt("/api/trash", top) },
        ends[winner],
        `${top} after ${delayMs} ms: ${statuses}`,
      );
      for (const status of statuses) assert.ok(status < 300 || [404, 409].includes(status));
    }
  }
});
