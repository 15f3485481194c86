// Choosing subfolders, freeing their space, and pausing, from the dashboard and the command line.

import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { until } from "../e2e/until.ts";
import { change, failureOf } from "../unit/server/sync/synced_folders.ts";
import {
  type ComputerBench,
  computersOf,
  filesIn,
  submit,
  textOn,
  withComputer,
} from "./computer_bench.ts";

async function request(
  { browser }: ComputerBench,
  fields: Record<string, string>,
): Promise<number> {
  const [name = ""] = await computersOf(browser);
  const form = "folder" in fields ? "folder" : "rate" in fields ? "rate" : "pause";
  return await submit(browser, form, { name, ...fields });
}

async function pageOf({ browser }: ComputerBench, open = ""): Promise<string> {
  return await textOn(browser, `/ui/computer?name=${(await computersOf(browser))[0]}&open=${open}`);
}

Deno.test("freeing a subfolder keeps unsent edits, and selecting it again catches up", () =>
  withComputer(async (bench) => {
    const { once, run, root, office } = bench;
    const video = join(root, "video");
    for (const name of ["a", "b", "c", "d"]) change(video, name, name);
    await once();
    await request(bench, { action: "deselect", folder: "dora/video/" });
    assert.match(await pageOf(bench), /not applied/);
    change(video, "a", "unsent");
    change(video, "b", undefined);
    await office.order("PUT /api/files/dora/video/c", "newer");
    assert.match((await once()).complaints, /1 unsent file: video\/a/);
    assert.match(await pageOf(bench, "dora/"), /video 8 B, not synced/);
    assert.doesNotMatch(await pageOf(bench), /not applied|up to date/);
    assert.match(
      (await run("sync", "--folders=dora", root)).said,
      /dora\/video\/ +8 B +deselected/,
    );
    const told = await failureOf(bench, "sync", "--all", "--free=dora/video", root);
    assert.match(told, /freed 2 B \(2 files\).*kept 1 file: video\/a/);
    await run("sync", "--all", "--once", "--reset", root);
    assert.deepEqual(filesIn(video), { a: "unsent" });
    await run("sync", "--all", "--select=dora/video", root);
    assert.deepEqual(Object.values(filesIn(video)).sort(), ["a", "b", "d", "newer", "unsent"]);
    assert.match(await failureOf(bench, "sync", "--all", "--free=dora/x", root), /no such folder/);
    assert.match(await failureOf(bench, "sync", "--free=team/x", root, "dora"), /not inside dora/);
  }));

Deno.test("a freed share stays in the pool, and asks before it returns to a small disk", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, office, browser } = bench;
    await office.order("PUT /api/files/team/offers/films/a", "x".repeat(20_000));
    await run("sync", "--all", "--deselect=team/offers/films", root);
    const [names, small] = [await office.names(), filesIn(shared)];
    await run("sync", "--all", "--select=team/offers/films", root);
    await request(bench, { action: "free", folder: "team/offers/" });
    await once();
    assert.deepEqual(filesIn(shared), {});
    const { statfsSync } = fs;
    const measure = (path: string) =>
      path.startsWith(root) ? { bsize: 1, blocks: 100_000, bavail: 15_000 } : statfsSync(path);
    const hook = mock.method(fs, "statfsSync", measure);
    using _ = { [Symbol.dispose]: () => hook.mock.restore() };
    const select = () => failureOf(bench, "sync", "--all", "--select=team/offers", root);
    assert.match(await select(), /needs 20.* kB, which does not fit.*--deselect/);
    const [name = ""] = await computersOf(browser);
    const [, question = ""] =
      /question-(\w+)/.exec((await browser(`GET /ui/computer?name=${name}`)).text) ?? [];
    await submit(browser, "answer", { name, question, choice: "deselect" });
    await once();
    assert.match(await pageOf(bench), /team\/offers 20.* kB, not synced/);
    await select();
    assert.deepEqual(filesIn(shared), {});
    await run("sync", "--all", "--deselect=team/offers/films", root);
    assert.deepEqual([filesIn(shared), await office.names()], [small, names]);
  }));

Deno.test("a subfolder of a deselected share syncs without its siblings, even after a failure", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, office } = bench;
    const local = join(shared, "offers (team)");
    const files = ["a/x/1", "a/y/2", "b/3"];
    for (const name of files) await office.order(`PUT /api/files/team/offers/${name}`, name);
    await once();
    const names = await office.names();
    const present = () => files.filter((name) => fs.existsSync(join(local, name)));
    await request(bench, { action: "select", folder: "team/offers/b/" });
    await request(bench, { action: "deselect", folder: "team/offers/" });
    await once();
    for (const name of files) Deno.removeSync(join(local, name));
    const select = (name: string) => ["sync", "--all", `--select=team/offers/${name}`, root];
    assert.match(await failureOf(bench, ...select("typo")), /no such folder/);
    // The command ends after it has selected the share, and before the share's first pass.
    const state = join(local, ".skyring-sync");
    Deno.renameSync(state, `${state}-aside`);
    change(state, "obstacle", "");
    await failureOf(bench, ...select("a/x"));
    assert.deepEqual(present(), []);
    Deno.removeSync(state, { recursive: true });
    Deno.renameSync(`${state}-aside`, state);
    await once();
    assert.deepEqual(present(), ["a/x/1"]);
    assert.doesNotMatch((await run(...select("b"))).said, /parent folders/);
    assert.deepEqual(present(), ["a/x/1", "b/3"]);
    await run("sync", "--all", "--deselect=team/offers/a", root);
    assert.match((await run(...select("a/x"))).said, /a\/x\/, and its parent folders' own files/);
    Deno.removeSync(local, { recursive: true });
    await once();
    await request(bench, { action: "select", folder: "team/offers/a/y/" });
    await once();
    assert.deepEqual([present(), await office.names()], [["a/y/2"], names]);
  }));

Deno.test("a running sync explains its limit, and drops outdated notes and disk-full errors", () =>
  withComputer(async (bench) => {
    const { once, run, root, office, warnings } = bench;
    change(root, "video/a", "a");
    await once();
    change(root, "video/a", "unsent");
    await request(bench, { action: "deselect", folder: "dora/video/" });
    await once();
    await request(bench, { action: "free", folder: "dora/video/" });
    await office.order("PUT /api/files/dora/big", "x".repeat(20_000));
    const [{ statfsSync }, disk] = [fs, { bsize: 1, blocks: 100_000, bavail: 15_000 }];
    const measure = (path: string) => path.startsWith(root) ? disk : statfsSync(path);
    const hook = mock.method(fs, "statfsSync", measure);
    const running = run("sync", "--all", "--limit-rate=2MB/s", root);
    const shows = async (text: string) => (await pageOf(bench)).includes(text);
    try {
      await until("both problems", async () => await shows("no space") && shows("kept 1 file"));
      assert.match(warnings.join(), /limits only that one/);
      disk.bavail = 90_000;
      // The ordinary retry would take a minute.
      await until("the retry", async () => !await shows("no space"), { withinMs: 45_000 });
      assert.ok(fs.existsSync(join(root, "big")) && await shows("kept 1 file"));
      await run("sync", "--all", "--select=dora/video", root);
      // Only the running sync reports this failure, so the page then shows its notes.
      await office.order("PUT /api/files/dora/huge", "x".repeat(95_000));
      await until("its next report", () => shows("no space"));
      assert.equal(await shows("kept 1 file"), false);
    } finally {
      bench.interrupt();
      await running;
      hook.mock.restore();
    }
  }));

Deno.test("a choice without the usual arguments uploads nothing", () =>
  withComputer(async (bench) => {
    const { run, root, office } = bench;
    for (const name of ["video/a", "secret"]) change(root, name, name);
    const free = ["sync", "--all", "--free=dora/video", root];
    assert.match(await failureOf(bench, ...free), /not a synced folder/);
    await run("sync", "--all", "--once", "--exclude=secret", root);
    const names = await office.names();
    const elsewhere = ["sync", "--deselect=team/offers/video", root, "team/offers"];
    assert.match(await failureOf(bench, ...elsewhere), /is synced with dora\//);
    assert.match((await run(...free)).said, /freed 7 B/);
    assert.deepEqual(await office.names(), names);
  }));

Deno.test("a deselection protects the pool even if it is undone before sync sees it", () =>
  withComputer(async (bench) => {
    const { once, root, office } = bench;
    const folders = { "dora/video/": "video", "team/offers/": "Shared with me/offers (team)" };
    for (const folder of Object.keys(folders)) await office.order(`PUT /api/files/${folder}a`, "a");
    await once();
    const before = [filesIn(root), await office.names()];
    for (const [folder, local] of Object.entries(folders)) {
      await request(bench, { action: "deselect", folder });
      Deno.removeSync(join(root, local, "a"));
      await request(bench, { action: "select", folder });
    }
    await once();
    assert.deepEqual([filesIn(root), await office.names()], before);
  }));

Deno.test("the choices about a share and its subfolders apply in their order", () =>
  withComputer(async (bench) => {
    const { once, shared, office } = bench;
    await office.order("PUT /api/files/team/offers/films/a", "a");
    await once();
    const before = filesIn(shared);
    for (const actions of [["select"], ["deselect", "select"]]) {
      await request(bench, { action: "free", folder: "team/offers/films/" });
      for (const action of actions) await request(bench, { action, folder: "team/offers/" });
      await once();
      assert.deepEqual(filesIn(shared), before);
    }
  }));

Deno.test("a running sync obeys the dashboard, and a command that deselects a share", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, office, warnings } = bench;
    change(root, "video/a", "a");
    await office.order("PUT /api/files/team/offers/a", "a");
    await once();
    const names = await office.names();
    const running = run("sync", "--all", root);
    try {
      await request(bench, { action: "free", folder: "dora/video/" });
      await until("the request", async () => /freed 1 B/.test(await pageOf(bench)));
      assert.equal(fs.existsSync(join(root, "video")), false);
      await run("sync", "--all", "--deselect=team/offers", root);
      Deno.removeSync(join(shared, "offers (team)/a"));
      const notes = () => warnings.filter((line) => line.includes("is deselected"));
      await until("a note from both commands", () => notes().length >= 2);
      assert.deepEqual(await office.names(), names);
    } finally {
      bench.interrupt();
      await running;
    }
  }));

Deno.test("a share that cannot be freed does not stop the other folders", () =>
  withComputer(async (bench) => {
    const { once, root, shared, office } = bench;
    await once();
    const state = join(shared, "offers (team)/.skyring-sync");
    Deno.removeSync(state);
    change(state, "a folder in place of the state", "");
    await request(bench, { action: "free", folder: "team/offers/" });
    change(root, "new", "new");
    assert.match(await failureOf(bench, "sync", "--all", "--once", root), /Cannot free team/);
    assert.ok((await office.names()).includes("dora/new"));
  }));

Deno.test("a pause and a rate limit outlast the process, and either side can resume", () =>
  withComputer(async (bench) => {
    const { once, run, root } = bench;
    await once();
    assert.equal(await request(bench, { rate: "1kB/s" }), 422);
    await request(bench, { rate: "2MB/s" });
    await request(bench, { action: "pause" });
    for (let count = 0; count < 2; count++) await assert.rejects(once(), /is paused/);
    assert.match(await pageOf(bench), /is paused\./);
    await run("sync", "--resume", root);
    await once();
    const { text } = await bench.browser(
      `GET /ui/computer?name=${await computersOf(bench.browser)}`,
    );
    assert.match(text, /value="2(\.0+)? MB\/s"/);
    await run("sync", "--pause", root);
    await request(bench, { action: "resume" });
    await once();
  }));

Deno.test("folders can be chosen by their local paths, and are listed if the pool lacks them", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, office } = bench;
    const list = async (folder: string) => (await run("sync", `--folders=${folder}`, root)).said;
    change(root, "café/a", "a");
    await once();
    assert.match(await list("dora/café".normalize("NFD")), /dora\/café\/ +1 B +selected/);
    change(root, "drafts/a", "unsent");
    await run(
      "sync",
      "--all",
      `--deselect=${root}/drafts/`,
      `--deselect=${shared}/offers (team)`,
      root,
    );
    assert.match(await list("team/offers"), /team\/offers\/ .* deselected/);
    assert.match(await list(root), /dora\/drafts\/ +0 B +deselected, only on this computer/);
    assert.match(await pageOf(bench, "dora/"), /drafts only on this computer, not synced/);
    await request(bench, { action: "select", folder: "dora/drafts/" });
    await once();
    assert.ok((await office.names()).includes("dora/drafts/a"));
    assert.match(await pageOf(bench, "dora/"), /drafts 6 B/);
  }));
