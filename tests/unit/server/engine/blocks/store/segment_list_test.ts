// The lists of full segments.

import assert from "node:assert/strict";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../../../../../server/engine/blocks/store/block_index.ts";
import { recordHeaderBytes } from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { readSegmentList } from "../../../../../../server/engine/blocks/store/segment_list.ts";
import {
  getVerified,
  isIntact,
} from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { FoundBlocks } from "../../../../../../server/engine/upkeep/rescue/found_blocks.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { namesIn } from "../../../../../../server/platform/disk/durable_file.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { inFolder } from "../../../../../temp_folder.ts";

async function during(folder: string, use: (store: BlockFiles) => Promise<unknown>): Promise<void> {
  const migrations = [blockMigrations];
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
  const sizes = { capacityBytes: 256 * MiB, segmentBytes: 35 * MiB };
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    ...sizes,
    now: Date.now,
  });
  try {
    await use(store);
  } finally {
    await store.stop();
    await database.stop();
  }
}

Deno.test("a rebuild and a rescue use a full segment's list, but only while it matches", () =>
  inFolder(async (folder) => {
    const path = `${folder}/blocks/segments/1`;
    const listPath = `${folder}/blocks/lists/1.list`;
    const blocks = Array.from({ length: 35 }, (_, seed) => testBlock(seed, MiB));
    await during(
      folder,
      (store) => Promise.all(blocks.map(({ cid, bytes }) => store.put(cid, bytes, "leaf"))),
    );
    // With its header gone, only the list can identify the first block.
    using file = await Deno.open(path, { read: true, write: true });
    const { mtime, size } = await file.stat();
    const restoreTime = () => file.utime(0, mtime ?? 0);
    await file.write(new Uint8Array(recordHeaderBytes));
    await restoreTime();
    using found = new FoundBlocks();
    assert.equal(found.addSegment(path), 34);
    assert.ok(blocks.slice(0, 34).every(({ cid }) => found.get(cid)));

    const list = await Deno.readFile(listPath);
    for (const damaged of [new Uint8Array(), list.subarray(49), list.with(48, 1)]) {
      await Deno.writeFile(listPath, damaged);
      assert.equal(readSegmentList(path, file), undefined);
    }
    await Deno.writeFile(listPath, list);
    await file.utime(0, 1_000);
    assert.equal(readSegmentList(path, file), undefined, "another file with this number");
    await file.truncate(size + 1).then(restoreTime);
    assert.equal(readSegmentList(path, file), undefined, "the segment has grown");
    await file.truncate(size).then(restoreTime);

    await Deno.remove(`${folder}/skyring.db`);
    await Deno.writeFile(`${folder}/blocks/segments/3`, new Uint8Array());
    await during(folder, async (store) => {
      for (const { cid } of blocks) assert.ok(await isIntact({ store }, cid));
      await Promise.all(blocks.map(({ cid }) => store.remove(cid)));
      while (await store.compact((cid) => getVerified(store, cid)) !== undefined);
    });
    assert.deepEqual(namesIn(`${folder}/blocks/lists`), []);
  }));
