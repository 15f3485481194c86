// Situations in which `sync` could take something for a deletion or an old version, and must not.

import assert from "node:assert/strict";
import { hostname } from "node:os";
import { join } from "node:path";
import { timeText } from "../../../../server/command/terminal.ts";
import { conflictName } from "../../../../shared/sync/conflict_name.ts";
import {
  change,
  changeUnseen,
  failureOf,
  legacyStateOf,
  storedNames,
  syncBoth,
  textsOf,
  withDeno,
  withInfo,
} from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";

/** A bench whose folders `one` and `two` are in step. `asked` lists all requests but reads. */
function inStep(
  files: Readonly<Record<string, string>>,
  test: (bench: VerbBench & { one: string; two: string; asked: string[] }) => Promise<void>,
): Promise<void> {
  const asked: string[] = [];
  return withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    for (const [name, text] of Object.entries(files)) change(one, name, text);
    await syncBoth(bench);
    asked.length = 0;
    await test({ ...bench, one, two, asked });
  }, ({ method, url }) => {
    const { pathname, searchParams } = new URL(url);
    const isDownload = method === "GET" && pathname.startsWith("/api/files/") &&
      !searchParams.has("view");
    if (method === "PUT") asked.push(searchParams.has("from") ? "link" : "upload");
    else if (method === "DELETE" || isDownload) asked.push(isDownload ? "download" : "delete");
    return undefined;
  });
}

const many = (folder: string, count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${folder}${at}`, `text ${at}`]));

/** Leaves of a state what release 0.1 wrote. */
function makeStateOld(root: string): void {
  const path = join(root, ".skyring-sync");
  const { pool, files } = legacyStateOf(root);
  for (const file of Object.values<Record<string, unknown>>(files)) {
    for (const key of ["ctime", "inode", "hash"]) delete file[key];
  }
  Deno.writeTextFileSync(path, JSON.stringify({ pool, files }));
}

Deno.test("sync deletes nothing when its folder has another name, here or in the pool", async () => {
  for (const isOld of [false, true]) {
    await inStep({ a: "1", b: "2", empty: "" }, async (bench) => {
      await bench.store("Post/empty", "");
      if (isOld) makeStateOld(bench.one);
      Deno.renameSync(bench.one, join(bench.folder, "Post"));
      // The oldest state does not name its pool folder, so the local name applies.
      await bench.run("sync", "--once", "Post", ...isOld ? [] : ["Post", "--reset"]);
      assert.deepEqual(textsOf(join(bench.folder, "Post")), { a: "1", b: "2", empty: "" });
      assert.equal(storedNames(bench).length, 6);
      for (const name of ["a", "b", "empty"]) {
        await bench.pool.remove(`shared/${name}`, { renamed: { to: `Post/${name}` } });
      }
      await assert.rejects(bench.run("sync", "--once", "two", "shared"), /content of 3 files/);
      assert.deepEqual(textsOf(bench.two), { a: "1", b: "2", empty: "" });
    });
  }
});

Deno.test("sync goes on from the state of the release before", () =>
  inStep({ kept: "1", "gone here": "2", "gone there": "3", new: "4", x: "5" }, async (bench) => {
    const { one, run, asked, pool } = bench;
    makeStateOld(one);
    assert.deepEqual(await run("sync", "--once", "one", "shared"), { said: "", complaints: "" });
    assert.equal(asked.length, 0);
    makeStateOld(one);
    change(one, "gone here", undefined);
    await pool.remove("shared/gone there");
    await bench.store("shared/new", "newer");
    await run("sync", "--once", "one", "shared");
    assert.deepEqual(textsOf(one), { kept: "1", new: "newer", x: "5" });
    assert.deepEqual(asked, ["delete", "download"]);
  }));

Deno.test("sync takes no file for deleted that a copy of its folder lacks", () =>
  inStep({ a: "1", b: "2" }, async ({ folder, one, run }) => {
    const copy = join(folder, "copy");
    Deno.mkdirSync(copy);
    for (const name of ["a", ".skyring-sync"]) {
      Deno.copyFileSync(join(one, name), join(copy, name));
    }
    await run("sync", "--once", "copy", "shared");
    assert.deepEqual(textsOf(copy), { a: "1", b: "2" });
  }));

Deno.test("sync sends an edit that keeps size and date, long after the last run", () =>
  inStep({ safe: "first" }, async ({ one, run, asked }) => {
    const syncAt = (ms: number) =>
      withDeno(
        withInfo(() => ({ ctime: new Date(ms) })),
        () => run("sync", "--once", "one", "shared"),
      );
    Deno.utimeSync(join(one, "safe"), 1, 1);
    await syncAt(1e12);
    changeUnseen(join(one, "safe"), "other");
    await syncAt(1e12);
    assert.equal(asked.length, 0, "a file with the same stamp is not read");
    await syncAt(1.1e12);
    assert.deepEqual(asked, ["upload"]);
  }));

Deno.test("sync hashes a file before it replaces or deletes it, whatever the disk says", () =>
  inStep({ edited: "first", deleted: "first", other: "x" }, async (bench) => {
    const { one, pool, run, store } = bench;
    const [old, startedAt] = [new Date(1e12), Date.now()];
    for (const name of ["edited", "deleted"]) Deno.utimeSync(join(one, name), old, old);
    await withDeno(withInfo(() => ({ ctime: old })), async () => {
      await run("sync", "--once", "one", "shared");
      for (const name of ["edited", "deleted"]) changeUnseen(join(one, name), "mine!");
      await store("shared/edited", "theirs");
      await pool.remove("shared/deleted");
      await run("sync", "--once", "one", "shared");
    });
    // Midnight may have passed meanwhile.
    const [copy] = [startedAt, Date.now()].map((at) => timeText(at).slice(0, 10))
      .map((day) => conflictName("edited", { machine: hostname(), day, number: 1 }))
      .filter((name) => name in textsOf(one));
    assert.deepEqual(textsOf(one), {
      deleted: "mine!",
      edited: "theirs",
      [copy]: "mine!",
      other: "x",
    });
  }));

Deno.test("sync leaves a folder alone while its disk is away, and goes on afterwards", async () => {
  let isMounted = true;
  const disk = withInfo((path) => isMounted && /one\/scans\/?$/.test(path) ? { dev: 7 } : {});
  await withDeno(disk, () =>
    inStep({ "scans/a": "1", note: "2" }, async (bench) => {
      const { folder, one, store } = bench;
      Deno.renameSync(join(one, "scans"), join(folder, "disk"));
      isMounted = false;
      await store("shared/scans/b", "3");
      change(one, "note", "4");
      for (const hasMountPoint of [false, true]) {
        if (hasMountPoint) Deno.mkdirSync(join(one, "scans"));
        const told = await failureOf(bench, "sync", "--once", "--force", "one", "shared");
        assert.match(told, /^shared\/scans: the disk that was at .*scans\/ is not mounted/);
        assert.deepEqual(textsOf(one), { note: "4" });
      }
      Deno.renameSync(join(folder, "disk"), join(one, "scans"));
      isMounted = true;
      await syncBoth(bench);
      assert.deepEqual(textsOf(bench.two), { "note": "4", "scans/a": "1", "scans/b": "3" });
    }));
});

Deno.test("sync moves files into a bind mount, and waits while it is away", () =>
  inStep({ "my scans/a": "1", "note": "2" }, async (bench) => {
    const { folder, one, two } = bench;
    const { readTextFileSync: read, renameSync: rename } = Deno;
    const point = join(Deno.realPathSync(one), "my scans");
    const bound: Partial<typeof Deno> = {
      readTextFileSync: (path) =>
        path === "/proc/self/mountinfo"
          ? `36 35 8:1 /srv/scans ${point.replaceAll(" ", "\\040")} rw - ext4 /dev/sda1 rw\n`
          : read(path),
      renameSync: (from, to) => {
        if (from !== join(one, "note")) return rename(from, to);
        throw new Error("Invalid cross-device link (os error 18): rename");
      },
    };
    rename(join(two, "note"), join(two, "my scans/note"));
    await withDeno(bound, () => syncBoth(bench));
    assert.deepEqual(textsOf(one), { "my scans/a": "1", "my scans/note": "2" });
    rename(point, join(folder, "scans"));
    Deno.mkdirSync(point);
    assert.match(await failureOf(bench, "sync", "--once", "one", "shared"), /is not mounted/);
    assert.equal(storedNames(bench).length, 2);
  }));

Deno.test("sync does not fill the disk below one that is unmounted, unless it is reset", async () => {
  await withVerbs(async (bench) => {
    const { folder, run } = bench;
    Deno.env.set("SKYRING_HOME", folder);
    const mount = join(folder, "usb");
    change(mount, "photos/a", "1");
    const mounted = withInfo((path, info) =>
      info.isDirectory && path.startsWith(mount) ? { dev: 7 } : {}
    );
    try {
      await withDeno(mounted, () => run("sync", "--once", "usb/photos"));
      Deno.removeSync(join(mount, "photos"), { recursive: true });
      const told = await failureOf(bench, "sync", "--once", "usb/photos");
      assert.match(told, /its disk is not mounted at .*usb; mount it/);
      assert.deepEqual([...Deno.readDirSync(mount)], []);
      await run("sync", "--once", "--reset", "usb/photos");
      await run("sync", "--once", "usb/photos");
      assert.deepEqual(textsOf(mount), { "photos/a": "1" });
    } finally {
      Deno.env.delete("SKYRING_HOME");
    }
  });
});

Deno.test("sync deletes nothing of a folder that a link to another place has replaced", () =>
  inStep({ "films/a": "1" }, async (bench) => {
    Deno.renameSync(join(bench.one, "films"), join(bench.folder, "films"));
    Deno.symlinkSync(join(bench.folder, "films"), join(bench.one, "films"));
    assert.match(
      await failureOf(bench, "sync", "--once", "one", "shared"),
      /has become a symbolic link/,
    );
    assert.equal(bench.asked.length, 0);
  }));

Deno.test("sync moves a renamed folder on both sides, and transfers nothing", () =>
  inStep({ ...many("new/", 30), "new/twin": "text 1", "new/empty": "" }, async (bench) => {
    const { one, two, asked } = bench;
    const { ino } = Deno.statSync(join(two, "new/1"));
    Deno.renameSync(join(one, "new"), join(one, "summer"));
    await syncBoth(bench);
    assert.deepEqual(asked, []);
    assert.deepEqual(textsOf(two), textsOf(one));
    assert.equal(Deno.statSync(join(two, "summer/1")).ino, ino);
    assert.throws(() => Deno.statSync(join(two, "new")), Deno.errors.NotFound);
    assert.equal((await bench.pool.trashSize("")).files, 0);
  }));

Deno.test("sync does all else while a mass deletion waits, and does not forget it", () =>
  inStep(many("old/", 21), async (bench) => {
    Deno.removeSync(join(bench.one, "old"), { recursive: true });
    for (const [name, text] of Object.entries(many("new/", 30))) {
      change(bench.one, name, `${text}!`);
    }
    for (const all of [51, 51]) {
      const told = await failureOf(bench, "sync", "--once", "one", "shared");
      assert.match(told, new RegExp(`21 of ${all} files are missing from this folder`));
      assert.equal(storedNames(bench).length, 51);
    }
    await bench.run("sync", "--once", "--reset", "one", "shared");
    assert.equal(Object.keys(textsOf(bench.one)).length, 51);
  }));

Deno.test("sync deletes no file that is ignored, or was, and sends no litter", () =>
  inStep({ "build/out": "1", "a.log": "2", "b.log": "3", "docs/x": "4" }, async (bench) => {
    const { one, two } = bench;
    change(one, ".skyringignore", "\ufeffbuild/\r\n*.log\r\n!Thumbs.db\r\n");
    for (const name of ["docs/.DS_Store", "~$a.docx", "Icon\r", ".a.swp", "Thumbs.db"]) {
      change(one, name, "litter");
    }
    change(two, "build/own", "5");
    await syncBoth(bench);
    change(one, "a.log", undefined);
    Deno.removeSync(join(two, "docs"), { recursive: true });
    await syncBoth(bench);
    const names = [".skyringignore", "Thumbs.db", "a.log", "b.log", "build/out"];
    assert.deepEqual(storedNames(bench), names.map((name) => `shared/${name}`));
    assert.deepEqual(Object.keys(textsOf(two)), [...names, "build/own"]);
    assert.throws(() => Deno.statSync(join(two, "docs")), Deno.errors.NotFound);
    change(one, ".skyringignore", "");
    await syncBoth(bench);
    assert.deepEqual([textsOf(one)["a.log"], textsOf(one)["build/own"]], ["2", undefined]);
    change(two, ".skyring-unsent", undefined);
    await syncBoth(bench);
    assert.equal(textsOf(one)["build/own"], "5");
  }));

Deno.test("sync puts no conflict copy into .git, and loses neither version", () =>
  inStep({ "app/.git/refs/heads/main": "base" }, async (bench) => {
    for (const side of [bench.one, bench.two]) change(side, "app/.git/refs/heads/main", side);
    await syncBoth(bench);
    const { "app/.git/refs/heads/main": main, ...others } = textsOf(bench.one);
    assert.equal(main, bench.one);
    assert.match(Object.keys(others).join(), /^app\/git \(conflict on .*\)\/refs\/heads\/main$/);
    assert.deepEqual(Object.values(others), [bench.two]);
  }));

for (const size of [600, 600_000]) {
  Deno.test(`sync knows a file of ${size} bytes again whose CID comes from uneven parts`, () =>
    inStep({}, async (bench) => {
      const text = "0123456789".repeat(size / 10);
      await bench.store("part/1", text.slice(0, size * 5 / 12));
      await bench.store("part/2", text.slice(size * 5 / 12));
      const parts = [await bench.pool.stat("part/1"), await bench.pool.stat("part/2")];
      await bench.pool.join(parts, { name: "shared/big" });
      change(bench.one, "big", text);
      await syncBoth(bench);
      await bench.pool.remove("shared/big");
      await syncBoth(bench);
      assert.deepEqual([textsOf(bench.two), bench.asked], [{}, ["download"]]);
    }));
}

Deno.test("sync does not rename a folder in the pool onto a colleague's new file", () =>
  inStep({ "old/a": "mine" }, async (bench) => {
    await bench.store("shared/new", "theirs");
    Deno.renameSync(join(bench.one, "old"), join(bench.one, "new"));
    await syncBoth(bench);
    assert.deepEqual(Object.values(textsOf(bench.one)).sort(), ["mine", "theirs"]);
    assert.deepEqual(textsOf(bench.two), textsOf(bench.one));
  }));
