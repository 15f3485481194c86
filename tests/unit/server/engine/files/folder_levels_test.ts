// A level with more names than it counts still has all its folders, and a cached level shows
// every change at once.

import assert from "node:assert/strict";
import { sha256 } from "../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { createFolderLevels } from "../../../../../server/engine/files/folder_levels.ts";
import type { CatalogEntry } from "../../../../../shared/names/catalog_entry.ts";
import type { CatalogChange } from "../../../../../server/engine/names/catalog.ts";
import { catalogMigrations, readLevel } from "../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { recordBody } from "../../../../record_bytes.ts";

const cid = cidOfDigest(sha256(new Uint8Array(2)), "raw");
const file = { cid, size: 2, blocks: 1, chunkBytes: 9, replicas: 1, writer: "a" };

Deno.test("level() lists what comes after a folder that is too large to count", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [catalogMigrations] });
    const sql = `WITH RECURSIVE each (at) AS (SELECT 1 UNION SELECT at + 1 FROM each WHERE at < ?)
      INSERT INTO catalog SELECT 'file', ? || at, 0, x'', x'', 1, 1, 0, 0, x'', ?, NULL FROM each`;
    const counts = [[50_100, "a/"], [3, "b/"], [1, "c"], [6_000, "d/deep/"]] as const;
    try {
      await database.write(
        counts.map((rows) => ({ sql, params: [...rows, recordBody(file)] })),
      );
      const { folders, files, isWhole } = await createFolderLevels({
        catalog: { level: (...asked) => readLevel(database, ...asked), onChange: () => undefined },
        assertReadable: () => Promise.resolve(),
        now: () => 0,
      }).level("");
      assert.deepEqual(
        folders.map(({ prefix, bytes, isPartial }) => [prefix, bytes, isPartial]),
        [["a/", 100_000, true], ["b/", 6, undefined], ["d/", 10_000, true]],
      );
      assert.deepEqual([files.map(({ name }) => name), isWhole], [["c1"], false]);
    } finally {
      await database.stop();
    }
  }));

/** A catalog in memory, on which each query takes a second. */
function slowCatalog() {
  const [names, body] = [new Set<string>(), recordBody(file)];
  const listeners: ((changes: readonly CatalogChange[]) => void)[] = [];
  const state = { now: 0, rowsRead: 0 };
  const entryOf = (name: string): CatalogEntry => {
    const value = { deleted: !names.has(name), body, stamp: [1, 0] };
    return { key: { kind: "file", name }, value } as unknown as CatalogEntry;
  };
  const newLevels = () =>
    createFolderLevels({
      catalog: {
        level(_kind, { prefix, after = "", limit }) {
          const found = [...names].filter((name) => name.startsWith(prefix) && name > after)
            .sort().slice(0, limit);
          state.now += 1_000;
          state.rowsRead += found.length;
          return found.map((name) => ({ name, common: null, changedAt: 1, body }));
        },
        onChange: (listener) => listeners.push(listener),
      },
      assertReadable: () => Promise.resolve(),
      now: () => state.now,
    });
  /** Creates the names that are free, and deletes the others. */
  const toggle = (...toggled: string[]) => {
    const changes = toggled.map((name) => {
      const before = entryOf(name);
      if (!names.delete(name)) names.add(name);
      return { before, entry: entryOf(name) } as CatalogChange;
    });
    for (const listener of listeners) listener(changes);
  };
  return { state, newLevels, toggle };
}

Deno.test("level() shows each change at once, without reading a large subfolder again", async () => {
  const { state, newLevels, toggle } = slowCatalog();
  toggle("a/memo2", "a/old/x", ...Array.from({ length: 1_200 }, (_, at) => `a/big/${at}`));
  const levels = newLevels();
  const reading = levels.level("a/");
  await Promise.resolve();
  assert.equal(state.rowsRead, 500);
  toggle("a/big/0", "a/big/999"); // one that the read has passed, and one that it has not
  await reading;
  const steps = [
    ["a/memo2", "a/memo3"],
    ["a/memo3", "a/big/memo3"],
    ["a/old/x", "a/new/x", "a/empty/", "a/", "b/other"],
    ["a/empty/", "a/big/memo3", "a/memo3"],
  ];
  for (const step of steps) {
    toggle(...step);
    [state.now, state.rowsRead] = [4_000, 0];
    const cached = await levels.level("a/");
    assert.ok(state.rowsRead < 5, `it read ${state.rowsRead} rows`);
    const shown = ({ folders, files, recent }: typeof cached) => ({
      folders: folders.map(({ prefix, files, bytes }) => [prefix, files, bytes]),
      files,
      recent: recent.map(({ folder, files }) => [folder, files]).sort(),
    });
    assert.deepEqual(shown(cached), shown(await newLevels().level("a/")), step.join());
  }
});
