// Reads of a database that is not in the page cache.

import assert from "node:assert/strict";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { until } from "../../../../e2e/until.ts";
import { needing } from "../../../../gate/needs.ts";
import { Drive, driveNeeds } from "../../../../lab/drive.ts";

const migrations = [{
  name: "test",
  steps: [`
    CREATE TABLE flag (value INTEGER);
    CREATE TABLE item (key BLOB PRIMARY KEY, id INTEGER UNIQUE, body BLOB) WITHOUT ROWID;
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids LIMIT 30000)
    INSERT INTO item SELECT randomblob(16), id, zeroblob(500) FROM ids`],
}];

Deno.test({
  ...needing(driveNeeds, "a cold database needs few seeks to open, and does not block its thread"),
  async fn() {
    await using drive = await Drive.create();
    const open = () => openDatabase({ path: `${drive.path}/test.db`, migrations });
    await (await open()).stop();
    await drive.remount();
    const before = drive.counts();
    const database = await open();
    try {
      assert.ok(database.wasChecked);
      assert.ok(drive.counts(before).seeks < 50, `${drive.counts(before).seeks} seeks`);

      const accessTime = () => Deno.statSync(`${drive.path}/test.db-wal`).atime;
      const accessedAt = accessTime();
      const flags = () => database.readMemoized("SELECT value FROM flag").length;
      assert.equal(flags(), 0);
      await database.write([{ sql: "INSERT INTO flag VALUES (1)", params: [] }]);
      await drive.evict();
      drive.stall(120_000);
      const sizeOf = (id: number) =>
        database.readOne<{ body: Uint8Array }>("SELECT body FROM item WHERE id = ?", id)?.body
          .length;
      const sizes = database.whenCached(() => {
        try {
          return [sizeOf(7), sizeOf(29_000), sizeOf(0)];
        } catch {
          return "a caught interruption must not become the result";
        }
      });
      const rows = database.readAsync("SELECT id FROM item WHERE id <= ?", 3);
      await until("a read at the drive", () => drive.counts(before).stalledRequests > 0);
      assert.equal(flags(), 1);
      assert.ok(Date.now() < drive.state.stalledUntil, "this thread waited for the disk");
      drive.stall(0);
      assert.deepEqual(await sizes, [500, 500, undefined]);
      assert.equal((await rows).length, 3);
      assert.deepEqual(accessTime(), accessedAt, "a read of the WAL needed the journal");

      await drive.evict();
      await database.preload([11, 15_000], sizeOf);
      drive.stall(120_000);
      assert.deepEqual([11, 15_000].map(sizeOf), [500, 500]);
      assert.ok(Date.now() < drive.state.stalledUntil, "a page was not preloaded");
      drive.stall(0);

      // Check that a repeated query does not wait for a stalled disk, even after a query on a
      // worker thread has emptied the main thread's SQLite cache.
      const poll = () => database.whenCached(() => sizeOf(11));
      await poll();
      await database.readAsync("SELECT value FROM flag");
      await waitFor(200);
      await drive.evict();
      drive.stall(120_000);
      assert.equal(poll(), 500);
      assert.ok(Date.now() < drive.state.stalledUntil, "a repeated query waited for the disk");
    } finally {
      drive.stall(0);
      await database.stop();
    }
  },
});

Deno.test("a repeated query returns exactly what the database holds", async () => {
  const folder = await Deno.makeTempDir();
  const steps = ["CREATE TABLE item (body); INSERT INTO item VALUES (x'01'), (x'02')"];
  const path = `${folder}/test.db`;
  const database = await openDatabase({ path, migrations: [{ name: "test", steps }] });
  try {
    const sql = "SELECT body FROM item ORDER BY rowid";
    const bodies = () => database.read(sql).map(({ body }) => body[0]);
    await database.whenCached(() => database.readOne(sql));
    (await database.whenCached(() => database.read(sql)))[0].body[0] = 8;
    database.read(sql)[1].body[0] = 9;
    assert.deepEqual(database.whenCached(bodies), [1, 2]);

    for (const value of [1, "1", Uint8Array.of(1), null, "null", "", new Uint8Array()]) {
      const row = await database.whenCached(() => database.readOne("SELECT ? AS value", value));
      assert.deepEqual(row.value, value);
    }

    // Block this thread while another thread commits the write. The next read then runs after the
    // commit, but before this thread has been notified of it.
    const written = database.write([{ sql: "DELETE FROM item WHERE rowid = 1", params: [] }]);
    await Promise.resolve();
    const deadline = Date.now() + 60_000;
    while (database.read("SELECT 1 FROM item").length > 1) assert.ok(Date.now() < deadline);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    assert.deepEqual(bodies(), [2]);
    await written;
    assert.deepEqual(await database.whenCached(bodies), [2]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("preload() follows dependent queries, and leaves errors to the caller's own read", async () => {
  const folder = await Deno.makeTempDir();
  const steps = ["CREATE TABLE item (next); INSERT INTO item VALUES (3), (4), (30), (40)"];
  const path = `${folder}/test.db`;
  const database = await openDatabase({ path, migrations: [{ name: "test", steps }] });
  try {
    const next = (id) => database.readOne("SELECT next FROM item WHERE rowid = ?", id).next;
    const overflow = (id) => database.read("SELECT abs(-9223372036854775807 - ?)", id);
    await database.preload([0, 1], overflow);
    assert.throws(() => overflow(1));
    await waitFor(200); // ends any series of cache hits
    const reached = [];
    const loading = database.preload([1, 2], (id) => reached.push(next(next(id))));
    assert.deepEqual(reached, [], "the queries ran on this thread first");
    await loading;
    assert.deepEqual(reached, [30, 40]);
  } finally {
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  }
});
