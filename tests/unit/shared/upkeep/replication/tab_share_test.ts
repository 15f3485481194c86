// Which blocks repair gives to tabs.

import assert from "node:assert/strict";
import { haveCidsMax } from "../../../../../shared/base/limits.ts";
import { assignToTabs, tabCandidates } from "../../../../../shared/upkeep/replication/tab_share.ts";

const job = (kind: "leaf" | "inner", holders: number, need = 1) => (
  { block: { kind }, holders: new Array(holders).fill("node"), need }
);

Deno.test("tabCandidates() keeps only leaves with a copy or shard to spare", () => {
  const spare = [job("leaf", 2), job("leaf", 5, 4)];
  const others = [job("leaf", 1), job("leaf", 4, 4), job("inner", 3)];
  assert.deepEqual(tabCandidates([...others, ...spare]), spare);
  assert.equal(tabCandidates(new Array(5_000).fill(job("leaf", 2))).length, haveCidsMax);
});

Deno.test("assignToTabs() gives tabs a quarter, however the blocks are batched", () => {
  for (const batch of [1, 2, 3, 5, 60]) {
    let [owed, total] = [0, 0];
    for (let done = 0; done < 60; done += batch) {
      const jobs = Array.from({ length: batch }, (_, index) => index);
      const result = assignToTabs(jobs, { holders: jobs.map(() => ["tab"]), owed });
      [owed, total] = [result.owed, total + result.assigned.size];
    }
    assert.equal(total, 15, `batches of ${batch}`);
  }
});

Deno.test("assignToTabs() spreads blocks over their tabs, and saves up no share", () => {
  const jobs = Array.from({ length: 12 }, (_, index) => index);
  const holders = [[], ["a", "b"], ["a", "b"], [], ["b"], ["a"]];
  const { assigned } = assignToTabs(jobs, { holders, owed: 0 });
  assert.deepEqual([...assigned], [[1, "a"], [2, "b"], [4, "b"]]);
  assert.equal(assignToTabs(jobs, { holders: [], owed: 0 }).owed, 0);
});
