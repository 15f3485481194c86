// Rows that wait in memory: reads see them, and a failed commit loses none.

import assert from "node:assert/strict";
import {
  blockMigrations,
  deleteBlock,
  findBlock,
  readIndexed,
} from "../../../../../../server/engine/blocks/store/block_index.ts";
import {
  BufferedIndex,
  type NewRow,
} from "../../../../../../server/engine/blocks/store/buffered_index.ts";
import { placeAt } from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  largeRowsPauseMs,
  largeRowsWaitMs,
  newRowsWaitMs,
} from "../../../../../../shared/base/disk_limits.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";
import { inFolder } from "../../../../../temp_folder.ts";

interface Rig {
  readonly index: BufferedIndex;
  readonly database: Database;
  /** `answered` runs after each commit, before the index hears of it. */
  readonly disk: { isFull: boolean; commits: number; answered: () => void };
}

function withIndex(use: (rig: Rig) => Promise<void>): Promise<void> {
  return inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [blockMigrations] });
    const disk = { isFull: false, commits: 0, answered: () => {} };
    const index = new BufferedIndex({
      database,
      onError: () => {},
      async commit(statements, synced) {
        disk.commits++;
        if (disk.isFull) throw new SkyringError("metadata_full", "no room");
        await database.write(statements, { synced });
        disk.answered();
      },
    });
    try {
      await use({ index, database, disk });
    } finally {
      await index.stop();
      await database.stop();
    }
  });
}

/** Adds the row of the record with this number. */
function add(index: BufferedIndex, at: number, bytes = 52): NewRow {
  const { cid, kind } = testBlock(at, 52);
  const place = placeAt(1, at * 100);
  const row = { cid, kind, bytes, place, touchedAt: 1, verifiedAt: 1, moved: false };
  index.add([row], place + 100n);
  return row;
}

Deno.test("BufferedIndex lists and counts waiting rows with the committed ones", () =>
  withIndex(async ({ index, database, disk }) => {
    const rows = Array.from({ length: 20 }, (_, at) => add(index, at));
    await index.enter();
    assert.equal(disk.commits, 1);
    rows.push(...Array.from({ length: 20 }, (_, at) => add(index, 20 + at)));
    const last = rows.at(-1) ?? assert.fail();
    assert.equal(findBlock(database, last.cid), undefined);
    assert.equal(index.find(last.cid)?.place, last.place);
    const check = () => {
      const listed = [];
      for (let page = index.list(undefined, 7); page.length > 0;) {
        listed.push(...page.map(({ cid }) => cid));
        page = index.list(listed.at(-1), 7);
      }
      assert.deepEqual(listed, rows.map(({ cid }) => cid).sort());
      assert.equal(index.totals().leafBytes, 40 * 52);
    };
    disk.answered = check; // each row is in both places then
    await index.enter();
    check();
  }));

Deno.test("BufferedIndex marks no record as entered while an earlier row is missing", () =>
  withIndex(async ({ index, database, disk }) => {
    const first = add(index, 0);
    disk.isFull = true;
    await assert.rejects(index.enter(), { code: "metadata_full" });
    assert.ok(index.find(first.cid));
    disk.isFull = false;
    const second = add(index, 1);
    while (readIndexed(database) === 0n) await new Promise((resolve) => setTimeout(resolve, 20));
    assert.equal(readIndexed(database), placeAt(1, 200));
    assert.ok(findBlock(database, first.cid) && findBlock(database, second.cid));
  }));

Deno.test("BufferedIndex does not bring back a block that was removed while its row waited", () =>
  withIndex(async ({ index, database }) => {
    const { cid } = add(index, 0);
    await index.change([cid], [deleteBlock(cid)]);
    await index.enter();
    assert.equal(index.find(cid), undefined);
    assert.equal(index.totals().blocks, 0);
    assert.equal(readIndexed(database), placeAt(1, 100));
  }));

Deno.test("BufferedIndex queries a row again only after its block is moved or deleted", () =>
  withIndex(async ({ index, database }) => {
    const row = add(index, 1);
    await index.enter();
    const place = placeAt(2, 0);
    index.add([{ ...row, place, moved: true }], place + 100n);
    assert.equal(index.find(row.cid)?.place, place);
    await index.enter();
    const readOne = database.readOne;
    let queries = 0;
    database.readOne = (...query) => {
      queries++;
      return readOne(...query);
    };
    for (let read = 0; read < 3; read++) assert.equal(index.find(row.cid)?.place, place);
    assert.equal(queries, 1);
    const deleting = index.change([row.cid], [deleteBlock(row.cid)]);
    assert.ok(index.has(row.cid), "the deletion is not committed yet");
    await deleting;
    assert.equal(index.find(row.cid), undefined);
  }));

simulatedTest(
  "BufferedIndex delays the rows of large blocks only while more arrive",
  () =>
    withIndex(async ({ index, disk }) => {
      const gapMs = 0.8 * largeRowsPauseMs;
      for (let at = 0; at * gapMs < 1.5 * largeRowsWaitMs; at++) {
        add(index, at, MiB);
        await waitFor(gapMs);
      }
      assert.equal(disk.commits, 1);
      await waitFor(gapMs);
      assert.equal(disk.commits, 2, "after a pause");
      add(index, 100);
      add(index, 101, MiB);
      await waitFor(newRowsWaitMs + 1);
      assert.equal(disk.commits, 3, "a small block's row does not wait longer");
    }),
);
