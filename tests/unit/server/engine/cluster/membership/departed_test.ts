// The folder of a node that has left is emptied at the next start, also after a start that broke
// off. A capacity that an operator gave lasts until the settings change.

import assert from "node:assert/strict";
import { join } from "node:path";
import {
  capacityAtStart,
  capacityMigrations,
  putCapacity,
} from "../../../../../../server/engine/cluster/membership/capacity_row.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  emptyIfDeparted,
  eraseIfMarked,
  markDeparted,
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

Deno.test("emptyIfDeparted() keeps a folder whose node did not leave", () =>
  inFolder(async (folder) => {
    await fill(folder);
    const before = await namesIn(folder);
    assert.equal(await emptyIfDeparted(folder), false);
    assert.deepEqual(await namesIn(folder), before);
  }));

Deno.test("emptyIfDeparted() empties a marked folder but for secret and token", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await markDeparted(folder, "12D3KooWA");
    assert.equal(await emptyIfDeparted(folder), true);
    assert.deepEqual(await namesIn(folder), ["secret", "token"]);
    assert.equal(await emptyIfDeparted(folder), false, "once");
  }));

Deno.test("emptyIfDeparted() goes on where a broken-off start left", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await markDeparted(folder, "12D3KooWA");
    await Deno.remove(join(folder, "skyring.db"));
    await Deno.remove(join(folder, "identity"));
    assert.equal(await emptyIfDeparted(folder), true);
    assert.deepEqual(await namesIn(folder), ["secret", "token"]);
  }));

Deno.test("emptyIfDeparted() keeps a mounted blocks/, and its owner's files", () =>
  inFolder(async (folder) => {
    const blocks = join(folder, "blocks");
    await fill(folder);
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    await Deno.mkdir(join(blocks, "quarantine"));
    for (const name of ["photo.jpg", `quarantine/${cid}`, `quarantine/${storedIdOf(cid, 2)}`]) {
      await Deno.writeTextFile(join(blocks, name), name);
    }
    await markDeparted(folder, "12D3KooWA");
    await emptyIfDeparted(folder);
    assert.deepEqual(await namesIn(blocks), ["photo.jpg"]);

    // Only this error tells a mount of the same file system from a plain folder.
    await Deno.remove(join(blocks, "photo.jpg"));
    await markDeparted(folder, "12D3KooWA");
    const { remove } = Deno;
    const busy = Object.assign(new Error("Device or resource busy"), { code: "EBUSY" });
    Deno.remove = (path, options) => path === blocks ? Promise.reject(busy) : remove(path, options);
    await emptyIfDeparted(folder).finally(() => Deno.remove = remove);
    assert.deepEqual(await namesIn(folder), ["blocks", "secret", "token"]);
  }));

Deno.test("eraseIfMarked() keeps a folder unless its mark requests erasure", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await markDeparted(folder, "12D3KooWA");
    const before = await namesIn(folder);
    assert.equal(await eraseIfMarked(folder, unreadLog), false);
    assert.deepEqual(await namesIn(folder), before);
  }));

Deno.test("capacityAtStart() keeps a given capacity until the settings say otherwise", () =>
  inFolder(async (folder) => {
    const path = join(folder, "db");
    const database = await openDatabase({ path, migrations: [capacityMigrations] });
    try {
      assert.equal(capacityAtStart(database, 100), 100);
      await database.write([putCapacity(60, 100)]);
      assert.equal(capacityAtStart(database, 100), 60, "the same command run again");
      assert.equal(capacityAtStart(database, 80), 80, "another word of the settings");
      await database.write([putCapacity(200, 100)]);
      assert.equal(capacityAtStart(database, 100), 200);
    } finally {
      await database.stop();
    }
  }));
