// `sync` when a share or a freed folder is emptied, or replaced by a folder with other readers.

import assert from "node:assert/strict";
import { renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { StateDatabase } from "../../server/sync/state_database.ts";
import { stateName } from "../../server/sync/sync_state.ts";
import { isRecent } from "../../shared/sync/sides.ts";
import { change, failureOf } from "../unit/server/sync/synced_folders.ts";
import { until } from "../e2e/until.ts";
import {
  type ComputerBench,
  computersOf,
  filesIn,
  submit,
  withComputer,
} from "./computer_bench.ts";
import { rename, withCommandLine } from "./office.ts";

async function filesInPool({ office }: ComputerBench, folder: string) {
  return (await office.names()).filter((name) => name.startsWith(folder) && !name.endsWith("/"));
}

async function shareWithCarl({ office }: ComputerBench, folder: string) {
  await office.order("PUT /api/rights", { folder, user: "carl", access: "read" });
}

Deno.test("no local change reaches a replaced share until the user agrees", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, office: { order } } = bench;
    const [all, local] = [["sync", "--all", "--once", root], join(shared, "offers (team)")];
    await once();
    change(local, "diary.txt", "secret");
    for (const name of ["a.txt", "sub/b.txt"]) await order(`DELETE /api/files/team/offers/${name}`);
    const others = ["team/offers/new/one", "team/offers/two"];
    for (const name of others) await order(`PUT /api/files/${name}`, name);
    await shareWithCarl(bench, "team/offers");
    assert.match(await failureOf(bench, ...all), /other readers.*: diary.txt/);

    for (const name of ["diary.txt", "new", "two"]) {
      renameSync(join(local, name), join(local, `my-${name}`));
    }
    change(local, "copy.txt", "secret too");
    assert.match(await failureOf(bench, ...all), /other readers.*4 unsent changes/);
    assert.deepEqual(await filesInPool(bench, "team/offers/"), others);

    await run("sync", "--once", "--reset", "--all", root);
    assert.ok((await filesInPool(bench, "team/offers/")).includes("team/offers/my-diary.txt"));
  }));

Deno.test("an emptied share accepts uploads if its access is unchanged", () =>
  withComputer(async (bench) => {
    const { once, grant, shared, office: { order } } = bench;
    await order("PUT /api/files/team/out/scan1.pdf", "1");
    await grant("team/out", "write");
    await once();
    await order("DELETE /api/files/team/out/scan1.pdf");
    change(shared, "out (team)/scan2.pdf", "2");
    await once();
    assert.deepEqual(await filesInPool(bench, "team/out/"), ["team/out/scan2.pdf"]);
  }));

Deno.test("sync asks before it uploads to a share with no known file and new readers", () =>
  withComputer(async (bench) => {
    const { once, grant, root, shared, office: { order } } = bench;
    await order("PUT /api/files/team/out/first", "first");
    await grant("team/out", "write");
    await order("DELETE /api/files/team/out/first");
    await once();
    change(shared, "out (team)/diary.txt", "secret");
    await order("PUT /api/files/team/out/other", "other");
    await shareWithCarl(bench, "team/out");
    assert.match(await failureOf(bench, "sync", "--all", "--once", root), /other readers/);
    assert.deepEqual(await filesInPool(bench, "team/out/"), ["team/out/other"]);
  }));

Deno.test("a folder that 0.8.0 freed gets its unsent files only if it was not replaced", () =>
  withComputer(async (bench) => {
    const { run, root, office: { order } } = bench;
    const sync = (...flags: string[]) => run("sync", "--once", root, "dora", ...flags);
    const folders = ["kept", "trip"];
    for (const name of ["", ...folders]) {
      await order(`PUT /api/files/${join("dora", name, "p")}`, name);
    }
    Deno.mkdirSync(root, { recursive: true });
    await sync();
    for (const name of folders) {
      change(root, `${name}/diary.txt`, name);
      await assert.rejects(sync(`--free=dora/${name}`));
    }
    await sync();
    {
      using database = new StateDatabase(join(root, stateName));
      database.run(
        "UPDATE settings SET json = json_remove(json, '$.folderSamples', '$.hasSamples')",
      );
      database.commit();
    }
    await order("DELETE /api/files/dora/trip/p");
    for (const name of folders) {
      await order(`PUT /api/files/dora/${name}/new`, "new");
      await shareWithCarl(bench, `dora/${name}`);
    }
    await sync();
    for (const name of folders) await sync(`--select=dora/${name}`);
    assert.deepEqual(await filesInPool(bench, "dora/trip/"), ["dora/trip/new"]);
    assert.ok((await filesInPool(bench, "dora/kept/")).includes("dora/kept/diary.txt"));
    assert.ok(Object.keys(filesIn(root)).some((name) => /^trip \(conflict .*diary/.test(name)));
  }));

Deno.test("with a limited key, sync tells a refill from a replacement with new readers", () =>
  withComputer(async (bench) => {
    const { root, office, office: { order } } = bench;
    const person = await office.keyOf("dora", { folder: "dora" });
    for (const name of ["anchor", "out/0"]) await order(`PUT /api/files/dora/${name}`, name);
    await shareWithCarl(bench, "dora/out");
    Deno.mkdirSync(root, { recursive: true });
    await withCommandLine({ app: office.app, person }, async ({ run }) => {
      const isMergedWithRefill = async (round) => {
        change(root, `out/unsent-${round}`, "secret");
        for (const name of await filesInPool(bench, "dora/out/")) {
          await order(`DELETE /api/files/${name}`);
        }
        await order(`PUT /api/files/dora/out/${round}`, `${round}`);
        await run("sync", "--once", root, "dora");
        return (await filesInPool(bench, "dora/out/")).includes(`dora/out/unsent-${round}`);
      };
      await run("sync", "--once", root, "dora");
      assert.deepEqual([await isMergedWithRefill(1), await isMergedWithRefill(2)], [false, true]);
      await order("PUT /api/rights", { folder: "dora/out", user: "bob", access: "read" });
      assert.equal(await isMergedWithRefill(3), false);
    });
  }));

Deno.test("a purged upload with a lost response stays away after renames on both sides", () =>
  withComputer(async (bench) => {
    const { root, dora: person, office, office: { order } } = bench;
    let isOffline = false;
    const fetch = async (request) => {
      const response = isOffline ? undefined : await office.app.fetch(request);
      isOffline ||= request.method === "PUT" && request.url.includes("hr/payslip");
      return isOffline ? new Response(null, { status: 500 }) : response;
    };
    await order("PUT /api/files/dora/work/kept", "kept");
    await withCommandLine({ app: { fetch }, person }, async (computer) => {
      const once = ["sync", "--once", root, "dora/work"];
      await computer.run(...once);
      change(root, "hr/payslip", "secret");
      await failureOf(computer, ...once);
      isOffline = false;
      await order("DELETE /api/files/dora/work/hr/payslip");
      await order("DELETE /api/trash?prefix=dora/work/");
      const { status, text } = await rename(office.admin, { from: "dora/work/", to: "dora/job/" });
      assert.ok(status < 300, text);
      renameSync(join(root, "hr"), join(root, "staff"));
      assert.match(await failureOf(computer, ...once), /was interrupted: staff.payslip/);
      renameSync(join(root, "staff"), join(root, "people"));
      assert.match(await failureOf(computer, ...once), /was interrupted: people.payslip/);
      assert.deepEqual(await filesInPool(bench, "dora/"), ["dora/job/kept"]);
    });
  }));

Deno.test("the question about purged files warns if their folder may have other readers", () =>
  withComputer(async (bench) => {
    const { run, root, office: { order } } = bench;
    const once = ["sync", "--once", root, "dora/work"];
    await order("PUT /api/files/dora/work/a", "a");
    await run(...once);
    await order("DELETE /api/files/dora/work/a");
    await order("DELETE /api/trash?prefix=dora/work/");
    await order("PUT /api/files/dora/work/other", "other");
    await shareWithCarl(bench, "dora/work");
    const warning = /no longer has the synced content.*other people may be able to read/;
    assert.match(await failureOf(bench, ...once), warning);
  }));

Deno.test("uploads to a replaced share resume once no file of the old one is left", () =>
  withComputer(async (bench) => {
    const { once, root, shared, office: { order } } = bench;
    const local = join(shared, "offers (team)");
    await once();
    change(local, "diary.txt", "secret");
    for (const name of ["a.txt", "sub/b.txt"]) await order(`DELETE /api/files/team/offers/${name}`);
    await order("PUT /api/files/team/offers/two", "two");
    await shareWithCarl(bench, "team/offers");
    const all = ["sync", "--all", "--once", root];
    assert.match(await failureOf(bench, ...all), /other readers/);
    await bench.run(...all, "--exclude=diary.txt");
    assert.match(await failureOf(bench, ...all, "--unexclude=diary.txt"), /other readers/);
    change(local, "diary.txt", undefined);
    await once();
    change(local, "three", "public");
    await once();
    const expected = ["team/offers/three", "team/offers/two"];
    assert.deepEqual(await filesInPool(bench, "team/offers/"), expected);
  }));

/** Replaces a synced folder of 30 files with a shared one, so that their deletion must wait. */
async function replaceLargeFolder(bench: ComputerBench, folder: string, once: string[]) {
  const { order } = bench.office;
  const names = Array.from({ length: 30 }, (_, at) => `${folder}f${at}`);
  for (const name of names) await order(`PUT /api/files/${name}`, name);
  await bench.run(...once);
  for (const name of names) await order(`DELETE /api/files/${name}`);
  await order(`PUT /api/files/${folder}other`, "other");
  await shareWithCarl(bench, folder);
  const failure = await failureOf(bench, ...once);
  assert.match(failure, /--force deletes them/);
  assert.doesNotMatch(failure, /--reset/);
}

Deno.test("an old file of a replaced folder is held if it is edited later", () =>
  withComputer(async (bench) => {
    const { run, root, answers } = bench;
    const once = ["sync", "--once", root, "dora/work"];
    await replaceLargeFolder(bench, "dora/work/", once);
    change(root, "f1", "secret");
    assert.match(await failureOf(bench, ...once), /f1: .*other readers/);
    assert.deepEqual(await filesInPool(bench, "dora/"), ["dora/work/other"]);
    answers.push("y");
    await run(...once, "--force");
    assert.deepEqual(await filesInPool(bench, "dora/"), ["dora/work/f1", "dora/work/other"]);
  }));

Deno.test("an old file of a replaced subfolder is held, even after a local rename", () =>
  withComputer(async (bench) => {
    const { root, office: { order } } = bench;
    const once = ["sync", "--once", root, "dora/work"];
    await order("PUT /api/files/dora/work/kept", "kept");
    await replaceLargeFolder(bench, "dora/work/old/", once);
    renameSync(join(root, "old"), join(root, "new"));
    await failureOf(bench, ...once);
    change(root, "new/f1", "secret");
    assert.match(await failureOf(bench, ...once, "--force"), /work.new. may have been replaced/);
    assert.deepEqual(await filesInPool(bench, "dora/"), ["dora/work/kept", "dora/work/new/other"]);
  }));

Deno.test("restoring the old files of a replaced subfolder needs a second confirmation", () =>
  withComputer(async (bench) => {
    const { root, browser, office: { order } } = bench;
    const once = ["sync", "--all", "--once", root];
    await order("PUT /api/files/dora/kept", "kept");
    await replaceLargeFolder(bench, "dora/old/", once);
    const [name] = await computersOf(browser);
    const page = (await browser(`GET /ui/computer?name=${name}`)).text;
    const question = /id="question-(\w+)"/.exec(page)[1];
    await submit(browser, "answer", { name, question, choice: "restore" });
    assert.match(await failureOf(bench, ...once), /other readers.*30 unsent changes/);
    assert.deepEqual(await filesInPool(bench, "dora/old/"), ["dora/old/other"]);
  }));

Deno.test("a refilled subfolder accepts uploads once its old files are gone", () =>
  withComputer(async (bench) => {
    const { root, dora: person, office, office: { order } } = bench;
    let failsDownload = true;
    const fetch = (request) =>
      failsDownload && request.method === "GET" && request.url.includes("out/v2")
        ? new Response(null, { status: 500 })
        : office.app.fetch(request);
    for (const name of ["kept", "out/v1"]) await order(`PUT /api/files/dora/work/${name}`, name);
    await shareWithCarl(bench, "dora/work/out/");
    await withCommandLine({ app: { fetch }, person }, async (computer) => {
      const once = ["sync", "--once", root, "dora/work"];
      await computer.run(...once);
      await order("DELETE /api/files/dora/work/out/v1");
      await order("PUT /api/files/dora/work/out/v2", "2".repeat(300_000));
      await order("PUT /api/files/dora/work/out/v3", "3");
      await failureOf(computer, ...once);
      failsDownload = false;
      change(root, "out/note", "public");
      await computer.run(...once);
      assert.ok((await filesInPool(bench, "dora/")).includes("dora/work/out/note"));
    });
  }));

Deno.test("a deselected folder becomes a conflict copy if it gets files after its replacement", () =>
  withComputer(async (bench) => {
    const { run, root, office: { order } } = bench;
    const once = ["sync", "--once", root, "dora/work"];
    for (const name of ["kept", "trip/a"]) await order(`PUT /api/files/dora/work/${name}`, name);
    await run(...once);
    // Sync treats a file differently while its times are too recent to be trusted. That period must
    // not end between two of the following runs.
    const { mtimeMs: mtime, ctimeMs: ctime } = statSync(join(root, "trip/a"));
    await until("the file to age", () => !isRecent({ mtime, ctime }, Date.now()));
    await run(...once, "--deselect=dora/work/trip");
    await order("DELETE /api/files/dora/work/trip/a");
    await order("PUT /api/files/dora/work/trip/other", "other");
    await shareWithCarl(bench, "dora/work/trip/");
    await run(...once);
    change(root, "trip/diary", "secret");
    change(root, "unrelated", "public");
    await run(...once);
    // The old file has no trash under its conflict name, so sync asks about it.
    const failure = await failureOf(bench, ...once, "--select=dora/work/trip");
    assert.match(failure, /synced content of 1 file.*conflict/);
    assert.deepEqual(await filesInPool(bench, "dora/work/trip/"), ["dora/work/trip/other"]);
    assert.ok(Object.keys(filesIn(root)).some((name) => /conflict.*diary/.test(name)));
  }));

Deno.test("the pause after an undo holds even if the shared folder looks replaced", () =>
  withComputer(async (bench) => {
    const { run, root, office: { order } } = bench;
    const [once, names] = [["sync", "--once", root, "team/offers"], ["a.txt", "sub/b.txt"]];
    await run(...once);
    const at = Date.now();
    await until("a later time", () => Date.now() > at);
    for (const name of names) {
      change(root, `${name}.locked`, `encrypted ${name}`);
      change(root, name, undefined);
    }
    await run(...once, "--force");
    change(root, "ransom-note", "pay");
    const { id } = await order("POST /api/undo", { folder: "team", at, trashNewer: true });
    await until("the undo", async () => (await order(`GET /api/jobs/${id}`)).state === "done");
    assert.match(await failureOf(bench, ...once), /--after-undo replace/);
    await run(...once, "--after-undo", "replace");
    const expected = names.map((name) => `team/offers/${name}`);
    assert.deepEqual(await filesInPool(bench, "team/offers/"), expected);
    assert.deepEqual(Object.keys(filesIn(root)).sort(), names);
  }));
