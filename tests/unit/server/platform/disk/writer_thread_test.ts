import assert from "node:assert/strict";
import { type Database, openDatabase } from "../../../../../server/platform/disk/database.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../sim/world/simulate.ts";
import { currentProcess } from "../../../../sim/world/world.ts";
import { inFolder } from "../../../../temp_folder.ts";

const migrations = [{ name: "test", steps: ["CREATE TABLE item (n INTEGER)"] }];
const open = (path: string) => openDatabase({ path, migrations, isDerived: true });
const insert = (database: Database) =>
  database.write([{ sql: "INSERT INTO item VALUES (1)", params: [] }]);
const threads = () => currentProcess()?.machine.processes.size ?? NaN;

simulatedTest(
  "a derived database has no thread while idle",
  (_, world) =>
    inFolder(async (folder) => {
      const before = threads();
      const database = await open(`${folder}/db`);
      for (const rows of [2, 4]) {
        await waitFor(60_000);
        assert.equal(threads(), before);
        const { fsyncs } = world.counts;
        await Promise.all([insert(database), insert(database)]);
        assert.deepEqual([threads(), world.counts.fsyncs], [before + 1, fsyncs + 1]);
        assert.equal(database.read("SELECT n FROM item").length, rows);
      }
      await waitFor(60_000);
      await database.stop();
      assert.equal(threads(), before);
      assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name), ["db"]);
    }),
);

simulatedTest(
  "a derived database that is deleted while idle rejects writes",
  () =>
    inFolder(async (folder) => {
      const database = await open(`${folder}/db`);
      await waitFor(60_000);
      await Deno.remove(`${folder}/db`);
      await assert.rejects(insert(database), { code: "disk_failed" });
      await database.stop();
    }),
);

simulatedTest(
  "a derived database checkpoints a long log even if each thread writes only once",
  () =>
    inFolder(async (folder) => {
      const database = await open(`${folder}/db`);
      for (let writes = 0; writes < 2; writes++) {
        await waitFor(60_000);
        await database.write([{ sql: "INSERT INTO item VALUES (zeroblob(7000000))", params: [] }]);
      }
      const { size } = await Deno.stat(`${folder}/db`);
      await database.stop();
      assert.ok(size > 14_000_000, `${size} bytes`);
    }),
);
