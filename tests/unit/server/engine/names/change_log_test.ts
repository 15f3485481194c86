// Which positions the change log accepts after restarts, lost commits and trimming.

import assert from "node:assert/strict";
import {
  catalogMigrations,
  clearCatalog,
  putEntry,
} from "../../../../../server/engine/names/catalog_table.ts";
import {
  ChangeLog,
  changeLogMigrations,
  changesKept,
} from "../../../../../server/engine/names/change_log.ts";
import { markOf } from "../../../../../shared/names/catalog_entry.ts";
import { renameFolder } from "../../../../../shared/names/own_names.ts";
import { entryOf, fileOfSize } from "./index/indexed_node.ts";
import { memoryDatabase } from "../files/real_pool.ts";

function emptyLog() {
  const steps = [...catalogMigrations.steps, changeLogMigrations.additions ?? ""];
  const database = memoryDatabase({ ...catalogMigrations, steps });
  const execute = (sql: string) => database.write([{ sql, params: [] }]);
  return {
    database,
    execute,
    append: (count: number) =>
      execute(`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})
        INSERT INTO change_log (name) SELECT i FROM n`),
    async start(run: number) {
      const log = new ChangeLog(database, { run: `${run}`, previous: `${run - 1}` });
      await log.start();
      return log;
    },
  };
}

Deno.test("ChangeLog refuses a position whose number was reused after a lost commit", async () => {
  const { start, append, execute } = emptyLog();
  const first = await start(1);
  await append(3);
  const durable = await first.head();
  await append(2);
  const lost = await first.head();
  await execute("DELETE FROM change_log WHERE seq > 3");
  const second = await start(2);
  await append(10);
  assert.deepEqual([second.covers(durable), second.covers(lost)], [true, false]);
});

Deno.test("ChangeLog refuses positions from before another release ran, or a reset", async () => {
  const { start, database } = emptyLog();
  const beforeDowngrade = await (await start(1)).head();
  const log = await start(3);
  assert.ok(!log.covers(beforeDowngrade));
  const beforeReset = await log.head();
  await database.write(clearCatalog);
  assert.ok(log.covers(await log.head()));
  assert.ok(!log.covers(beforeReset));
});

Deno.test("ChangeLog keeps only the documented number of changes", async () => {
  const { start, append } = emptyLog();
  const log = await start(1);
  const position = await log.head();
  await append(changesKept);
  assert.ok(log.covers(position));
  await append(1_000);
  assert.ok(!log.covers(position));
  assert.deepEqual(await log.read({ after: 0, through: 1_000 }), []);
});

Deno.test("ChangeLog keeps at most 32 MB of large entries, and knows where they begin", async () => {
  const { start, database } = emptyLog();
  const log = await start(1);
  const { key, value } = entryOf(`${renameFolder}a`, { current: fileOfSize(0) });
  const entry = { key, value: { ...value, body: new Uint8Array(20_000) } };
  const positions = [];
  for (let count = 0; count < 1_000; count++) {
    positions.push(await log.head());
    await database.write([putEntry(entry, markOf(entry))]);
  }
  const { length } = await log.read({ after: 0, through: (await log.head()).seq });
  assert.ok(length > 790 && length <= 803, `${length} entries of 40 kB`);
  assert.deepEqual(positions.filter((one) => log.covers(one)), positions.slice(-length));
});

Deno.test("ChangeLog logs a deleted name again only if it may have had a file", async () => {
  const { start, database } = emptyLog();
  const log = await start(1);
  const logged = [];
  for (const n of [1, 2, 4]) {
    const { key, value } = entryOf("a", fileOfSize(1));
    const entry = { key, value: { ...value, deleted: true, n, version: [1, n, "node", 1] } };
    await database.write([putEntry(entry, markOf(entry))]);
    logged.push((await log.read({ after: 0, through: 100 })).length);
  }
  assert.deepEqual(logged, [0, 0, 1]);
});
