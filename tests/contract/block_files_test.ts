// The file store keeps the block store's contract, bare and behind its wrapper.

import assert from "node:assert/strict";
import { GiB } from "../../shared/base/limits.ts";
import { freeBytes } from "../../server/platform/disk/disk_space.ts";
import { inFolder } from "../temp_folder.ts";
import { openBlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../server/engine/blocks/store/block_index.ts";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { createVerifiedStore } from "../../server/engine/blocks/store/verified_store.ts";
import { type OpenStore, testBlockStore } from "./block_store_contract.ts";

const open: OpenStore = async ({ capacityBytes, metadataRoomBytes }) => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/skyring.db`;
  const database = await openDatabase({ path, migrations: [blockMigrations] });
  const { database: databaseBytes, wal } = database.sizeBytes();
  const clock = { at: 1_000 };
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    capacityBytes,
    metadataBytesMax: databaseBytes + wal + metadataRoomBytes,
    now: () => clock.at,
  });
  const close = async () => {
    await store.stop();
    await database.stop();
    await Deno.remove(folder, { recursive: true });
  };
  return { store, clock, close };
};

testBlockStore("file store", open);
testBlockStore("verified file store", async (settings) => {
  const under = await open(settings);
  return { ...under, store: createVerifiedStore(under.store) };
});

Deno.test("the file store lets metadata take the free space of its disk", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [blockMigrations] });
    const root = `${folder}/blocks`;
    const store = await openBlockFiles({ database, root, capacityBytes: 1, now: Date.now });
    const [limit, free] = [store.use().metadataBytesMax, freeBytes(root)];
    await store.stop();
    await database.stop();
    // Other tests use the same disk meanwhile.
    assert.ok(limit > free / 2 - GiB && limit <= Math.max(GiB, free * 2), `${limit} of ${free}`);
  }));
