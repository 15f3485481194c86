// This release's block store opens the folder of 0.8.0, which has neither segment lists nor the
// current format of checksums. With the last release it takes turns, as around a downgrade.

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import type { BlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { namesIn } from "../../server/platform/disk/durable_file.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { type TestBlock, testBlock } from "../contract/block_fixture.ts";
import { needing } from "../gate/needs.ts";
import { inFolder } from "../temp_folder.ts";
import { lastRelease, presentProgram, programOf, type Release, sixthRelease } from "./releases.ts";

async function during(
  { checkout, folder }: Readonly<Record<"checkout" | "folder", string>>,
  use: (store: BlockFiles) => Promise<void> | void,
): Promise<void> {
  const load = (path: string) => import(pathToFileURL(`${checkout}/server/${path}.ts`).href);
  const { openDatabase } = await load("platform/disk/database");
  const { blockMigrations } = await load("engine/blocks/store/block_index");
  const { openBlockFiles } = await load("engine/blocks/store/block_files");
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [blockMigrations],
  });
  const sizes = { capacityBytes: 64 * MiB, segmentBytes: 512 * KiB };
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    now: Date.now,
    ...sizes,
  });
  try {
    await use(store);
  } finally {
    await store.stop();
    await database.stop();
  }
}

for (const release of [sixthRelease, lastRelease]) {
  Deno.test({
    ...needing(["git"], `blocks and checksums of ${release.version} survive`),
    fn: () => inFolder((folder) => takeTurns(release, folder)),
  });
}

async function takeTurns(earlier: Release, folder: string): Promise<void> {
  const older = { ...await programOf(earlier), folder };
  const newer = { ...presentProgram, folder };
  const segments = `${folder}/blocks/segments`;
  const lists = `${folder}/blocks/lists`;
  await Deno.mkdir(lists, { recursive: true });
  let held: TestBlock[] = [];
  const turns = earlier === lastRelease ? [older, newer, older, newer] : [older, newer];
  for (const [turn, release] of turns.entries()) {
    await during(release, async (store) => {
      assert.deepEqual([store.missingAtStart, store.use().blocks], [0, held.length]);
      for (const { cid, bytes } of held) {
        assert.deepEqual(await store.get(cid), bytes);
        if (release === older) continue;
        assert.deepEqual(await store.getSummed({ cid }), bytes);
        const range = { cid, size: bytes.length, from: 33 * KiB, to: 34 * KiB };
        assert.deepEqual(await store.getSummed(range), bytes.subarray(range.from, range.to));
      }
      // These segments are too short for real lists.
      const wanted = namesIn(segments).map((name) => `${name}.list`);
      assert.deepEqual(namesIn(lists).filter((name) => !wanted.includes(name)), []);
      for (const name of wanted) await Deno.writeTextFile(`${lists}/${name}`, "");
      const added = Array.from(
        { length: 40 },
        (_, at) => testBlock(40 * turn + at, at % 8 === 0 ? MiB : 40 * KiB),
      );
      await Promise.all(added.map(({ cid, bytes }) => store.put(cid, bytes, "leaf")));
      const all = [...held, ...added];
      await Promise.all(all.map(({ cid }, at) => at % 2 === 1 && store.remove(cid)));
      held = all.filter((_, at) => at % 2 === 0);
      while (await store.compact((cid) => store.get(cid)) !== undefined);
    });
  }
  for (const name of namesIn(segments)) await Deno.truncate(`${segments}/${name}`, KiB);
  await during(newer, (store) => assert.equal(store.missingAtStart, held.length));
}
