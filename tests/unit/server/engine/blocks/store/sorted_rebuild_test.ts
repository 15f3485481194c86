// The rebuild of a lost index from many segments.

import assert from "node:assert/strict";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../../../../../server/engine/blocks/store/block_index.ts";
import { headerOf } from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { joined } from "../../../../../../shared/base/bytes.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { inFolder } from "../../../../../temp_folder.ts";
import { forEachCrashPoint } from "../../../../../crash_points.ts";

const segments = 70;
/** The last block of each segment is also the first of the next, as after a crashed compaction. */
const blocks = Array.from(
  { length: 31 * segments + 1 },
  (_, at) => testBlock(at, 40 + at % 9, at % 5 ? "leaf" : "inner"),
);

function writeSegments(folder: string): void {
  Deno.mkdirSync(`${folder}/segments`);
  for (let at = 0; at < segments; at++) {
    const records = blocks.slice(31 * at, 31 * at + 32).flatMap((
      block,
    ) => [headerOf(block), block.bytes]);
    Deno.writeFileSync(`${folder}/segments/${at + 1}`, joined(records));
  }
}

/** Opens the store with some methods of its database replaced. @returns all rows afterwards */
async function start(
  folder: string,
  name: string,
  replace = (_: Database): Partial<Database> => ({}),
) {
  const database = await openDatabase({
    path: `${folder}/${name}.db`,
    migrations: [blockMigrations],
  });
  let store: BlockFiles | undefined;
  try {
    store = await openBlockFiles({
      database: { ...database, ...replace(database) },
      root: folder,
      capacityBytes: MiB,
      now: () => 1,
    });
    assert.equal(store.use().blocks, blocks.length);
    for (const { cid, bytes } of blocks.slice(30, 33)) {
      assert.deepEqual(await store.get(cid), bytes);
    }
    const short = `SELECT cid FROM blocks JOIN segment_ends AS ends ON id = place >> 32
      WHERE place - (id << 32) + 48 + blocks.bytes > ends.bytes`;
    assert.deepEqual(database.read(short), []);
    assert.equal(await database.check(), "scan");
    return [
      "blocks",
      "block_totals",
      "segments",
      "indexed",
      "(SELECT sql FROM sqlite_schema ORDER BY name)",
    ]
      .map((table) => database.read(`SELECT * FROM ${table}`));
  } finally {
    await store?.stop();
    await database.stop();
  }
}

Deno.test("a sorted rebuild equals one without space to sort, even if it stops at any write", () =>
  inFolder(async (folder) => {
    writeSegments(folder);
    const unsorted = await start(folder, "full", (database) => ({
      writeLarge: (statements) => database.writeLarge(statements, { bytes: Infinity }),
    }));
    const writes = await forEachCrashPoint(async (crash) => {
      const name = `${crash.afterWrites}`;
      let [rows, isFirstStart] = [0, true];
      const replace = (database: Database): Partial<Database> => {
        const attempt = (write: () => Promise<void>) =>
          !isFirstStart || crash.hasHappened || crash.allowsWrite()
            ? write()
            : Promise.reject(new Error("crash"));
        return {
          writeLarge: (...call) => attempt(() => database.writeLarge(...call)),
          write: (statements, how) =>
            attempt(() => {
              rows += statements.length;
              return database.write(statements, how);
            }),
        };
      };
      await start(folder, name, replace).catch(({ message }) => assert.equal(message, "crash"));
      isFirstStart = false;
      assert.deepEqual(await start(folder, name, replace), unsorted);
      assert.ok(rows < 32 * (segments + 2), "the second start repeats at most one segment");
    });
    assert.ok(writes > 4 && writes < 12, "only the last segments are entered one by one");
  }));
