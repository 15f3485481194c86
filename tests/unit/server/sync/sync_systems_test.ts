// `sync` on imitations of the disks that laptops have.

import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { lockRoot } from "../../../../server/sync/sync_root.ts";
import { infoAt, targetOf } from "../../../../server/transfer/local/local_entry.ts";
import { makeLink } from "../../../../server/transfer/local/local_files.ts";
import { tempFolder } from "../../../temp_folder.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import { change, failureOf, storedNames, textsOf, withDeno, withInfo } from "./synced_folders.ts";
import { usableBytes } from "../../../../server/transfer/local/space_budget.ts";
import { isEvicted } from "../../../../server/sync/evicted_files.ts";

const sharedIds: Record<string, (info: Deno.FileInfo) => Partial<Deno.FileInfo>> = {
  "rounded IDs": () => ({ ino: 2 ** 60, birthtime: new Date(7) }),
  "one ID for all empty files": ({ isFile, size }) => isFile && size === 0 ? { ino: 9 } : {},
};

for (const [what, edit] of Object.entries(sharedIds)) {
  Deno.test(`sync and download -r keep files and folders apart on a disk with ${what}`, () =>
    withVerbs(async ({ folder, run, store }) => {
      const files = { "a/1": "1", "b/2": "2", "c": "", "d": "", "e": "3" };
      for (const [name, text] of Object.entries(files)) await store(`dir/${name}`, text);
      const { statSync } = Deno.FsFile.prototype;
      const hook = mock.method(Deno.FsFile.prototype, "statSync", function (this: Deno.FsFile) {
        const info = statSync.call(this);
        return { ...info, ...edit(info) };
      });
      using _ = { [Symbol.dispose]: () => hook.mock.restore() };
      await withDeno(withInfo((_, info) => edit(info)), async () => {
        await run("sync", "--once", "dir");
        for (const name of ["c", "d", "e"]) change(folder, `copy/${name}`, name === "e" ? "" : "x");
        await run("download", "-r", "--force", "dir", "copy");
        for (const side of ["dir", "copy"]) assert.deepEqual(textsOf(join(folder, side)), files);
        change(folder, "dir/new", "unrelated");
        Deno.removeSync(join(folder, "dir/a"), { recursive: true });
        const { said } = await run("sync", "--once", "dir");
        assert.equal(said, "moved a/1 to the pool's trash\nuploaded new");
      });
    }));
}

Deno.test("sync sends a deletion from a disk that has renumbered its files", () =>
  withVerbs(async ({ folder, run }) => {
    for (const name of ["a", "b"]) change(folder, `dir/${name}`, name);
    await run("sync", "--once", "dir");
    change(folder, "dir/a", undefined);
    await withDeno(withInfo((_, { ino }) => ({ ino: (ino ?? 0) + 1 })), async () => {
      assert.equal((await run("sync", "--once", "dir")).said, "moved a to the pool's trash");
    });
  }));

Deno.test("concurrent downloads leave a reserve, while edits still sync in both directions", () =>
  withVerbs(async (bench) => {
    const { run, store, pool } = bench;
    const root = join(bench.folder, "dir");
    await store("dir/theirs", "old");
    await run("sync", "--once", "dir");
    for (let at = 0; at < 8; at++) await store(`dir/photo-${at}`, `${at}`.repeat(1_000));
    // Other downloads remove their temporary files during the listing.
    const free = () =>
      [...Deno.readDirSync(root)].filter(({ name }) => !name.startsWith(".skyring-sync"))
        .reduce((left, { name }) => left - (infoAt(join(root, name))?.size ?? 0), 8_900);
    const { statfsSync } = fs;
    const hook = mock.method(
      fs,
      "statfsSync",
      (path: string) =>
        path.startsWith(root) ? { bsize: 1, blocks: 100_000, bavail: free() } : statfsSync(path),
    );
    using _ = { [Symbol.dispose]: () => hook.mock.restore() };
    assert.match(await failureOf(bench, "sync", "--once", "dir"), /sync keeps 5.* kB free/);
    assert.ok(free() >= 5_000 && free() < 8_000, `${free()} bytes are free`);
    change(root, "mine", "x".repeat(free() - 4_000));
    await store("dir/theirs", "new");
    await failureOf(bench, "sync", "--once", "dir");
    assert.deepEqual([textsOf(root)["theirs"], pool.files().has("dir/mine")], ["new", true]);
    await run("download", "dir/photo-0", "dir/requested");
  }));

Deno.test("sync never reads evicted files, and takes none for an edit or a deletion", () =>
  withVerbs(async (bench) => {
    const root = join(bench.folder, "OneDrive/dir");
    const write = (name: string) => change(root, name, name.repeat(1_000));
    const words = ["sync", "--once", root];
    ["kept.doc", "old.doc", "stub.doc", "theirs.doc"].forEach(write);
    await bench.run(...words);
    const [names, { open, openSync }, opened] = [storedNames(bench), Deno, new Set<string>()];
    const evicting: Partial<typeof Deno> = {
      ...withInfo((path) => path.endsWith(".doc") ? { blocks: 0, ctime: new Date(7) } : {}),
      open: (path, options) => (opened.add(String(path)), open(path, options)),
      openSync: (path, options) => (opened.add(String(path)), openSync(path, options)),
    };
    Deno.renameSync(join(root, "stub.doc"), join(root, ".stub.doc.icloud"));
    await withDeno(evicting, async () => {
      assert.deepEqual(await bench.run(...words), { said: "", complaints: "" });
      write("new.doc");
      Deno.renameSync(join(root, "old.doc"), join(root, "moved.doc"));
      await bench.store("dir/theirs.doc", "edited");
      assert.match(await failureOf(bench, ...words), /skipped moved.doc, new.doc, theirs.doc, wh/);
      assert.deepEqual([...opened].filter((path) => path.includes(".doc")), []);
      assert.deepEqual(storedNames(bench), names);
      change(bench.folder, "plain/sparse.doc", "\0".repeat(2_000));
      assert.equal((await bench.run("sync", "--once", "plain")).said, "uploaded sparse.doc");
    });
    assert.deepEqual((await bench.run(...words)).said.split("\n").sort(), [
      "downloaded theirs.doc",
      "renamed old.doc to moved.doc in the pool",
      "uploaded new.doc",
    ]);
  }));

Deno.test("lockRoot() excludes a second sync where folders cannot be opened", async () => {
  await using temp = await tempFolder();
  const [root, alias] = [join(temp.path, "dir"), join(temp.path, "alias")];
  Deno.mkdirSync(root);
  Deno.symlinkSync(root, alias);
  const real = { ...Deno };
  const openSync: typeof Deno.openSync = (path, options) => {
    if (path === root || path === alias) throw new Deno.errors.PermissionDenied();
    return real.openSync(path, options);
  };
  Deno.env.set("SKYRING_HOME", temp.path);
  using _home = { [Symbol.dispose]: () => Deno.env.delete("SKYRING_HOME") };
  await withDeno({ openSync }, async () => {
    const signal = AbortSignal.abort(new Error("had to wait"));
    {
      using _first = await lockRoot(root, signal);
      await assert.rejects(lockRoot(alias, signal), /had to wait/);
    }
    using _second = await lockRoot(alias, signal);
  });
  assert.equal([...Deno.readDirSync(join(temp.path, "data/.synced"))].length, 1);
});

Deno.test("a link on Windows gets a type and backslashes, and reads back unchanged", async () => {
  await using temp = await tempFolder();
  const [root, real, created] = [temp.path, Deno.symlinkSync, [] as string[]];
  change(root, "a/b/f", "text");
  const symlinkSync: typeof real = (target, path, options) => {
    created.push(`${options?.type} ${target}`);
    real(target, path);
  };
  const expectsFolder = (path: string) => path === join(root, "later");
  await withDeno({ symlinkSync, build: { ...Deno.build, os: "windows" } }, async () => {
    for (const target of ["b", "b/f", "../later", "none"]) {
      const path = join(root, "a/link");
      await makeLink(path, { target, root, expectsFolder, onPlace: () => undefined });
      assert.equal(new TextDecoder().decode(targetOf(path)), target);
    }
  });
  assert.deepEqual(created, ["dir b", "file b\\f", "dir ..\\later", "file none"]);
});

Deno.test("sync skips a file server's recycle bins, except for those that it has synced", () =>
  withVerbs(async (bench) => {
    const root = join(bench.folder, "nas");
    const sync = () => bench.run("sync", "--once", "nas");
    change(root, ".skyringignore", "!#recycle/");
    change(root, "old/#recycle/a", "a");
    await sync();
    change(root, ".skyringignore", undefined);
    for (const folder of ["old/#recycle", "#recycle", "#snapshot/1", "old/.@__thumb"]) {
      change(root, `${folder}/b`, folder);
    }
    await sync();
    Deno.renameSync(join(root, "old"), join(root, "new"));
    await sync();
    await bench.run("mv", "nas/new/", "nas/last/");
    change(root, "new/#recycle/c", "c");
    await sync();
    assert.deepEqual(storedNames(bench), ["a", "b", "c"].map((one) => `nas/last/#recycle/${one}`));
    await bench.run("sync", "--once", "--deselect", "nas/last", "nas");
    Deno.removeSync(join(root, "last"), { recursive: true });
    await sync();
    await bench.run("sync", "--once", "--select", "nas/last", "nas");
    assert.equal(textsOf(root)["last/#recycle/a"], "a");
  }));

Deno.test("a full disk has no space, unless macOS can purge some", async () => {
  await using temp = await tempFolder();
  const disk = { bsize: 1, blocks: 100_000, bavail: 0 };
  const hook = mock.method(fs, "statfsSync", () => disk);
  using _ = { [Symbol.dispose]: () => hook.mock.restore() };
  assert.equal(usableBytes(temp.path), 0);
  const outputSync = mock.fn(() => ({ stdout: new TextEncoder().encode("60000\n") }));
  const Command = class {
    outputSync = outputSync;
  };
  await withDeno({ build: { ...Deno.build, os: "darwin" }, Command }, () => {
    assert.deepEqual([usableBytes(temp.path), usableBytes(temp.path)], [55_000, 55_000]);
  });
  assert.equal(outputSync.mock.callCount(), 1);
  disk.blocks = 0;
  assert.equal(usableBytes(temp.path), Infinity);
});

Deno.test("sync uploads a reparse point that is not a link as a file", () =>
  withVerbs(async (bench) => {
    change(bench.folder, "dir/deduplicated", "text");
    const reparse = withInfo((path) => path.endsWith("deduplicated") ? { isSymlink: true } : {});
    await withDeno(reparse, () => bench.run("sync", "--once", "dir"));
    await bench.run("sync", "--once", "copy", "dir");
    assert.deepEqual(textsOf(join(bench.folder, "copy")), { deduplicated: "text" });
  }));

Deno.test("isEvicted() knows the folders of SharePoint, Box and Nextcloud", async () => {
  await using temp = await tempFolder();
  const names = ["Acme/Sales - Documents", "Box", "Nextcloud2", "Boxes"]
    .map((folder) => `Users/anna/${folder}/file`);
  for (const name of names) change(temp.path, name, "x".repeat(2_000));
  await withDeno(withInfo(() => ({ blocks: 0 })), () => {
    assert.deepEqual(names.filter((name) => isEvicted(join(temp.path, name))), names.slice(0, 3));
  });
});
