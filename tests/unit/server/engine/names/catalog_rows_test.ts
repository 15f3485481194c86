// A catalog on a full disk answers every read as one with room does, and saves its rows later.

import assert from "node:assert/strict";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import { readLevel } from "../../../../../server/engine/names/catalog_lists.ts";
import { catalogMigrations, putEntry } from "../../../../../server/engine/names/catalog_table.ts";
import type { Database } from "../../../../../server/platform/disk/database.ts";
import { tablesInMemory } from "../../../../../server/platform/disk/memory_tables.ts";
import { hasCode, SkyringError } from "../../../../../shared/base/errors.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import type { CatalogEntry } from "../../../../../shared/names/catalog_entry.ts";
import { entry } from "./catalog_nodes.ts";

const all = { depth: 0, index: 0 };

function diskOf() {
  const tables = tablesInMemory(catalogMigrations);
  const disk = { isFull: false };
  const write: Database["write"] = (statements) =>
    disk.isFull
      ? Promise.reject(new SkyringError("metadata_full", "full"))
      : tables.write(statements);
  const options = {
    database: { ...tables, write } as Database,
    tombstoneAgeMs: Infinity,
    now: Date.now,
  };
  return Object.assign(disk, { open: () => Catalog.open(options) });
}

/** The answers to all kinds of reads, with small pages. */
function answersOf(catalog: Catalog, names: readonly string[]): unknown {
  const short = (entries: readonly CatalogEntry[]) =>
    entries.map(({ key, value }) => `${key.name} ${value.version} ${value.deleted}`);
  const hex = ({ point, id }: { point: number; id: Uint8Array }) => `${point} ${id}`;
  const pages = ["", "a/", "b"].flatMap((prefix) =>
    [undefined, "a/", "a/b/1", "b"].map((after) => ({ prefix, after, limit: 3 }))
  );
  return {
    pages: pages.map((page) => [
      short(catalog.names("file", page)),
      short(catalog.withVersions("file", page)),
      catalog.namesOnly("file", { ...page, hidden: "a/c/" }),
      ["", "/"].map((delimiter) =>
        catalog.level("file", { ...page, delimiter }).map(({ name, common }) => [name, common])
      ),
      short(catalog.deleted("file", { ...page, after: undefined, afterMs: 0 })),
      short(catalog.page({ ...page, after: { kind: "file", name: page.after ?? "" } })),
      { ...catalog.bodyBytes("file", page.prefix) },
    ]),
    versions: names.map((name) => catalog.versionOf({ kind: "file", name })),
    marks: catalog.marksIn(all).map(hex),
    marked: short(catalog.marked(catalog.marksIn(all))),
    summary: [catalog.count("file"), catalog.fingerprint(all)],
  };
}

Deno.test("Catalog answers the same whether its disk is full or not, and saves all later", async () => {
  const names = ["a/", "a/b/", "a/c/", "b", "b/", "ä/", "\u{1F600}/", "\uFFFD/", "a/\u{10FFFF}"]
    .flatMap((folder) => [1, 2, 3].map((number) => folder + number));
  for (let seed = 1; seed <= 10; seed++) {
    const prng = createPrng(seed);
    const disk = diskOf();
    const [roomy, full] = [await diskOf().open(), await disk.open()];
    for (let round = 1; round <= 80; round++) {
      disk.isFull = round > 30;
      const { key, value } = entry(prng.pick(names) ?? "", round, prng.chance(0.4));
      const changed = {
        ...value,
        stamp: [1 + prng.int(5), 0] as const,
        body: new Uint8Array(round),
      };
      for (const catalog of [roomy, full]) await catalog.merge([{ key, value: changed }]);
      if (round % 10 === 0) assert.deepEqual(answersOf(full, names), answersOf(roomy, names));
    }
    await full.audit();
    assert.equal(full.isSaved, false);
    await assert.rejects(full.keep([]), (error) => hasCode(error, "metadata_full"));
    disk.isFull = false;
    await full.audit();
    assert.equal(full.isSaved, true);
    assert.deepEqual(answersOf(await disk.open(), names), answersOf(roomy, names));
  }
});

Deno.test("a listing returns each body, and fails if any summed column is damaged", async () => {
  const page = { prefix: "", after: undefined, limit: 10 };
  const entries = ["a", "b/1", "größe \u{1f600}"].map((name) => entry(name, 1)).map((one) => (
    { ...one, value: { ...one.value, body: Uint8Array.of(0xa0, 0, 0xff, one.key.name.length) } }
  ));
  const damages = [
    ...["n", "stamp_ms", "stamp_counter", "sum"].map((column) => `${column} = ${column} + 1`),
    ...["version", "recent", "body"].map((column) => `${column} = unhex(hex(${column}) || '00')`),
  ];
  for (const damage of damages) {
    const tables = tablesInMemory(catalogMigrations);
    await tables.write(
      entries.map((one, at) => putEntry(one, { point: at, id: Uint8Array.of(at) }, true)),
    );
    const list = (delimiter) => readLevel(tables, "file", { ...page, delimiter });
    const retype = "UPDATE catalog SET body = CAST(body AS TEXT) WHERE name = 'a'";
    await tables.write([{ sql: retype, params: [] }]);
    for (const delimiter of ["", "/"]) {
      const bodies = list(delimiter).map(({ body }) => [...body]);
      assert.deepEqual(bodies, entries.map(({ value }) => [...value.body]));
    }
    await tables.write([{ sql: `UPDATE catalog SET ${damage} WHERE name = 'b/1'`, params: [] }]);
    for (const delimiter of ["", "/"]) {
      assert.throws(() => list(delimiter), { code: "record_damaged" }, damage);
    }
  }
});

Deno.test("a listing of versions fails at the damaged name that ends its scan", async () => {
  const page = { after: undefined, limit: 10, hidden: ".own/" };
  for (const [prefix, next] of [["a/", "b/1"], ["", ".own/1"]]) {
    const tables = tablesInMemory(catalogMigrations);
    const database = tables as Database;
    const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now: Date.now });
    await catalog.merge(["#/1", ".own/1", "a/1", "b/1", "c/1"].map((name) => entry(name, 1)));
    const list = (limit = 10) => catalog.withVersions("file", { ...page, prefix, limit });
    assert.equal(list().length, prefix === "" ? 4 : 1);
    await tables.write([{ sql: "UPDATE catalog SET sum = 2 WHERE name = ?", params: [next] }]);
    assert.throws(() => list(), { code: "record_damaged" });
    assert.equal(list(1).length, 1);
  }
});
