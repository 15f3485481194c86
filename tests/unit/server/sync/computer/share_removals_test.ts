import assert from "node:assert/strict";
import { mock } from "node:test";
import { arrangeShares, openView } from "../../../../../server/sync/computer/share_folders.ts";
import { ShareRemovals } from "../../../../../server/sync/computer/share_removals.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("a share that is never idle does not undo old deletions along with new ones", async () => {
  await using root = await tempFolder();
  let now = Date.now();
  const clock = mock.method(Date, "now", () => now);
  using _ = { [Symbol.dispose]: () => clock.mock.restore() };
  openView(root.path, { user: { id: "1", name: "dora" }, resets: false });
  const offer = { shares: ["team/"], writable: ["team/"], now, moves: new Map() };
  const id = arrangeShares(root.path, offer).shares[0]?.id ?? "";
  const removals = new ShareRemovals({ options: { isOnce: false } }, root.path);
  const deleteAfter = (minutes: number) => {
    now += minutes * 60_000;
    return removals.recordDeletion(id);
  };
  const first = deleteAfter(0);
  assert.equal(deleteAfter(24 * 60 - 1), first);
  assert.equal(deleteAfter(1.5), first, "a removal in progress keeps its ID");
  const second = deleteAfter(60);
  assert.notEqual(second, first);
  assert.notEqual(deleteAfter(7 * 24 * 60), second);
});
