// A data folder of an earlier version: its blocks are read where they lie, and move into segments.

import assert from "node:assert/strict";
import { openBlockFiles } from "../../../../../../server/engine/blocks/store/block_files.ts";
import type { BlockFiles } from "../../../../../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../../../../../server/engine/blocks/store/block_index.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { KiB, MiB } from "../../../../../../shared/base/limits.ts";
import { type TestBlock, testBlock } from "../../../../../contract/block_fixture.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

const files = Array.from({ length: 70 }, (_, seed) => testBlock(seed, 20 * KiB));
const small = Array.from({ length: 70 }, (_, seed) => testBlock(seed, 300, "inner"));
const doomed = testBlock("doomed", 20 * KiB);

/** Writes the folder as the version before segments did. */
async function writeOldFolder(folder: string): Promise<void> {
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [{ name: "blocks", steps: blockMigrations.steps.slice(0, 1) }],
  });
  const insert = (block: TestBlock, place: number) => ({
    sql: "INSERT INTO blocks VALUES (?, ?, ?, ?, 7, 7)",
    params: [block.cid, block.bytes.length, block.kind === "leaf" ? 0 : 1, place],
  });
  for (const name of ["000001", "000002", "staging", "quarantine"]) {
    await Deno.mkdir(`${folder}/blocks/${name}`, { recursive: true });
  }
  for (const [index, block] of files.entries()) {
    const place = 1 + index % 2;
    await Deno.writeFile(`${folder}/blocks/00000${place}/${block.cid}`, block.bytes);
    await database.write([insert(block, place)]);
  }
  for (const [index, block] of small.entries()) {
    const params = [index + 1, block.bytes];
    const bytes = { sql: "INSERT INTO small_blocks VALUES (?, ?)", params };
    await database.write([bytes, insert(block, -index - 1)]);
  }
  await Deno.writeFile(`${folder}/blocks/000001/${doomed.cid}`, doomed.bytes);
  await database.write([
    { sql: "INSERT INTO doomed_files VALUES (?, 1)", params: [doomed.cid] },
  ]);
  await Deno.writeFile(`${folder}/blocks/staging/3`, new Uint8Array(5));
  await database.stop();
}

async function during(
  folder: string,
  use: (store: BlockFiles, database: Database) => Promise<void>,
): Promise<void> {
  const migrations = [blockMigrations];
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
  const root = `${folder}/blocks`;
  const store = await openBlockFiles({ database, root, capacityBytes: 64 * MiB, now: () => 9 });
  try {
    await use(store, database);
  } finally {
    await store.stop();
    await database.stop();
  }
}

async function allThere(store: BlockFiles, blocks: readonly TestBlock[]): Promise<void> {
  for (const { cid, bytes } of blocks) {
    assert.deepEqual(await store.get(cid), bytes);
  }
  const leaves = blocks.filter(({ kind }) => kind === "leaf");
  const sum = leaves.reduce((total, { bytes }) => total + bytes.length, 0);
  assert.deepEqual([store.use().blocks, store.use().blockBytes], [blocks.length, sum]);
}

async function inFolder(use: (folder: string) => Promise<void>): Promise<void> {
  await using temp = await tempFolder();
  const folder = temp.path;
  await writeOldFolder(folder);
  await use(folder);
}

Deno.test("loose blocks are read, removed and moved into segments", () =>
  inFolder(async (folder) => {
    const kept = [...files.slice(1), ...small.slice(1)];
    await during(folder, async (store) => {
      await allThere(store, [...files, ...small]);
      for (const block of [files[0], small[0]]) {
        assert.equal(await store.remove(block?.cid ?? assert.fail()), true);
      }
      await allThere(store, kept);
      // Some of them move in this run and the others in the next.
      await store.compact((cid) => store.get(cid));
      await allThere(store, kept);
    });
    await during(folder, async (store, database) => {
      await allThere(store, kept);
      while (await store.compact((cid) => store.get(cid)) !== undefined);
      await allThere(store, kept);
      const left = (table: string) => database.read(`SELECT * FROM ${table}`).length;
      assert.deepEqual([left("small_blocks"), left("doomed_files"), left("segments")], [0, 0, 1]);
      const held = store.list(undefined, 200);
      assert.deepEqual(new Set(held.map(({ touchedAt }) => touchedAt)), new Set([7]));
    });
    const names: string[] = [];
    for await (const { name } of Deno.readDir(`${folder}/blocks`)) names.push(name);
    assert.deepEqual(names.sort(), ["quarantine", "reserve", "segments"]);
    await during(folder, (store) => allThere(store, kept));
  }));

Deno.test("loose files are found again when the database is lost", () =>
  inFolder(async (folder) => {
    await Deno.remove(`${folder}/skyring.db`);
    await during(folder, async (store) => {
      // What was about to be unlinked is back: nothing else knew of that.
      await allThere(store, [...files, doomed]);
      while (await store.compact((cid) => store.get(cid)) !== undefined);
      await allThere(store, [...files, doomed]);
    });
  }));

Deno.test("loose files are all found again when a crash interrupts that", () =>
  inFolder(async (folder) => {
    await Deno.remove(`${folder}/skyring.db`);
    const migrations = [blockMigrations];
    const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
    let groups = 0;
    const write: Database["write"] = (statements, how) => {
      if (statements.length > 1 && ++groups > 1) return Promise.reject(new Error("crash"));
      return database.write(statements, how);
    };
    const options = { root: `${folder}/blocks`, capacityBytes: 64 * MiB, now: () => 9 };
    await assert.rejects(openBlockFiles({ ...options, database: { ...database, write } }), /crash/);
    await database.stop();
    await during(folder, (store) => allThere(store, [...files, doomed]));
  }));

Deno.test("compact() removes no loose file whose block was never entered", () =>
  inFolder((folder) =>
    during(folder, async (store, database) => {
      await database.write(["blocks", "doomed_files"].map((table) => {
        return { sql: `DELETE FROM ${table} WHERE cid = ?`, params: [files[5]?.cid ?? ""] };
      }));
      assert.equal(store.use().blocks, files.length + small.length - 1);
      while (await store.compact((cid) => store.get(cid)) !== undefined);
      await allThere(store, [...files, ...small]);
      assert.equal(store.use().blocks, files.length + small.length);
    })
  ));

Deno.test("compact() removes no loose file that was listed for removal and is in use again", () =>
  inFolder((folder) =>
    during(folder, async (store, database) => {
      const sql = "INSERT INTO doomed_files SELECT cid, place FROM blocks WHERE place > 0";
      await database.write([{ sql, params: [] }]);
      await store.compact((cid) => store.get(cid));
      await allThere(store, [...files, ...small]);
    })
  ));

Deno.test("compact() keeps the other files of a disk that holds the loose blocks", () =>
  inFolder(async (folder) => {
    const others = ["202401/photo.jpg", "000001/notes", "staging/draft.txt"];
    await Deno.mkdir(`${folder}/blocks/202401`);
    for (const name of others) await Deno.writeTextFile(`${folder}/blocks/${name}`, name);
    await during(folder, async (store) => {
      while (await store.compact((cid) => store.get(cid)) !== undefined);
      await allThere(store, [...files, ...small]);
    });
    for (const name of others) {
      const [parent, file] = name.split("/");
      const left = Deno.readDir(`${folder}/blocks/${parent}`);
      assert.deepEqual(await Array.fromAsync(left, (entry) => entry.name), [file]);
    }
  }));
