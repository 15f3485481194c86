import assert from "node:assert/strict";
import { rivalryOf } from "../../../../../shared/jobs/folders/folder_claims.ts";

Deno.test("rivalryOf() lets a job wait only for younger rivals that are not at work", () => {
  const own = { id: "own", goal: "rename", folders: ["a/"], startedAt: 2 };
  const mayWin = (rival: object) =>
    rivalryOf(own, [own, { ...own, id: "other", goal: "delete", ...rival }])?.mayWin;
  assert.equal(mayWin({ startedAt: 3 }), true);
  assert.equal(mayWin({ startedAt: 3, isAtWork: true }), false);
  assert.equal(mayWin({ startedAt: 1 }), false);
  assert.equal(mayWin({ startedAt: 1, folders: ["b/"] }), undefined);
});
