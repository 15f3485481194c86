// The sequential scan of a database, compared with SQLite's own check.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { pageBytes } from "../../../../../server/platform/disk/btree_page.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { findDamage } from "../../../../../server/platform/disk/page_check.ts";
import {
  scanStructure,
  type Tree,
  treesSql,
} from "../../../../../server/platform/disk/structure_scan.ts";
import { createPrng, type Prng } from "../../../../../shared/base/prng.ts";
import { testSeed } from "../../../../seed.ts";
import { inFolder } from "../../../../temp_folder.ts";

const sectorBytes = 512;
const schema = `
  CREATE TABLE numbered (id INTEGER PRIMARY KEY, name TEXT NOT NULL, body BLOB) STRICT;
  CREATE INDEX by_name ON numbered (name);
  CREATE INDEX negative ON numbered (name) WHERE id < 0;
  CREATE TABLE keyed (id INTEGER, name TEXT PRIMARY KEY, body BLOB) STRICT, WITHOUT ROWID;
  CREATE INDEX by_id ON keyed (id);
  CREATE TABLE unindexed (id INTEGER PRIMARY KEY, name TEXT, body BLOB);
  CREATE TABLE empty (id)`;

/** Adds and deletes rows, which leaves overflow pages, free pages and fragments. */
function churn(database: DatabaseSync, prng: Prng): void {
  database.exec("BEGIN");
  for (const table of ["numbered", "keyed", "unindexed"]) {
    const insert = database.prepare(`REPLACE INTO ${table} (id, name, body) VALUES (?, ?, ?)`);
    for (let count = 0; count < 150; count++) {
      const id = BigInt(prng.int(2_000) - 500);
      const body = new Uint8Array(prng.int(prng.chance(0.05) ? 12_000 : 200)).fill(count);
      insert.run(prng.chance(0.1) ? id << 50n : id, `${id}`.repeat(1 + prng.int(30)), body);
    }
    database.exec(`DELETE FROM ${table} WHERE abs(id) % 3 = ${prng.int(3)}`);
  }
  database.exec("COMMIT");
}

function isCleared(bytes: Uint8Array, trees: readonly Tree[]): boolean {
  const read = (offset: number, length: number) => bytes.subarray(offset, offset + length);
  const scan = scanStructure({ bytes: bytes.length, read }, trees);
  for (let step = scan.next();; step = scan.next()) if (step.done) return step.value;
}

Deno.test("scanStructure() clears sound files, and no bad write that SQLite would find", () =>
  inFolder(async (folder) => {
    const prng = createPrng(testSeed());
    using database = new DatabaseSync(`${folder}/sound.db`);
    database.exec(`PRAGMA synchronous = OFF; ${schema}`);
    const trees = database.prepare(treesSql).all() as unknown as Tree[];
    let rejected = 0;
    for (let round = 0; round < 8; round++) {
      const older = await Deno.readFile(`${folder}/sound.db`);
      churn(database, prng);
      const sound = await Deno.readFile(`${folder}/sound.db`);
      assert.ok(isCleared(sound, trees));
      assert.ok(!isCleared(sound.subarray(0, -pageBytes), trees));
      for (let trial = 0; trial < 200; trial++) {
        const length = prng.chance(0.5) ? pageBytes : sectorBytes;
        // SQLite itself reads the schema on the first page, before any scan.
        const anyOffset = () => pageBytes + length * prng.int((sound.length - pageBytes) / length);
        const at = anyOffset();
        const wrong = [older.subarray(at), sound.subarray(anyOffset()), new Uint8Array(length)];
        const damaged = sound.slice();
        damaged.set(wrong[trial % wrong.length]?.subarray(0, length) ?? [], at);
        if (!isCleared(damaged, trees)) {
          rejected++;
          continue;
        }
        Deno.writeFileSync(`${folder}/damaged.db`, damaged);
        using opened = new DatabaseSync(`${folder}/damaged.db`);
        assert.equal(findDamage(opened, false).damage, undefined, `round ${round}, trial ${trial}`);
      }
    }
    assert.ok(rejected > 400, `${rejected} files were rejected`);
  }));

Deno.test("scanStructure() rejects a key that one flipped bit has turned into a blob", () =>
  inFolder(async (folder) => {
    using database = new DatabaseSync(`${folder}/sound.db`);
    database.exec(`${schema}; INSERT INTO keyed VALUES (1, 'the key', NULL)`);
    const trees = database.prepare(treesSql).all() as unknown as Tree[];
    const bytes = await Deno.readFile(`${folder}/sound.db`);
    const typeAt = Buffer.from(bytes).indexOf("the key") - 3;
    assert.ok(isCleared(bytes, trees));
    assert.ok(!isCleared(bytes.with(typeAt, (bytes[typeAt] ?? 0) ^ 1), trees));
  }));

Deno.test("Database.check() needs only its scan, even while writes fill the log", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const database = await openDatabase({ path, migrations: [{ name: "rows", steps: [schema] }] });
    const sql = "INSERT INTO unindexed (body) VALUES (?)";
    const grow = () => database.write([{ sql, params: [new Uint8Array(7e6)] }]);
    try {
      for (let count = 0; count < 3; count++) await grow();
      const writes: Promise<void>[] = [];
      assert.equal(await database.check(() => writes.push(grow())), "scan");
      assert.ok(writes.length >= 5, "the scan covers the commits that were only in the log");
      await Promise.all(writes);
      await grow();
      assert.ok((await Deno.stat(path)).size > 7 * 7e6, "checkpoints resume");
    } finally {
      await database.stop();
    }
  }));
