// What other programs can do to an open database.

import assert from "node:assert/strict";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";
import { inFolder } from "../../../../temp_folder.ts";

const migrations = [{ name: "test", steps: ["CREATE TABLE item (n INTEGER)"] }];
const insert = (database: Database, n: number) =>
  database.write([{ sql: "INSERT INTO item VALUES (?)", params: [n] }]);

/** Reads as `sqlite3` does: on closing, it deletes the log unless someone has a lock. */
async function selectInOtherProcess(path: string): Promise<void> {
  const code = `
    import { DatabaseSync } from "node:sqlite";
    const database = new DatabaseSync(Deno.args[0]);
    database.exec("SELECT * FROM item");
    database.close();`;
  const args = ["eval", "--no-config", code, path];
  const { success, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  // On btrfs, the database is locked exclusively.
  if (!success) assert.match(new TextDecoder().decode(stderr), /database is locked/);
}

Deno.test("a database keeps its lock through prefetches, checks and a reopening", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    for (const isDerived of [false, true]) {
      const database = await openDatabase({ path, migrations, isDerived });
      await using _ = { [Symbol.asyncDispose]: () => database.stop() };
      await insert(database, 1);
      const { ino } = await Deno.stat(`${path}-wal`);
      await database.check();
      await database.readAsync("SELECT * FROM item");
      await selectInOtherProcess(path);
      assert.equal((await Deno.stat(`${path}-wal`)).ino, ino);
      await insert(database, 2);
    }
  }));

const accidents = {
  deleted: (path: string) => Deno.remove(path),
  replaced: async (path: string) => {
    await Deno.writeTextFile(`${path}.new`, "");
    await Deno.rename(`${path}.new`, path);
  },
};

for (const file of ["skyring.db", "skyring.db-wal"]) {
  for (const [name, cause] of Object.entries(accidents)) {
    Deno.test(`a database acknowledges no write after ${file} was ${name}`, () =>
      inFolder(async (folder) => {
        const path = `${folder}/skyring.db`;
        const failures: string[] = [];
        const onFailed = ({ message }: Error) => void failures.push(message);
        const database = await openDatabase({ path, migrations, onFailed });
        await insert(database, 1);
        await cause(`${folder}/${file}`);
        for (const n of [2, 3]) await assert.rejects(insert(database, n), { code: "disk_failed" });
        assert.equal(failures.length, 1);
        assert.ok(failures[0].includes(`${file} was deleted, moved or replaced`), failures[0]);
        // A node exits at once, so the earlier write must already be in the database file.
        if (file === "skyring.db-wal") {
          await Deno.copyFile(path, `${folder}/copy`);
          const copy = await openDatabase({ path: `${folder}/copy`, migrations });
          assert.equal(copy.read("SELECT * FROM item WHERE n = 1").length, 1);
          await copy.stop();
        }
        await database.stop();
      }));
  }
}
