import assert from "node:assert/strict";
import {
  diskBudgetOf,
  diskShareOf,
  mayChangeShare,
  nextShareOf,
} from "../../../../../shared/upkeep/admin/disk_share.ts";

Deno.test("the nodes on a disk share most of it, but get no less than in a trial", () => {
  const budget = diskBudgetOf(71.3e9);
  assert.deepEqual([1, 2, 9].map((count) => diskShareOf(budget, count)), [
    57e9,
    28e9,
    10 * 2 ** 30,
  ]);
  assert.equal(diskBudgetOf(0), 0);
});

Deno.test("mayChangeShare() shrinks a share only if the node's blocks fit easily", () => {
  assert.ok(mayChangeShare({ from: 100, to: 50, usedBytes: 40 }));
  assert.ok(!mayChangeShare({ from: 100, to: 50, usedBytes: 45 }));
  assert.ok(mayChangeShare({ from: 50, to: 100, usedBytes: 90 }));
});

Deno.test("nextShareOf() neither grows nor shrinks a share for a stopped node", () => {
  const next = (bytes: number, running: number, all: number) =>
    nextShareOf({ budgetBytes: 600e9, bytes }, { running, all });
  assert.deepEqual([next(600e9, 1, 2), next(300e9, 1, 2)], [600e9, 300e9]);
  assert.deepEqual([next(600e9, 2, 3), next(150e9, 1, 2)], [300e9, 300e9]);
});
