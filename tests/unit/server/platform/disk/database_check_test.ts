// Which check a start needs, and the check that runs while a database is in use.

import assert from "node:assert/strict";
import type { SkyringError } from "../../../../../shared/base/errors.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { openDatabaseCheck } from "../../../../../server/platform/disk/database_check.ts";
import {
  judgeStart,
  readRunNote,
  type RunFacts,
  type RunNote,
} from "../../../../../server/platform/disk/last_run.ts";
import { inFolder } from "../../../../temp_folder.ts";

const log = { info: () => undefined, warn: () => undefined };

Deno.test("judgeStart() trusts only a database that is as the last run left it", () => {
  const facts: RunFacts = { at: 90_000, bootAt: 10_000, file: "1 2 3", stoppedAs: "4096 5" };
  const running: RunNote = { run: "a 7", due: "none", at: 50_000, bootAt: 11_000, file: "1 2 3" };
  const stopped = { ...running, stoppedAs: "4096 5" };
  const judged = (note: Parameters<typeof judgeStart>[0], wasUnclean: boolean, run = "a 7") => {
    const { due, last } = judgeStart(note, { facts, wasUnclean, run });
    return [due, last?.isSameBoot];
  };
  assert.deepEqual(judged(stopped, false), ["none", true]);
  assert.deepEqual(judged({ ...stopped, bootAt: 0 }, false), ["none", false]);
  assert.deepEqual(judged({ ...stopped, stoppedAs: "4096 4" }, false), ["none", undefined]);
  assert.deepEqual(judged(stopped, false, "a 8"), ["none", undefined], "an earlier release ran");
  assert.deepEqual(judged(running, false), ["beside work", undefined], "the log is gone");
  assert.deepEqual(judged({ ...running, bootAt: 0 }, false), ["before votes", undefined]);
  assert.deepEqual(judged(running, true), ["beside work", true]);
  assert.deepEqual(judged(running, true, "a 8"), ["beside work", undefined]);
  for (const other of [{ bootAt: 0 }, { bootAt: null }, { file: "1 9 3" }, { at: 95_000 }]) {
    assert.deepEqual(judged({ ...running, ...other }, true), ["before votes", undefined]);
  }
  assert.deepEqual(judged(undefined, true), ["before votes", undefined]);
  assert.deepEqual(judged("unreadable", false), ["before votes", undefined]);
  assert.equal(judged({ ...stopped, due: "before votes" }, false)[0], "before votes");
  assert.equal(judged({ ...running, due: "before votes" }, true)[0], "before votes");
});

Deno.test("openDatabaseCheck() holds votes until the check has passed, and notes damage", () =>
  inFolder(async (folder) => {
    const path = `${folder}/skyring.db`;
    const steps = ["CREATE TABLE rows (bytes BLOB); INSERT INTO rows VALUES (zeroblob(40000))"];
    const database = await openDatabase({ path, migrations: [{ name: "rows", steps }] });
    const noted = async () => (await readRunNote(folder) as RunNote).due;
    const run = async () => {
      const ended = Promise.withResolvers<SkyringError | void>();
      const given = { folder, database, log, run: "a 1", onFailed: ended.resolve };
      const check = await openDatabaseCheck({ ...given, due: "before votes" });
      assert.deepEqual([check.mayVote(), check.hasPassed()], [false, false]);
      assert.equal(await noted(), "before votes");
      check.start(ended.resolve);
      const failure = await ended.promise;
      await check.stopped();
      return [failure?.code, check.mayVote(), check.hasPassed(), await noted()];
    };
    try {
      assert.deepEqual(await run(), [undefined, true, true, "none"]);
      using file = await Deno.open(path, { write: true });
      await file.seek(6 * 4_096, Deno.SeekMode.Start);
      await file.write(new Uint8Array(4_096).fill(0xee));
      assert.deepEqual(await run(), ["corrupt", false, false, "before start"]);
    } finally {
      await database.stop();
    }
  }));
