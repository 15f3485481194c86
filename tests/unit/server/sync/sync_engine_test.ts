// What a sync pass costs, and how it copes with nested folders and a failing state file.

import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { StateDatabase, StateFailure } from "../../../../server/sync/state_database.ts";
import { until } from "../../../e2e/until.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import {
  change,
  failureOf,
  ignoringCase,
  legacyStateOf,
  storedNames,
  syncBoth,
  textsOf,
  withDeno,
  withInfo,
} from "./synced_folders.ts";

const syncOne = ["sync", "--once", "one", "shared"];
const silence = { said: "", complaints: "" };

Deno.test("sync lists the pool once, and then reads only the files that have changed", async () => {
  let listings = 0;
  await withVerbs(async ({ folder, run, store, given, interrupt, pool }) => {
    const [root, read] = [join(folder, "one"), new Set<string>()];
    const write = (name: string) => {
      change(root, name, name);
      Deno.utimeSync(join(root, name), 1, 1);
    };
    for (let at = 0; at < 20; at++) write(`${at % 2}/old-${at}`);
    const disk = withInfo((path) => (read.add(path), { ctime: new Date(1e12) }));
    await withDeno(disk, async () => {
      await run(...syncOne);
      await store("shared/0/first", "first");
      const ended = run("sync", "one", "shared");
      await until("the first pass", () => given.length === 2);
      read.clear();
      await store("shared/0/theirs", "theirs");
      await until("the download", () => given.length === 3);
      write("1/mine");
      await until("the upload", () => pool.files().has("shared/1/mine"));
      interrupt();
      await ended;
    });
    assert.deepEqual([listings, [...read].filter((path) => path.includes("old-"))], [1, []]);
  }, ({ method, url }) => void (method === "GET" && url.includes("/api/files?") && listings++));
});

Deno.test("downloads do not wait for the periodic check for folder renames", async () => {
  let [isCheckDue, isDownloading, hasStalled] = [false, false, false];
  await withVerbs(async ({ folder, run, store }) => {
    await store("shared/a", "a");
    await run(...syncOne);
    assert.deepEqual(textsOf(join(folder, "one")), { a: "a" });
    assert.deepEqual({ isCheckDue, hasStalled }, { isCheckDue: true, hasStalled: false });
  }, async ({ url }) => {
    isDownloading ||= url.includes("/api/files/shared/a");
    // Delay the last request before the transfers for longer than the interval between checks.
    if (url.includes("/api/restores")) isCheckDue ||= await delay(1_100, true);
    if (url.includes("/api/changes") && isCheckDue && !hasStalled) {
      await until("the download", () => isDownloading).catch(() => hasStalled = true);
    }
    return undefined;
  });
});

Deno.test("sync fetches many new small files together, and changed ones by name", async () => {
  const named: string[] = [];
  let onBatch = () => Promise.resolve();
  await withVerbs(async ({ folder, store, run }) => {
    const files = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [at, `file ${at}`]));
    await store("shared/0", "first");
    await run(...syncOne);
    for (const [name, text] of Object.entries(files)) await store(`shared/${name}`, text);
    named.length = 0;
    onBatch = async () => {
      onBatch = () => Promise.resolve();
      await store("shared/1", files[1] = "replaced after the listing");
    };
    await run(...syncOne);
    await run(...syncOne);
    assert.deepEqual(textsOf(join(folder, "one")), files);
    assert.deepEqual(named, ["0", "1"]);
  }, async ({ url }) => {
    named.push(.../\/api\/files\/shared\/(\d+)$/.exec(url)?.slice(1) ?? []);
    if (url.endsWith("/api/backup/blocks")) await onBatch();
  });
});

Deno.test("sync transfers no content for copied or swapped files", () =>
  withVerbs(async (bench) => {
    const one = join(bench.folder, "one");
    for (const name of ["a", "b"]) change(one, name, `text ${name}`);
    await syncBoth(bench);
    bench.given.length = 0;
    const files = { a: "text b", b: "text a", "copy/a": "text a" };
    for (const [name, text] of Object.entries(files)) change(one, name, text);
    await syncBoth(bench);
    assert.deepEqual(textsOf(join(bench.folder, "two")), files);
    assert.doesNotMatch(JSON.stringify(bench.given), /"transferredBytes":[1-9]/);
  }));

Deno.test("sync skips a folder that is synced separately, and never takes it for deleted", () =>
  withVerbs(async (bench) => {
    const { folder, run, store } = bench;
    await store("office/plan", "plan");
    await run("sync", "--once", "one/office", "office");
    change(folder, "one/own/a", "a");
    assert.match((await run(...syncOne)).complaints, /office is skipped: it is synced separately/);
    await run("sync", "--once", "one/own", "elsewhere");
    await run(...syncOne);
    Deno.removeSync(join(folder, "one/own"), { recursive: true });
    assert.equal((await run(...syncOne)).said, "downloaded own/a");
    assert.deepEqual(storedNames(bench), ["elsewhere/a", "office/plan", "shared/own/a"]);
  }));

Deno.test("sync continues from the state of 0.6.0, and merges again if its state is damaged", () =>
  withVerbs(async (bench) => {
    const [one, path] = [join(bench.folder, "one"), join(bench.folder, "one/.skyring-sync")];
    for (const name of ["a", "b"]) change(one, name, name);
    await bench.run(...syncOne);
    Deno.writeTextFileSync(path, JSON.stringify(legacyStateOf(one)));
    change(one, "a", undefined);
    assert.deepEqual(await bench.run(...syncOne), {
      ...silence,
      said: "moved a to the pool's trash",
    });
    for (
      const damage of [
        (bytes: Uint8Array) => bytes.fill(7, 8_192),
        (bytes: Uint8Array) => bytes.slice(0, 9_000),
      ]
    ) {
      Deno.writeFileSync(path, damage(Deno.readFileSync(path)));
      change(one, "b", undefined);
      const { said, complaints } = await bench.run(...syncOne);
      assert.match(complaints, /nothing will be deleted: its .skyring-sync is damaged/);
      assert.equal(said, "downloaded b");
    }
  }));

Deno.test("sync keeps working while it cannot save its state, and reports that", () =>
  withVerbs(async (bench) => {
    change(bench.folder, "one/a", "first");
    await bench.run(...syncOne);
    change(bench.folder, "one/a", "second");
    const { commit } = StateDatabase.prototype;
    StateDatabase.prototype.commit = function () {
      if (this.rows("PRAGMA database_list")[0]?.["file"]) throw new StateFailure("disk is full");
      commit.call(this);
    };
    try {
      assert.match(await failureOf(bench, ...syncOne), /cannot save the sync state: disk is full/);
    } finally {
      StateDatabase.prototype.commit = commit;
    }
    assert.equal(bench.pool.files().get("shared/a")?.size, "second".length);
    assert.deepEqual(await bench.run(...syncOne), silence);
  }));

Deno.test("sync --reset restores deleted files, but does not upload what has replaced them", () =>
  withVerbs(async (bench) => {
    const [one, names] = [
      join(bench.folder, "one"),
      Array.from({ length: 21 }, (_, at) => `${at}.txt`),
    ];
    for (const name of names) change(one, name, name);
    await bench.run(...syncOne);
    for (const name of names) change(one, `${name}.locked`, `noise ${name}`);
    for (const name of names) change(one, name, undefined);
    assert.doesNotMatch(await failureOf(bench, ...syncOne), /--reset/);
    assert.match(await failureOf(bench, ...syncOne, "--reset"), /may have written 21 files/);
    assert.deepEqual([storedNames(bench).length, textsOf(one)["0.txt"]], [21, "0.txt"]);
    for (const name of names) change(one, `${name}.locked`, undefined);
    assert.deepEqual(await bench.run(...syncOne), silence);
  }));

Deno.test("a second mass deletion does not release the files held after the first", () =>
  withVerbs(async (bench) => {
    const one = join(bench.folder, "one");
    for (let at = 0; at < 22; at++) change(one, `${at}.txt`, `${at}`);
    await bench.run(...syncOne);
    change(one, "0.txt.locked", "noise");
    for (let at = 0; at < 22; at++) change(one, `${at}.txt`, undefined);
    await failureOf(bench, ...syncOne);
    await failureOf(bench, ...syncOne, "--reset");
    for (let at = 1; at < 22; at++) change(one, `${at}.txt`, undefined);
    assert.match(await failureOf(bench, ...syncOne), /21 of 22 files/);
    assert.equal(storedNames(bench).length, 22);
  }));

Deno.test("a leftover state of 0.6.0 does not stop the sync of a subfolder", () =>
  withVerbs(async (bench) => {
    const one = join(bench.folder, "one");
    change(one, "old/a", "a");
    await bench.run(...syncOne);
    for (const name of ["old/.skyring-sync", "new/.skyring-sync", "other/.skyring-sync.bak"]) {
      change(one, name, JSON.stringify(legacyStateOf(one)));
    }
    for (const name of ["old/b", "new/b", "other/b"]) change(one, name, name);
    Deno.renameSync(join(one, "old"), join(one, "moved"));
    assert.match((await bench.run(...syncOne)).complaints, /new is skipped/);
    assert.deepEqual(storedNames(bench), ["shared/moved/a", "shared/moved/b", "shared/other/b"]);
  }));

Deno.test("sync looks again before it sends a deletion from a case-insensitive disk", async () => {
  let onFolderLookup = () => {};
  await withVerbs(async ({ folder, run }) => {
    const one = join(folder, "one");
    for (const name of ["sub/a", "b"]) change(one, name, name);
    await withDeno(ignoringCase(one), async () => {
      await run(...syncOne);
      Deno.renameSync(join(one, "sub"), join(folder, "away"));
      onFolderLookup = () => Deno.renameSync(join(folder, "away"), join(one, "sub"));
      assert.deepEqual(await run(...syncOne), silence);
    });
  }, ({ url }) => void (url.includes("/api/folders") && onFolderLookup()));
});

Deno.test("in a chain of renames, each file gets its new name before it loses the old one", () =>
  withVerbs(async ({ folder, run }) => {
    const path = (number: number) => join(folder, `one/${number}`);
    for (const number of [1, 2, 3]) change(folder, `one/${number}`, `text ${number}`);
    await run(...syncOne);
    for (const number of [3, 2, 1]) Deno.renameSync(path(number), path(number + 1));
    const { said } = await run(...syncOne);
    assert.deepEqual(
      said.split("\n"),
      [3, 2, 1].map((at) => `renamed ${at} to ${at + 1} in the pool`),
    );
  }));

Deno.test("a file is flushed even if its folder is renamed during the upload", async () => {
  let onUpload = () => {};
  await withVerbs(async ({ folder, run }) => {
    const [one, { openSync }, flushed] = [join(folder, "one"), Deno, new Set<string>()];
    change(one, "a/file", "text");
    onUpload = () => Deno.renameSync(join(one, "a"), join(one, "b"));
    await withDeno({
      openSync(path, options) {
        const file = openSync(path, options);
        const sync = file.sync.bind(file);
        return Object.assign(file, { sync: () => (flushed.add(String(path)), sync()) });
      },
    }, () => run(...syncOne));
    assert.ok(flushed.has(join(one, "b/file")));
  }, ({ method, url }) => void (method === "PUT" && url.includes("/a/file?") && onUpload()));
});
