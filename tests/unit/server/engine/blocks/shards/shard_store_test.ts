// Shards in the file store: the index knows their points, whatever happens to it.

import assert from "node:assert/strict";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { encodeShard } from "../../../../../../server/engine/blocks/shards/coder.ts";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../../../../../server/engine/blocks/store/block_index.ts";
import { atOwnPoint } from "../../../../../../server/engine/blocks/store/own_point.ts";
import { getVerified } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { inFolder } from "../../../../../temp_folder.ts";

function shardAt(point: number, seed = 1) {
  const { cid, bytes: leaf } = testBlock(seed, 40_000);
  const id = storedIdOf(cid, 4);
  return [id, encodeShard({ id, leaf }, point), "leaf"] as const;
}

const [id, { length: shardBytes }] = shardAt(0);

async function withStore(
  { folder, index = "first" }: { readonly folder: string; readonly index?: string },
  use: (store: BlockFiles) => Promise<void>,
): Promise<void> {
  const path = `${folder}/${index}.db`;
  const database = await openDatabase({ path, migrations: [blockMigrations] });
  const root = `${folder}/blocks`;
  const sizes = { capacityBytes: MiB, segmentBytes: 4.5 * shardBytes };
  const store = await openBlockFiles({ database, root, now: Date.now, ...sizes });
  try {
    await use(store);
  } finally {
    await store.stop();
    await database.stop();
  }
}

Deno.test("a shard replaces one at another point, also after a restart and a lost index", () =>
  inFolder(async (folder) => {
    const check = async (store: BlockFiles) => {
      assert.equal(store.pointOf(id), 255);
      assert.deepEqual(store.list(undefined, 9).map(({ point }) => point), [255]);
      assert.deepEqual(await getVerified(store, id), shardAt(255)[1]);
      assert.deepEqual([store.use().blocks, store.use().blockBytes], [1, shardBytes]);
    };
    await withStore({ folder }, async (store) => {
      await store.put(...shardAt(0));
      assert.equal(store.pointOf(id), 0);
      await store.put(...shardAt(255));
      await check(store);
    });
    await withStore({ folder }, check);
    await withStore({ folder, index: "second" }, check);
  }));

Deno.test("a full store keeps a shard that it cannot replace", () =>
  inFolder((folder) =>
    withStore({ folder }, async (store) => {
      await store.put(...shardAt(7));
      store.resize(shardBytes);
      assert.equal((await store.put(...shardAt(8))).ok, false);
      assert.deepEqual(await store.get(id), shardAt(7)[1]);
    })
  ));

Deno.test("compaction moves shards with their points and leases", () =>
  inFolder((folder) =>
    withStore({ folder }, async (store) => {
      for (let seed = 1; seed <= 6; seed++) await store.put(...shardAt(9, seed));
      for (const seed of [2, 3, 4]) await store.remove(shardAt(9, seed)[0]);
      const leases = () => store.list(undefined, 9).map(({ verifiedAt: _, ...block }) => block);
      const before = leases();
      assert.equal(await store.compact((cid) => getVerified(store, cid)), shardBytes);
      assert.deepEqual(leases(), before);
      assert.deepEqual(await store.get(id), shardAt(9)[1]);
      assert.equal(store.use().blockBytes, 3 * shardBytes);
    })
  ));

Deno.test("atOwnPoint() serves a shard at a foreign point, denies it, and takes none", () =>
  inFolder((folder) =>
    withStore({ folder }, async (files) => {
      let point: number | undefined = 5;
      const store = atOwnPoint(files, () => point);
      await store.put(...shardAt(5));
      assert.ok(store.has(id));
      for (point of [6, undefined]) {
        assert.deepEqual([store.has(id), store.sizeOf(id)], [false, shardBytes]);
        await assert.rejects(store.put(...shardAt(5)), { code: "busy" });
      }
    })
  ));
