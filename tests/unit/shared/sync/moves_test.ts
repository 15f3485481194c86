// How equal files are paired on a disk without creation times, where an inode is only a hint.

import assert from "node:assert/strict";
import { pairMoves } from "../../../../shared/sync/moves.ts";

/** Both arguments map names to inodes. */
function movesOf(before, after) {
  const side = (inodes) =>
    new Map(Object.entries(inodes).map(([name, inode]) => [name, { cid: "c", size: 1, inode }]));
  const steps = [
    ...Object.keys(before).map((name) => ({ deed: "delete there", name })),
    ...Object.keys(after).map((name) => ({ deed: "push", name })),
  ];
  const cids = new Map(Object.keys(after).map((name) => [name, ["c"]]));
  const sides = { here: side(after), there: side(before), common: side(before), cids };
  return Object.fromEntries(pairMoves(steps, sides).map(({ from, name }) => [from, name]));
}

Deno.test("without creation times, equal files pair by base name, and then by inode", () => {
  assert.deepEqual(movesOf({ a: 1, b: 2 }, { "in/a": 2, "in/b": 1 }), { a: "in/a", b: "in/b" });
  assert.deepEqual(movesOf({ a: 1, b: 2 }, { x: 2, y: 1 }), { a: "y", b: "x" });
});
