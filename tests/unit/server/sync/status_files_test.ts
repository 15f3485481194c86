import assert from "node:assert/strict";
import { join } from "node:path";
import type { IdleScheduler } from "../../../../server/platform/work/idle_scheduler.ts";
import { readSyncs, StatusFile } from "../../../../server/sync/status_files.ts";
import { tempFolder } from "../../../temp_folder.ts";

Deno.test("an idle sync writes no status, and still counts as running", async () => {
  await using temp = await tempFolder();
  let check = () => {};
  const every: IdleScheduler["every"] = (_, call) => (check = call, () => {});
  const [{ now }, scheduler] = [Date, { every } as IdleScheduler];
  const saved = () =>
    readSyncs(temp.path).map(({ isRunning, updatedAt }) => [isRunning, updatedAt]);
  const folder = join(temp.path, "data/.sync-status");
  try {
    Date.now = () => 1_000;
    {
      using file = new StatusFile(temp.path, { root: "/a", isOnce: false, scheduler });
      file.read = () => ({ isPaused: false, errors: [], folders: [] });
      check();
      Date.now = () => 86_400_000;
      check();
      assert.deepEqual(saved(), [[true, 1_000]]);
    }
    // A killed process leaves its last state, and its ID may belong to another process by now.
    const path = join(folder, Deno.readDirSync(folder).find(({ name }) => /json$/.test(name)).name);
    const left = { ...JSON.parse(Deno.readTextFileSync(path)), hasExited: false, updatedAt: 1_000 };
    Deno.writeTextFileSync(path, JSON.stringify(left));
    assert.deepEqual(saved(), [[false, 1_000]]);
  } finally {
    Date.now = now;
  }
});
