// A node whose disk rejects a write. Linux keeps the rejected pages in its cache as if they had
// been written, so the loss shows only after a reboot.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { rewriteTail } from "../../server/platform/disk/cache_recovery.ts";
import { type Database, openDatabase } from "../../server/platform/disk/database.ts";
import { ifExists } from "../../server/platform/disk/disk_errors.ts";
import { namesIn, writeAll } from "../../server/platform/disk/durable_file.ts";
import { needing } from "../gate/needs.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";
import { failureMarker } from "../lab/drive_state.ts";
import { assertSameBytes, bytesOf } from "./content.ts";
import { command } from "./loop_disk.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const marked = (bytes: number) =>
  Buffer.concat([bytesOf(1, bytes), Buffer.from(failureMarker), bytesOf(2, bytes)]);

/**
 * Uploads that contain `failureMarker`, the text that makes the emulated drive reject a write. In a
 * file's content, the text fails a write to the block store. In a file's name, it fails a write to
 * SQLite's log.
 */
const uploads = [
  { path: "/api/files/report.pdf", body: marked(50_000), file: "blocks/segments/1" },
  { path: `/api/files/${failureMarker}`, body: bytesOf(3, 10), file: "skyring.db" },
];

Deno.test({
  ...needing(driveNeeds, "a node explains disk errors, and keeps the uploads retried after them"),
  async fn() {
    await using drive = await Drive.create();
    const place = () => ({ wrapper: drive.bootWrapper });
    await NodePool.with({ nodes: 1, folder: drive.path, place }, async (pool) => {
      const node = pool.node(0);
      const start = () => node.start().then(() => pool.settled({ membersOnly: true }));
      for (const { path, body, file } of uploads) {
        const upload = async () => {
          const response = await node.request(path, { method: "PUT", body });
          await response.body?.cancel();
          return response.ok;
        };
        drive.set({ markedFailures: 1 });
        assert.equal(await upload().catch(() => false), false);
        assert.equal(await node.ended(), 1);
        const advice = `${node.data}/${file}: the disk reported an I/O error. Check the system log`;
        assert.ok(
          node.output().includes(advice),
          node.output(),
        );
        await start();
        assert.ok(await upload());
      }
      await drive.cutPower(() => node.end());
      await start();
      for (const { path, body } of uploads) {
        const response = await node.request(path);
        if (!response.ok) assert.fail(`${await response.text()}\n${node.output()}`);
        assertSameBytes(await response.bytes(), body, path);
      }

      // Check that the node refuses to start on an aborted ext4 file system, where opening a file
      // for writing succeeds but every write fails.
      await node.end();
      await command("mount", ["-o", "remount,abort", drive.path]).catch(() => undefined);
      node.spawn();
      assert.equal(await node.ended(), 1);
      const lastLine = node.output().trim().split("\n").at(-1) ?? "";
      assert.match(lastLine, new RegExp(`${drive.path}.*: .*disk.*system log`));
    });
  },
});

const migrations = [{ name: "test", steps: ["CREATE TABLE item (name TEXT, content BLOB)"] }];

function insert(database: Database, name: string, content: Uint8Array): Promise<void> {
  return database.write([{ sql: "INSERT INTO item VALUES (?, ?)", params: [name, content] }]);
}

/** Stops a database, and waits until its terminated thread has closed the file too. */
async function close(database: Database, path: string): Promise<void> {
  await database.stop();
  await until(
    "that the database is closed",
    () =>
      !namesIn("/proc/self/fd").some((fd) =>
        ifExists(() => Deno.readLinkSync(`/proc/self/fd/${fd}`))?.startsWith(path)
      ),
  );
}

/** Commits once more without a reboot, cuts the power, and returns the names that survive. */
async function namesAfterPowerCut(drive: Drive, path: string): Promise<string[]> {
  const restarted = await openDatabase({ path, migrations });
  await insert(restarted, "after", bytesOf(4, 100_000));
  await drive.cutPower(() => close(restarted, path));
  const rebooted = await openDatabase({ path, migrations, checkAll: true });
  const rows = rebooted.read<{ name: string }>("SELECT name FROM item WHERE name != 'rejected'");
  await close(rebooted, path);
  return rows.map(({ name }) => name);
}

Deno.test({
  ...needing(driveNeeds, "a database keeps its commits after the disk rejects its log's growth"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/test.db`;
    const database = await openDatabase({ path, migrations });
    await insert(database, "before", bytesOf(3, 10));
    drive.set({ markedFailures: 1 });
    await assert.rejects(insert(database, "rejected", marked(20_000)), { code: "disk_failed" });
    await close(database, path);
    assert.ok(namesIn(drive.path).includes("test.db-wal"));
    assert.deepEqual(await namesAfterPowerCut(drive, path), ["before", "after"]);
  },
});

Deno.test({
  ...needing(driveNeeds, "a database keeps its commits after the disk rejects a checkpoint"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/test.db`;
    const database = await openDatabase({ path, migrations });
    await insert(database, "before", marked(20_000));
    drive.set({ markedFailures: 1 });
    await close(database, path);
    assert.equal(drive.state.markedFailures, 0);
    // The disk keeps failing during the first attempt to recover.
    drive.set({ markedFailures: Infinity });
    await assert.rejects(openDatabase({ path, migrations }), { code: "disk_failed" });
    drive.set({ markedFailures: 0 });
    assert.deepEqual(await namesAfterPowerCut(drive, path), ["before", "after"]);
  },
});

Deno.test({
  ...needing(driveNeeds, "rewriteTail() saves rejected pages, including a partial last page"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/file`;
    const [synced, rejected] = [bytesOf(5, 5_000_001), marked(9_000)];
    const append = async (bytes: Uint8Array) => {
      using file = await Deno.open(path, { append: true, create: true });
      await writeAll(file, bytes);
      await file.syncData();
    };
    await append(synced);
    drive.set({ markedFailures: 1 });
    await assert.rejects(append(rejected));
    assert.ok(await rewriteTail(path, 4_500_000));
    await drive.cutPower();
    assertSameBytes(await Deno.readFile(path), Buffer.concat([synced, rejected]), path);
  },
});
