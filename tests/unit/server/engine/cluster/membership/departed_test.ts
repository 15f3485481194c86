// The folder of a node that has left loses its credentials, and is emptied only to join again. A
// capacity that an operator gave lasts until the settings change.

import assert from "node:assert/strict";
import { join } from "node:path";
import {
  capacityMigrations,
  givenCapacity,
  putCapacity,
} from "../../../../../../server/engine/cluster/membership/capacity_row.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  emptyOutdatedFolder,
  eraseIfMarked,
  markDeparted,
  refuseDepartedFolder,
} from "../../../../../../server/engine/cluster/membership/departed.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { unreadLog } from "../../../../../http/test_logs.ts";
import { inFolder } from "../../../../../temp_folder.ts";

async function namesIn(folder: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of Deno.readDir(folder)) names.push(name);
  return names.sort();
}

async function fill(folder: string): Promise<void> {
  await Deno.mkdir(join(folder, "blocks", "segments"), { recursive: true });
  await Deno.writeTextFile(join(folder, "blocks", "segments", "1"), "x");
  for (const name of ["skyring.db", "skyring.db-wal", "identity", "secret", "token"]) {
    await Deno.writeTextFile(join(folder, name), name);
  }
}

/** Lets the folder's node leave, deletes the mark, and empties the folder for a new node. */
async function reuse(folder: string): Promise<void> {
  await markDeparted(folder, "12D3KooWA");
  await eraseIfMarked(folder, unreadLog);
  await Deno.remove(join(folder, "left"));
  await emptyOutdatedFolder(folder, { hasPool: true });
}

Deno.test("a folder whose node did not leave is neither refused nor emptied", () =>
  inFolder(async (folder) => {
    await fill(folder);
    const before = await namesIn(folder);
    await refuseDepartedFolder(folder);
    await eraseIfMarked(folder, unreadLog);
    await emptyOutdatedFolder(folder, { hasPool: true });
    assert.deepEqual(await namesIn(folder), before);
  }));

Deno.test("a start after a crash during leave deletes the credentials, and keeps the data", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await markDeparted(folder, "12D3KooWA");
    const kept = ["blocks", "outdated", "skyring.db", "skyring.db-wal"];
    for (let start = 0; start < 2; start++) {
      await assert.rejects(refuseDepartedFolder(folder), /has left its pool/);
      assert.deepEqual(await namesIn(folder), [...kept, "left"].sort());
    }
    await Deno.remove(join(folder, "left"));
    await assert.rejects(emptyOutdatedFolder(folder, { hasPool: false }), /invitation/);
    assert.deepEqual(await namesIn(folder), kept);
    await Deno.remove(join(folder, "skyring.db")); // as an interrupted start leaves it
    await emptyOutdatedFolder(folder, { hasPool: true });
    assert.deepEqual(await namesIn(folder), []);
  }));

Deno.test("emptyOutdatedFolder() keeps a mounted blocks/, and its owner's files", () =>
  inFolder(async (folder) => {
    const blocks = join(folder, "blocks");
    await fill(folder);
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    await Deno.mkdir(join(blocks, "quarantine"));
    for (const name of ["photo.jpg", `quarantine/${cid}`, `quarantine/${storedIdOf(cid, 2)}`]) {
      await Deno.writeTextFile(join(blocks, name), name);
    }
    await reuse(folder);
    assert.deepEqual(await namesIn(blocks), ["photo.jpg"]);

    // Only this error tells a mount of the same file system from a plain folder.
    await Deno.remove(join(blocks, "photo.jpg"));
    const { remove } = Deno;
    const busy = Object.assign(new Error("Device or resource busy"), { code: "EBUSY" });
    Deno.remove = (path, options) => path === blocks ? Promise.reject(busy) : remove(path, options);
    await reuse(folder).finally(() => Deno.remove = remove);
    assert.deepEqual(await namesIn(folder), ["blocks"]);
  }));

Deno.test("givenCapacity() keeps a given capacity until the settings say otherwise", () =>
  inFolder(async (folder) => {
    const path = join(folder, "db");
    const database = await openDatabase({ path, migrations: [capacityMigrations] });
    try {
      assert.equal(givenCapacity(database, 100), undefined);
      await database.write([putCapacity(60, 100)]);
      assert.equal(givenCapacity(database, 100), 60, "the same command run again");
      assert.equal(givenCapacity(database, 80), undefined, "another word of the settings");
      await database.write([putCapacity(200, 100)]);
      assert.equal(givenCapacity(database, 100), 200);
    } finally {
      await database.stop();
    }
  }));
