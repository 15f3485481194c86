// When the collector's brake has a doubt, and what ends it.

import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import {
  catalogMigrations,
  putCatalogLineage,
  putEntry,
  readSummary,
} from "../../../../../../server/engine/names/catalog_table.ts";
import {
  type Brake,
  type BrakeOptions,
  openBrake,
} from "../../../../../../server/engine/upkeep/replication/brake.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { asLineage, asNodeId } from "../../../../../../shared/base/ids.ts";
import { markOf } from "../../../../../../shared/names/catalog_entry.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const hour = 3_600_000;
const found = (blocks: number) => ({
  held: { blocks: 100, bytes: 100 },
  unreferenced: { blocks, bytes: blocks },
});

async function putNames(
  database: Database,
  { n, at, count = 20 }: { n: number; at: number; count?: number },
): Promise<void> {
  const statements = Array.from({ length: count }, (_, index) => {
    const version = [1, n, asNodeId("a"), 1] as const;
    const head = { version, n, stamp: [at, 0], deleted: n > 1, recent: [] } as const;
    const value = { ...head, body: new Uint8Array(0) };
    const entry = { key: { kind: "file", name: `f${index}` }, value } as const;
    return putEntry(entry, markOf(entry));
  });
  while (statements.length > 0) await database.write(statements.splice(0, 500));
}

Deno.test("the brake doubts after each break of the catalog, and not after deletes", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [catalogMigrations] });
    const warned: string[] = [];
    const open = (more: Partial<BrakeOptions> = {}) =>
      openBrake({
        folder,
        database,
        node: "a",
        rebuilt: false,
        renewed: false,
        now: () => 2 * hour,
        log: { warn: (event) => void warned.push(event) },
        ...more,
      });
    try {
      await database.write([putCatalogLineage(asLineage("a".repeat(64)))]);
      await putNames(database, { n: 1, at: hour });
      const first = await open();
      assert.equal(first.doubts(), false, "a folder of an earlier release");
      await first.note(20);
      await putNames(database, { n: 2, at: 3 * hour });
      assert.equal((await open()).doubts(), false, "all names were deleted");
      assert.equal((await open({ node: "b" })).doubts(), true, "another node");

      await database.write([{ sql: "DELETE FROM catalog", params: [] }]);
      await first.countNames();
      assert.equal(first.judge(found(11)), true, "names are gone without tombstones");
      assert.match(first.waits()?.reason ?? "", /^11 of the node's 100 blocks .* was lost$/);
      await first.note(0);
      assert.equal((await open({ isAsLeft: true })).doubts(), true, "nor does a stop in order");
      const second = await open();
      assert.deepEqual(second.waits(), first.waits(), "the warning is back before the next walk");
      assert.equal(second.judge(found(100)), true, "a restart ends no doubt");
      assert.equal(second.judge(found(10)), false, "most names are back");
      await second.note(0);

      await database.write([putCatalogLineage(asLineage("b".repeat(64)))]);
      assert.equal(second.doubts(), true, "another pool");
      await open({ rebuilt: true });
      const third = await open();
      assert.equal(third.judge(found(1)), true, "after a rebuild, one block is enough");
      third.release();
      assert.deepEqual([third.judge(found(1)), third.waits()], [false, undefined]);
      await third.note(0);
      assert.equal((await open()).doubts(), false);
      assert.deepEqual(warned, Array(3).fill("collector_waits"));
    } finally {
      await database.stop();
    }
  }));

Deno.test("the brake counts in pages, and takes no lower number of names meanwhile", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [catalogMigrations] });
    const rest = { rebuilt: false, renewed: false, now: () => 2 * hour, log: { warn() {} } };
    try {
      await putNames(database, { n: 1, at: hour, count: 4_500 });
      assert.equal((await readSummary(database)).live("file"), 4_500);
      const brake = await openBrake({ folder, database, node: "a", ...rest });
      await brake.note(5_000);
      let hadTurn = false;
      setImmediate(() => hadTurn = true);
      await brake.countNames();
      assert.deepEqual([hadTurn, brake.doubts()], [true, false], "exactly a tenth is gone");
      await brake.note(5_001);
      void brake.countNames();
      await brake.note(4_500);
      await brake.counted();
      assert.equal(brake.doubts(), true);
      await brake.note(4_500);
      assert.equal((await openBrake({ folder, database, node: "a", ...rest })).doubts(), true);
    } finally {
      await database.stop();
    }
  }));

/** Runs a test on a node whose last run had 20 names. `restart` opens its brake again. */
function afterRun(
  test: (restart: (how?: Partial<BrakeOptions>) => Promise<Brake>, on: BrakeOptions) => unknown,
): Promise<void> {
  return inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [catalogMigrations] });
    const rest = { rebuilt: false, renewed: false, now: () => 2 * hour, log: { warn() {} } };
    const options = { folder, database, node: "a", ...rest };
    try {
      await putNames(database, { n: 1, at: hour });
      await (await openBrake(options)).note(20);
      await test((how) => openBrake({ ...options, ...how }), options);
    } finally {
      await database.stop();
    }
  });
}

Deno.test("the brake doubts when a crash has lost names", () =>
  afterRun(async (restart, { database }) => {
    assert.equal((await restart()).doubts(), false);
    await database.write([{ sql: "DELETE FROM catalog", params: [] }]);
    assert.equal((await restart()).doubts(), true);
  }));

Deno.test("the brake doubts after a rebuild, even if no name seems to be missing", () =>
  afterRun(async (restart) => assert.equal((await restart({ rebuilt: true })).doubts(), true)));

Deno.test("the brake doubts on a renewed node that has lost the brake's own file", () =>
  afterRun(async (restart, { folder }) => {
    await Deno.remove(`${folder}/collector.json`);
    assert.equal((await restart({ renewed: true })).doubts(), true);
  }));

Deno.test("the brake protects a few large files, and many small ones", () =>
  afterRun(async (restart) => {
    const brake = await restart({ node: "b" });
    for (const unreferenced of [{ blocks: 1, bytes: 11 }, { blocks: 11, bytes: 1 }]) {
      assert.equal(brake.judge({ ...found(0), unreferenced }), true);
    }
    await brake.note(0); // waits until the verdict is saved
  }));

Deno.test("collect --force does not release the brake for a later loss", () =>
  afterRun(async (restart, { database }) => {
    const brake = await restart();
    brake.release();
    await database.write([{ sql: "DELETE FROM catalog", params: [] }]);
    await brake.countNames();
    assert.equal(brake.judge(found(100)), true);
    await brake.note(0); // waits until the verdict is saved
  }));
