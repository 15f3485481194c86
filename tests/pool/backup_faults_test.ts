// What an encrypted backup does after damage and losses: it mends them, or does not exit with 0.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { StatementSync } from "node:sqlite";
import { join } from "node:path";
import { BackupKey } from "../../server/backup/packs/backup_key.ts";
import { lockBucket } from "../../server/backup/packs/bucket_lock.ts";
import { folderStore } from "../../server/backup/packs/folder_store.ts";
import { PackBackup } from "../../server/backup/packs/pack_backup.ts";
import { PackRun } from "../../server/backup/packs/pack_run.ts";
import { recordOfJson } from "../../server/engine/upkeep/rescue/saved_record.ts";
import { randomBytes } from "../../server/platform/work/random.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { destroy, filesIn, flipByte, operate, problemsOf } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const readToken = "a-token-that-only-reads";
const randomText = () => randomBytes(100_000).toString("hex");

simulatedTest("an encrypted backup does not pass for sound when it is not", async (test) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const ours = operate(pool);
  const { run, send } = ours;
  const { folder } = pool;
  const packsOf = (target: string) => filesIn(join(folder, target, "packs"));
  await send("PUT /api/files/stays", randomText());
  await run("backup --new-key --key-file key rotting");

  await test.step("a block is repaired again when its repair is damaged too", async () => {
    const [first = ""] = packsOf("rotting");
    flipByte(first);
    assert.match(await run("backup --check --key-file key rotting"), /copied again/);
    const repair = packsOf("rotting").filter((path) => path !== first);
    repair.forEach(flipByte);
    await run("backup --check --key-file key rotting");
    await run("rescue --list --key-file key rotting");
    packsOf("rotting").filter((path) => path !== first).forEach((path) => Deno.removeSync(path));
    await run("backup --key-file key rotting");
    await run("rescue --list --key-file key rotting");
    await run("backup --forget rotting");
  });

  await test.step("a run without --check reports a pack that is gone for good", async () => {
    await send("PUT /api/files/once", randomText());
    assert.match(await run("backup --key-file key holed"), /started a new backup/);
    await destroy(ours, "once");
    packsOf("holed").forEach((path) => Deno.removeSync(path));
    assert.match(await run("backup --key-file key holed", 4), /Cannot repair 1 run/);
    assert.deepEqual(await problemsOf(ours), ["backup_failed"]);
    await run("backup --forget holed");
  });

  await test.step("a failing cache stops no prune, restore or rescue", async () => {
    await run("backup --key-file key cached");
    const text = await ours.read("stays");
    await destroy(ours, "stays");
    const { all } = StatementSync.prototype;
    using _ = { [Symbol.dispose]: () => void (StatementSync.prototype.all = all) };
    const lines = ["backup --prune --keep 1", "backup --restore --replace", "rescue --to out"];
    for (const line of lines) {
      // The first look-up is for a list, so the failure comes after the work has begun.
      let lookups = 0;
      StatementSync.prototype.all = function (...values) {
        if (/FROM copy /.test(this.sourceSQL) && ++lookups === 2) throw new Error("I/O error");
        return all.apply(this, values);
      };
      assert.match(await run(`${line} --key-file key cached`), /Continuing without it/);
    }
    assert.equal(Deno.readTextFileSync(join(folder, "out/stays")), text);
    assert.equal(await ours.read("stays"), text);
  });

  await test.step("a kept run that was incomplete from the start stops no prune", async () => {
    await run("backup --key-file key gaps");
    await send("PUT /api/files/lost", randomText());
    await addRunWithoutBlocks(folder, (await send("GET /api/backup/records")).items);
    await destroy(ours, "lost");
    await run("backup --key-file key gaps");
    await run("backup --key-file key gaps");
    assert.match(await run("backup --check --keep 4 --key-file key gaps"), /pruned 0 runs/);
    assert.match(await run("backup --keep 2 --key-file key gaps"), /pruned 4 runs/);
  });
});

simulatedTest(
  "an encrypted backup does not exit with 0 after doing less than asked",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 1, flags: [`--read-token=${readToken}`] });
    const ours = operate(pool);
    const { run, send, url } = ours;
    const { folder } = pool;
    await send("PUT /api/files/stays", "text");
    await run("backup --new-key --key-file key gaps");

    await test.step("a folder that was deleted before the run is not called restored", async () => {
      await send("PUT /api/files/docs/a", "a");
      await run("rm -r docs");
      await run("backup --key-file key gaps");
      for (const line of ["backup --restore --replace gaps", "rescue gaps --list --folder"]) {
        assert.match(await run(`${line} docs --key-file key`, 3), /deleted before.*--at/);
      }
      await run("rescue gaps --list --versions --folder docs --key-file key");
    });

    await test.step("a token that gets no keys makes no run", async () => {
      const words = "backup --key-file key gaps".split(" ");
      const { code, text } = await runVerb(words, { url, token: readToken, folder });
      assert.deepEqual([code === 0, /admin/.test(text)], [false, true], text);
      const fresh = "backup --new-key --key-file refused-key refused".split(" ");
      assert.equal((await runVerb(fresh, { url, token: readToken, folder })).code, code);
      assert.deepEqual(readdirSync(folder).filter((name) => name.startsWith("refused")), []);
    });

    await test.step("a run that finds another at work raises no alarm", async () => {
      const lock = await folderStore(join(folder, "gaps"), undefined)
        .lock({ key: new BackupKey(), isForPrune: false });
      await run("backup --key-file key gaps", 1).finally(() => lock.release());
      assert.deepEqual(await problemsOf(ours), []);
    });

    await test.step("no run begins anew where its backup has vanished", async () => {
      Deno.renameSync(join(folder, "gaps"), join(folder, "unplugged"));
      Deno.mkdirSync(join(folder, "gaps"));
      const stop = new AbortController();
      const words = "backup --every 1d --key-file key gaps".split(" ");
      const service = runVerb(words, { url, token: testToken, folder, stop });
      const hasEnded = async () => (await problemsOf(ours)).length > 0 || packsAreThere();
      const packsAreThere = () => filesIn(join(folder, "gaps")).length > 0;
      await until("the run", hasEnded).finally(() => stop.abort());
      assert.match((await service).text, /backup runs are missing/);
      assert.match(await run("backup --key-file key gaps", 3), /backup runs are missing/);
      assert.match(await run("backup --key-file key usb/pool", 3), /there is no folder/);
      assert.ok(!packsAreThere());
      await run("backup --forget gaps");
      await run("backup --key-file key gaps");
    });
  },
);

simulatedTest("only a prune goes on in a bucket that is too full for a lock", async () => {
  const full = {
    ...folderStore("none", undefined),
    list: () => ReadableStream.from([]),
    write: () => Promise.reject(new SkyringError("full", "the quota is used up")),
  };
  await (await lockBucket(full, { key: new BackupKey(), isForPrune: true })).release();
  await assert.rejects(lockBucket(full, { key: new BackupKey(), isForPrune: false }), /quota/);
});

/** Adds a run to `gaps` that lists these records, and could not copy the one that is new. */
async function addRunWithoutBlocks(
  folder: string,
  records: Parameters<typeof recordOfJson>[0][],
): Promise<void> {
  const store = folderStore(join(folder, "gaps"), undefined);
  using backup = new PackBackup(store, BackupKey.read(join(folder, "key")));
  const lock = await store.lock({ key: backup.key, isForPrune: false });
  await backup.find();
  await backup.loadIndex();
  await new PackRun(backup, { lock, hasContent: true }).write({
    at: Date.now(),
    pages: ReadableStream.from([records.map(recordOfJson)]),
    own: [],
    keys: undefined,
    totals: () => ({ files: 1, bytes: 0, failed: 1 }),
  }).finally(() => lock.release());
}
