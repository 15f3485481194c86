import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { KiB, MiB } from "../../../../../../shared/base/limits.ts";
import { openBlockFiles } from "../../../../../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../../../../../server/engine/blocks/store/block_index.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

Deno.test("openBlockFiles() rebuilds an index with a wrong CID, size or kind", async () => {
  await using folder = await tempFolder();
  const [path, root] = [`${folder.path}/skyring.db`, `${folder.path}/blocks`];
  const during = async (use) => {
    const database = await openDatabase({ path, migrations: [blockMigrations] });
    const store = await openBlockFiles({ database, root, capacityBytes: MiB, now: () => 5_000 });
    await use(store, database).finally(() => store.stop().then(database.stop));
  };
  const blocks = [1, 2, 3].map((seed) => testBlock(seed, KiB));
  await during(async (store) => {
    for (const { cid, bytes, kind } of blocks) await store.put(cid, bytes, kind);
  });
  const { cid } = blocks[1];
  const flipCid = (find: "indexOf" | "lastIndexOf") => () => {
    const bytes = Buffer.from(Deno.readFileSync(path));
    bytes[bytes[find](cid) + 20] ^= 1;
    Deno.writeFileSync(path, bytes);
  };
  const set = (change: string) => () =>
    during((_, database) =>
      database.write([{ sql: `UPDATE blocks SET ${change} WHERE cid = ?`, params: [cid] }])
    );
  const faults = [flipCid("indexOf"), flipCid("lastIndexOf"), set("bytes = 9"), set("kind = 1")];
  for (const fault of faults) {
    await fault();
    await during(async (store) => {
      const listed = store.listByPlace(undefined, 9).map(({ cid }) => cid);
      assert.deepEqual(listed, blocks.map(({ cid }) => cid));
      assert.deepEqual(store.list(undefined, 9).map(({ kind }) => kind), Array(3).fill("leaf"));
      assert.equal(store.use().blocks, blocks.length);
      for (const { cid, bytes } of blocks) assert.deepEqual(await store.get(cid), bytes);
    });
  }
});
