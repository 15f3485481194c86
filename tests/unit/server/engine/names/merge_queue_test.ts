import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { MergeQueue } from "../../../../../server/engine/names/merge_queue.ts";
import { entry } from "./catalog_nodes.ts";

/** A queue that notes the number of entries in each commit. Entries named "old" change nothing. */
function createQueue() {
  const commits: number[] = [];
  const queue = new MergeQueue(async (merges) => {
    const entries = merges.flatMap((merge) => merge.entries);
    await turn();
    if (entries.some(({ key }) => key.name === "bad")) throw new Error("Cannot write");
    commits.push(entries.length);
    return entries.filter(({ key }) => key.name !== "old").map((one) => ({ entry: one }));
  });
  const add = (name: string, isUrgent: boolean) =>
    queue.add({ entries: [entry(name, 1)], era: 0 }, isUrgent)
      .then((changes) => changes.map((change) => change.entry.key.name));
  return { queue, commits, add };
}

Deno.test("MergeQueue commits merges that are not urgent by itself, together", async () => {
  const { commits, add } = createQueue();
  const changes = await Promise.all([add("a", false), add("old", false), add("b", false)]);
  assert.deepEqual([changes, commits], [[["a"], [], ["b"]], [3]]);
});

Deno.test("MergeQueue.settled() commits all that gathers, however much it is", async () => {
  const { queue, commits, add } = createQueue();
  for (let at = 0; at < 1_200; at++) void add(`key ${at}`, false);
  await queue.settled();
  assert.deepEqual(commits, [500, 500, 200]);
});

Deno.test("MergeQueue takes waiting merges along, and goes on after a failure", async () => {
  const { commits, add } = createQueue();
  const ended = await Promise.allSettled([add("a", false), add("bad", true)]);
  assert.deepEqual(ended.map(({ status }) => status), ["rejected", "rejected"]);
  assert.deepEqual([await add("b", true), commits], [["b"], [1]]);
});
