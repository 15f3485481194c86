// The reader of pages against SQLite itself, on whole and on damaged files.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { rowsOfPages } from "../../../../../server/platform/disk/sqlite_pages.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { inFolder } from "../../../../temp_folder.ts";

const textOf = (row: readonly unknown[]) =>
  row.map((one) => one instanceof Uint8Array ? Buffer.from(one).toString("hex") : one).join("|");

/** Two kinds of tables with rows of all lengths, of which some were deleted. */
function filled(path: string): DatabaseSync {
  const database = new DatabaseSync(path);
  database.exec(`
    PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA secure_delete = OFF; BEGIN;
    CREATE TABLE plain (name TEXT, number INTEGER, bytes BLOB);
    CREATE TABLE keyed (name TEXT PRIMARY KEY, number INTEGER, bytes BLOB) WITHOUT ROWID`);
  for (let index = 0; index < 90; index++) {
    const number = (-3) ** (index % 33);
    const bytes = new Uint8Array(index % 9 === 0 ? index * 120 : index).fill(index + 1);
    for (const table of ["plain", "keyed"]) {
      database.prepare(`INSERT INTO ${table} VALUES (?, ?, ?)`)
        .run(`${table} ü ${String(index).padStart(2, "0")}`, BigInt(number), bytes);
    }
  }
  database.exec("COMMIT; PRAGMA wal_checkpoint(TRUNCATE)");
  database.exec("DELETE FROM plain WHERE rowid > 60; DELETE FROM keyed WHERE name < 'keyed ü 30'");
  return database;
}

function selected(database: DatabaseSync): string[] {
  return database.prepare("SELECT * FROM plain UNION ALL SELECT * FROM keyed").all()
    .map((row) => textOf(Object.values(row))).sort();
}

function scanned(path: string): { rows: string[]; bad: number } {
  const counted = { pages: 0, bad: 0 };
  const rows = [...rowsOfPages(path, counted)].filter(({ length }) => length === 3).map(textOf);
  return { rows: rows.sort(), bad: counted.bad };
}

Deno.test("rowsOfPages() reads what SQLite reads, with the log and without deleted rows", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.db`;
    const database = filled(path);
    const rows = selected(database);
    assert.deepEqual(scanned(path), { rows, bad: 0 });
    database.exec("UPDATE plain SET number = 7");
    const log = await Deno.readFile(`${path}-wal`);
    await Deno.copyFile(path, `${folder}/torn.db`);
    await Deno.writeFile(`${folder}/torn.db-wal`, log.with(-1, 255 - (log.at(-1) ?? 0)));
    assert.deepEqual(scanned(`${folder}/torn.db`).rows, rows, "a torn commit does not count");
    const later = selected(database);
    database.close();
    assert.deepEqual(scanned(path), { rows: later, bad: 0 });
  }));

Deno.test("rowsOfPages() notices each damaged page that had rows, and reads the others", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.db`;
    const database = filled(path);
    const rows = selected(database);
    database.close();
    const whole = await Deno.readFile(path);
    const prng = createPrng(5);
    for (let at = 0; at < whole.length; at += 4_096) {
      await Deno.writeFile(path, whole.slice().fill(0, at, at + 4_096));
      const zeroed = scanned(path);
      const lost = rows.filter((row) => !zeroed.rows.includes(row)).length;
      assert.ok(lost < rows.length / 2 && (lost === 0 || zeroed.bad > 0), `page at ${at}`);
      const noise = whole.slice();
      for (let byte = 1; byte < 4_096; byte++) noise[at + byte] = prng.between(0, 255);
      await Deno.writeFile(path, noise);
      assert.ok(scanned(path).rows.length > rows.length / 2);
    }
    await Deno.writeFile(path, whole.subarray(0, 5 * 4_096));
    assert.ok(scanned(path).bad > 0, "a file that was cut");
  }));
