// This release migrates a table of block references in the larger format of 0.8.0. That release may
// have added to the table after an interrupted migration.

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { sha256Text } from "../../shared/base/hash.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { needing } from "../gate/needs.ts";
import { inFolder } from "../temp_folder.ts";
import { presentProgram, programOf, sixthRelease } from "./releases.ts";

const blocksOf = (root: number) =>
  Array.from({ length: 2_500 }, (_, at) => cidOfDigest(sha256Text(`${root} ${at}`), "raw"));

async function open({ checkout }, folder: string) {
  const sources = pathToFileURL(`${checkout}/server/engine/upkeep/replication/references/`);
  const { referenceFileAt } = await import(`${sources}reference_file.ts`);
  const { ReferenceRows, addUse } = await import(`${sources}reference_rows.ts`);
  const rows = new ReferenceRows(referenceFileAt(`${folder}/references.db`));
  await rows.open();
  return {
    rows,
    add: (root: number) =>
      rows.write(blocksOf(root).map((cid) => addUse({ cid, root, replicas: 3, bytes: 1 }))),
    assertHas(root: number) {
      const found = rows.blocksOfRoot(root, undefined, 10_000).map(({ cid }) => cid);
      assert.deepEqual(found.sort(), blocksOf(root).sort());
    },
    [Symbol.asyncDispose]: () => rows.close(),
  };
}

Deno.test({
  ...needing(["git"], "the block references of 0.8.0 survive their migration"),
  fn: () =>
    inFolder(async (folder) => {
      const older = await programOf(sixthRelease);
      {
        await using table = await open(older, folder);
        await table.add(2);
      }
      {
        await using table = await open(presentProgram, folder);
        await table.add(3);
        await table.rows.migrate();
        assert.ok(!table.rows.isMigrated);
      }
      {
        await using table = await open(older, folder);
        await table.add(1); // the migration has already passed this root
        [1, 2, 3].forEach(table.assertHas);
      }
      await using table = await open(presentProgram, folder);
      while (!table.rows.isMigrated) assert.ok(await table.rows.migrate());
      [1, 2, 3].forEach(table.assertHas);
    }),
});
