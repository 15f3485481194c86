// The task that reports tombstones which do not go away, and finds the empty registers of 0.8.0.

import assert from "node:assert/strict";
import { join } from "node:path";
import { consensusMigrations } from "../../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { createRegisterTable } from "../../../../../../server/engine/cluster/consensus/register_rows.ts";
import { createTombstoneTask } from "../../../../../../server/engine/cluster/consensus/tombstone_task.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { catalogMigrations } from "../../../../../../server/engine/names/catalog_table.ts";
import { tombstoneRestMs } from "../../../../../../shared/base/limits.ts";
import { dailyTaskOverdueMs } from "../../../../../../shared/base/task_ledger.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const netmap = {
  roster: () => ({ members: [{ id: "attic" }, { id: "desk" }] }),
  isUsable: (id) => id === "attic",
  nameOf: (id) => id,
};

function withTask(test): Promise<void> {
  return inFolder(async (folder) => {
    const migrations = [catalogMigrations, ...consensusMigrations];
    const database = await openDatabase({ path: join(folder, "db"), migrations });
    try {
      const time = { now: 0 };
      const task = { position: undefined, savePosition: (position) => task.position = position };
      const loop = createTombstoneTask({
        database,
        netmap,
        now: () => time.now,
        strictNow: Date.now,
      });
      const step = () => loop.step(new AbortController().signal, false, task);
      const write = (sql) => database.write([{ sql, params: [] }]);
      await test({ database, time, task, loop, step, write });
    } finally {
      await database.stop();
    }
  });
}

Deno.test("the tombstone task is incomplete while an expired tombstone remains", () =>
  withTask(async ({ time, loop, step, write }) => {
    await write(`INSERT INTO register_row (slot, key, value, tomb_ms)
                 VALUES (1, x'61', x'00', 1), (1, x'62', x'00', ${Date.now()})`);
    assert.equal(loop.overdueMs(), Infinity);
    time.now = tombstoneRestMs;
    assert.equal(loop.overdueMs(), dailyTaskOverdueMs);
    const progress = "waiting for desk to confirm the deletions";
    assert.deepEqual(await step(), { more: false, progress });
    await write("DELETE FROM register_row WHERE tomb_ms = 1");
    assert.ok((await step()).completedAt > 0);
  }));

Deno.test("the tombstone task finds the empty registers of 0.8.0 in steps", () =>
  withTask(async ({ database, time, task, step, write }) => {
    await write(`INSERT INTO register_row (slot, key, value)
      WITH RECURSIVE row (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM row WHERE n < 12000)
      SELECT 1, CAST(n AS BLOB), iif(n % 6000 = 0, NULL, x'00') FROM row`);
    const { rows } = createRegisterTable(database);
    const removableAfterStep = async () => {
      await step();
      return rows.removable({ beforeMs: 1, after: undefined, limit: 9 }).map(({ key }) => key);
    };
    assert.deepEqual(await removableAfterStep(), [], "a starting node reads no table");
    time.now = tombstoneRestMs;
    assert.deepEqual(await removableAfterStep(), ["6000"]);
    assert.deepEqual(await removableAfterStep(), ["6000", "12000"]);
    assert.equal(task.position, "done");
  }));
