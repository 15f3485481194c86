// The saved summary of a catalog equals the one from its rows after every kind of end, or is not
// used.

import assert from "node:assert/strict";
import { markOf } from "../../../../../shared/names/catalog_entry.ts";
import { FingerprintTree } from "../../../../../shared/names/fingerprint_tree.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import {
  catalogMigrations,
  dropEntry,
  readMarked,
  readSummary,
} from "../../../../../server/engine/names/catalog_table.ts";
import { SummaryFile } from "../../../../../server/engine/names/summary_file.ts";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";
import type { LastRun } from "../../../../../server/platform/disk/last_run.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { entry } from "./catalog_nodes.ts";

const killed: LastRun = { run: "a 1", isSameBoot: true };
const rebooted: LastRun = { run: "a 1", isSameBoot: false };

interface Run {
  readonly folder: string;
  readonly database: Database;
  readonly catalog: Catalog;
  /** What a start after this run would make of the file. */
  readonly next: (last: LastRun) => Promise<"right" | "wrong" | "not used">;
}

/** A run that has added, replaced, deleted and dropped entries. */
function afterChanges(use: (run: Run) => Promise<void>): Promise<void> {
  return inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [catalogMigrations] });
    const summaryFile = new SummaryFile({ folder, run: "a 1", last: undefined, entriesMin: 5 });
    let now = Date.now();
    const times = { tombstoneAgeMs: 60_000, now: () => now };
    const catalog = await Catalog.open({ database, summaryFile, ...times });
    const next: Run["next"] = async (last) => {
      const saved = await new SummaryFile({ folder, run: "a 2", last })
        .load((mark) => readMarked(database, mark) !== undefined);
      if (saved === undefined) return "not used";
      const counted = (await readSummary(database)).toBytes();
      return saved.toBytes().every((byte, at) => byte === counted[at]) ? "right" : "wrong";
    };
    try {
      await catalog.merge(Array.from({ length: 50 }, (_, at) => entry(`f${at}`, 1)));
      await catalog.merge([entry("f1", 2), entry("f2", 2, true), entry("new", 1)]);
      now += 600_000;
      assert.equal(await catalog.dropOldTombstones(), 1);
      await use({ folder, database, catalog, next });
    } finally {
      await catalog.close();
      await database.stop();
    }
  });
}

Deno.test("readSummary() finds the fingerprints and counts that merges have made", () =>
  afterChanges(async ({ database, catalog }) => {
    const tree = new FingerprintTree();
    const marks = catalog.page({ after: null, limit: 100 }).map(markOf);
    for (const { point, id } of marks) tree.add(point, id);
    const summary = await readSummary(database);
    for (let index = 0; index < 16 ** 2; index++) {
      assert.deepEqual(summary.tree.at({ depth: 2, index }), tree.at({ depth: 2, index }));
      assert.deepEqual(catalog.fingerprint({ depth: 2, index }), tree.at({ depth: 2, index }));
    }
    assert.deepEqual([summary.live("file"), catalog.count("file")], [50, 50]);
  }));

Deno.test("SummaryFile outlives kill -9, and a start of the machine only after a stop", () =>
  afterChanges(async ({ catalog, next }) => {
    assert.deepEqual([await next(killed), await next(rebooted)], ["right", "not used"]);
    await catalog.close();
    assert.deepEqual([await next(killed), await next(rebooted)], ["right", "right"]);
    assert.equal(await next({ run: "a 2", isSameBoot: true }), "not used", "another run followed");
    await catalog.merge([entry("late", 1)]);
    assert.equal(await next(killed), "not used", "a change after the last state");
  }));

Deno.test("SummaryFile leaves out a last commit that did not happen, and notices more", () =>
  afterChanges(async ({ database, catalog, next }) => {
    const [first, second] = [entry("first", 1), entry("second", 1)];
    await catalog.merge([first]);
    await catalog.merge([second]);
    await database.write([dropEntry(markOf(second))]);
    assert.equal(await next(killed), "right");
    await database.write([dropEntry(markOf(first))]);
    assert.equal(await next(killed), "not used");
  }));

Deno.test("SummaryFile is not used when it is damaged, or its catalog was emptied", () =>
  afterChanges(async ({ folder, catalog, next }) => {
    const path = `${folder}/catalog-summary`;
    const whole = await Deno.readFile(path);
    const flipped = (at: number) => whole.with(at, (whole.at(at) ?? 0) ^ 1);
    for (const bytes of [flipped(5), flipped(9_000), flipped(-3), whole.subarray(0, -3)]) {
      await Deno.writeFile(path, bytes);
      assert.equal(await next(killed), "not used");
    }
    await Deno.writeFile(path, whole);
    await catalog.clear();
    assert.equal(await next(killed), "not used");
  }));

Deno.test("audit() finds a change that a saved summary lacks, and keeps a right one", () =>
  afterChanges(async ({ folder, database, catalog }) => {
    await catalog.close();
    const last = { run: "a 1", isSameBoot: false };
    const summaryFile = new SummaryFile({ folder, run: "a 2", last, entriesMin: 5 });
    const told: number[] = [];
    const saved = { summaryFile, onRowsDiffer: (): void => void told.push(next.count("file")) };
    const next = await Catalog.open({ database, tombstoneAgeMs: 1e9, now: Date.now, ...saved });
    const marks = next.page({ after: null, limit: 100 }).map(markOf);
    const lost = marks.toSorted((one, other) => other.point - one.point)[2];
    assert.ok(lost !== undefined);
    await database.write([dropEntry(lost)]);
    let audits = 0;
    for (; next.count("file") === 50 && audits < 4_096; audits++) await next.audit();
    assert.deepEqual([next.count("file"), audits], [49, 4_096 - Math.floor(lost.point / 2 ** 36)]);
    assert.deepEqual(told, [50]);
    await next.close();
  }));
