import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import { hasOldCatalog } from "../../../../../server/engine/names/catalog_rebuild.ts";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import { changeLogMigrations } from "../../../../../server/engine/names/change_log.ts";
import { consensusMigrations } from "../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { checkCatalog } from "../../../../../server/engine/upkeep/records/stored_rows.ts";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";

const count = 700;
const nameAt = (at: number) => `team/${1_000 + at}`;

function entryAt(at: number, n = 1) {
  const recent = Array.from({ length: n }, (_, round) => [1, round + 1, "a", 1]);
  const body = Buffer.from(`body of ${at};`);
  const value = { version: recent.at(-1), n, stamp: [n, 0], deleted: false, recent, body };
  return { key: { kind: "file", name: nameAt(at) }, value } as never;
}

async function isSound(database: Database): Promise<boolean> {
  for (const pages = checkCatalog(database);;) {
    const { done, value } = await pages.next();
    if (done) return value;
  }
}

/** Fills a catalog of several pages, lets `damage` change its file, and opens it again. */
async function withDamage(
  damage: (file: Buffer) => void,
  use: (catalog: Catalog, database: Database) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/db`;
  const run = async (action: typeof use) => {
    const migrations = [catalogMigrations, ...consensusMigrations, changeLogMigrations];
    const database = await openDatabase({ path, migrations });
    const options = { database, tombstoneAgeMs: 1e9, now: () => 0 as never, hasSums: () => true };
    const catalog = await Catalog.open(options);
    await action(catalog, database).finally(() => catalog.close().then(database.stop));
  };
  try {
    await run(async (catalog, database) => {
      await catalog.merge(Array.from({ length: count }, (_, at) => entryAt(at)));
      assert.ok(await isSound(database));
    });
    const file = Buffer.from(await Deno.readFile(path));
    damage(file);
    await Deno.writeFile(path, file);
    await run(use);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

const namesOf = (catalog: Catalog) =>
  catalog.level("file", { prefix: "team/", after: undefined, delimiter: "", limit: 2 * count })
    .map(({ name }) => name);
const allNames = Array.from({ length: count }, (_, at) => nameAt(at));

for (const letter of ["p", "u"]) {
  Deno.test(`Catalog.rebuild() undoes a name in the root page that now begins with ${letter}`, () =>
    withDamage((file) => {
      // The catalog is the first table after that of the versions, and its index.
      const root = file.subarray(3 * 4_096, 4 * 4_096);
      const middle = root.readUInt16BE(12 + 2 * (root.readUInt16BE(3) >> 1));
      root.write(letter, root.indexOf("team/", middle));
    }, async (catalog, database) => {
      // The misled searches miss intact rows, so this writes second rows for them.
      const rewritten = allNames.keys().filter((at) => !catalog.versionOf(entryAt(at).key))
        .toArray();
      assert.ok(rewritten.length > 1);
      await catalog.merge(rewritten.map((at) => entryAt(at, 2)));
      const logged = database.read("SELECT max(seq) FROM change_log");
      assert.equal(await isSound(database), false);
      assert.equal(await catalog.rebuild(), 1);
      assert.deepEqual(namesOf(catalog), allNames);
      assert.ok(rewritten.every((at) => catalog.get(entryAt(at).key)?.value.n === 2));
      assert.deepEqual([await isSound(database), catalog.count("file")], [true, count]);
      assert.deepEqual(database.read("SELECT max(seq) FROM change_log"), logged);
    }));
}

Deno.test("Catalog.rebuild() keeps the old rows, and fails listings, until a gap is filled", () =>
  withDamage((file) => {
    for (const { index } of file.toString("latin1").matchAll(/body of 300;/g)) file[index] ^= 1;
  }, async (catalog, database) => {
    assert.equal(await catalog.rebuild(), 1);
    assert.deepEqual((await catalog.findGaps()).map(({ name }) => name), [nameAt(300)]);
    assert.throws(() => namesOf(catalog), { code: "record_damaged" });
    assert.ok(hasOldCatalog(database));
    await catalog.merge([entryAt(300)]);
    assert.deepEqual([await catalog.findGaps(), hasOldCatalog(database)], [[], false]);
    assert.deepEqual([namesOf(catalog), catalog.count("file")], [allNames, count]);
  }));

Deno.test("Catalog.rebuild() gives a valid key to the gap of an unrecognizable row", () =>
  withDamage(() => {}, async (catalog, database) => {
    const sql = "UPDATE catalog SET kind = 'fxxe', point = 1 WHERE name = ?";
    await database.write([{ sql, params: [nameAt(300)] }]);
    assert.equal(await catalog.rebuild(), 1);
    assert.deepEqual((await catalog.findGaps()).map(({ kind }) => kind), ["file"]);
  }));
