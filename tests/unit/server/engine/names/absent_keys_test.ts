import assert from "node:assert/strict";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import { catalogMigrations } from "../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { entry } from "./catalog_nodes.ts";

Deno.test("a large catalog looks up a missing internal record once, until it is created", () =>
  inFolder(async (folder) => {
    const database = await openDatabase({ path: `${folder}/db`, migrations: [catalogMigrations] });
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => database.stop());
    let now = Date.now();
    const options = { database, tombstoneAgeMs: 60_000, now: () => now };
    const first = await Catalog.open(options);
    await first.merge(Array.from({ length: 3_000 }, (_, at) => entry(`f${at}`, 1)));
    await first.close();

    const record = entry(".skyring/records/setting", 1);
    let reads = 0;
    const readOne: typeof database.readOne = (sql, ...params) => {
      if (params.includes(record.key.name)) reads++;
      return database.readOne(sql, ...params);
    };
    const catalog = await Catalog.open({ ...options, database: { ...database, readOne } });
    cleanup.defer(() => catalog.close());
    assert.equal(catalog.get(record.key), undefined);
    await catalog.merge([entry("f0", 2, true)]);
    assert.deepEqual([catalog.get(record.key), reads], [undefined, 1]);

    await catalog.merge([record]);
    now += 600_000;
    // Dropping a tombstone empties the entry cache, which would hide a stale "missing" result.
    assert.equal(await catalog.dropOldTombstones(), 1);
    assert.deepEqual(catalog.get(record.key)?.key, record.key);
  }));

// A quorum read skips its wait for the catalog if versionOf() already reports the record.
Deno.test("a record that is being created has no version until it can be read", () =>
  inFolder(async (folder) => {
    const database = await openDatabase({ path: `${folder}/db`, migrations: [catalogMigrations] });
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => database.stop());
    const record = entry(".skyring/records/setting", 1);
    const write: typeof database.write = async (...args) => {
      assert.equal(catalog.get(record.key), undefined);
      await database.write(...args);
      assert.deepEqual(catalog.versionOf(record.key), catalog.get(record.key)?.value.version);
    };
    const options = { database: { ...database, write }, tombstoneAgeMs: 60_000, now: Date.now };
    const catalog = await Catalog.open(options);
    cleanup.defer(() => catalog.close());
    await catalog.merge([record]);
    assert.deepEqual(catalog.versionOf(record.key), record.value.version);
  }));

Deno.test("lacksFolder() denies no folder, whether it was written before or after a start", () =>
  inFolder(async (folder) => {
    const database = await openDatabase({ path: `${folder}/db`, migrations: [catalogMigrations] });
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => database.stop());
    const options = { database, tombstoneAgeMs: 60_000, now: Date.now };
    const first = await Catalog.open(options);
    await first.merge([entry("a/b/file", 1), entry("empty/", 1)]);
    await first.close();
    const catalog = await Catalog.open(options);
    cleanup.defer(() => catalog.close());
    await catalog.merge([entry("a/c/d/file", 1)]);
    const prefixes = ["", "a", "a/", "a/b/", "a/b/file/", "a/c/", "a/c/d/", "b/", "empty/"];
    assert.deepEqual(prefixes.filter((one) => catalog.lacksFolder(one)), ["a/b/file/", "b/"]);
  }));
