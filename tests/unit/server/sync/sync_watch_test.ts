// Which changes wake a running `sync`, and what its watchers cost on a real Linux disk.

import assert from "node:assert/strict";
import { join } from "node:path";
import { mock } from "node:test";
import { IdleScheduler } from "../../../../server/platform/work/idle_scheduler.ts";
import { SyncWatch } from "../../../../server/sync/sync_watch.ts";
import { ignoreRulesOf } from "../../../../server/transfer/local/ignore_rules.ts";
import { stampOf } from "../../../../server/transfer/local/local_entry.ts";
import { until } from "../../../e2e/until.ts";
import { tempFolder } from "../../../temp_folder.ts";
import { change, withDeno } from "./synced_folders.ts";

/** Watches a new folder that ignores `build/`. */
async function startWatch() {
  const temp = await tempFolder();
  const [root, reported] = [temp.path, new Set<string>()];
  for (const name of [".skyringignore", "app/build/x/f", "app/src/x/f"]) {
    change(root, name, "build/");
  }
  const scheduler = new IdleScheduler();
  const timers = mock.method(scheduler, "every");
  const context = { signal: new AbortController().signal, emit() {}, scheduler };
  const scanner = {
    ignoredFolders: new Set([join(root, "app/build")]),
    report: ([name]: string[]) => reported.add(name),
    reportMoved: (name: string) => reported.add(name),
  };
  const watch = new SyncWatch(context, { root, folder: "dir", scanner: scanner as never });
  const rules = ignoreRulesOf([], { hasLitter: true });
  rules.add("", new TextEncoder().encode("build/"));
  const follow = () => watch.follow({ disks: "", rules });
  await watch.start();
  follow();
  const notices = (name: string) =>
    until(`an event for ${name}`, () => reported.has(name) || void change(root, name, "new"));
  const stop = () => watch.stop().then(() => temp[Symbol.asyncDispose]());
  return { root, watch, scanner, timers, follow, notices, [Symbol.asyncDispose]: stop };
}

function hasWatch(path: string): boolean {
  const field = new RegExp(`inotify wd:\\w+ ino:${Deno.statSync(path).ino?.toString(16)} `);
  return [...Deno.readDirSync("/proc/self/fdinfo")].some(({ name }) => {
    try {
      return field.test(Deno.readTextFileSync(`/proc/self/fdinfo/${name}`));
    } catch {
      return false; // The descriptor was closed meanwhile.
    }
  });
}

Deno.test("sync is not woken by changes of what it ignores, unless they may overflow", async () => {
  await using bench = await startWatch();
  const { root, watch } = bench;
  const wakes = (...names: string[]) => {
    watch.onEvents([{ kind: "modify", paths: names.map((name) => join(root, name)) }]);
    return watch.changed(0);
  };
  assert.equal(await wakes("build/out", ".a.swp", ".skyring-sync"), false);
  assert.deepEqual([await wakes("app/src"), watch.mayHaveOverflowed], [true, false]);
  await withDeno({ build: { ...Deno.build, os: "windows" } }, async () => {
    assert.deepEqual([await wakes("build/1"), await wakes("build/2")], [true, false]);
  });
  assert.ok(watch.mayHaveOverflowed);
});

Deno.test("a fresh save delays the next pass, and a download starts none", async () => {
  await using bench = await startWatch();
  const { root, watch } = bench;
  const react = async (kind: Deno.FsEvent["kind"], name: string) => {
    let isSave = false;
    const changed = watch.changed(0, () => isSave = true);
    watch.onEvents([{ kind, paths: [join(root, name)] }]);
    return await changed ? "pass" : isSave ? "later" : "nothing";
  };
  // Only the events of this test count.
  await watch.stop();
  const setAge = (name: string, ms: number) =>
    Deno.utimeSync(join(root, name), new Date(), new Date(Date.now() - ms));
  const name = "app/src/x/f";
  const download = (other = {}) =>
    watch.noteDownload(name, { ...stampOf(Deno.statSync(join(root, name))), ...other });
  setAge(name, 60_000);
  download();
  assert.equal(await react("rename", name), "nothing");
  download();
  assert.equal(await react("modify", name), "pass");
  download({ inode: 1 });
  assert.equal(await react("rename", name), "pass");
  assert.equal(await react("rename", "renamed.tmp"), "later");
  assert.equal(await react("remove", "deleted"), "pass");
  setAge(name, -1_000);
  assert.equal(await react("modify", name), "later");
});

Deno.test("ignored folders take no watches, while new and renamed folders get them", async () => {
  await using bench = await startWatch();
  const { root, watch, scanner, follow, notices } = bench;
  const isWatched = (name: string) => hasWatch(join(root, name));
  assert.deepEqual(["app/build", "app/build/x"].filter(isWatched), []);
  await notices("app/src/x/1");
  Deno.renameSync(join(root, "app/src"), join(root, "lib"));
  for (const name of ["lib/x/2", "app/src/y/3"]) await notices(name);
  Deno.mkdirSync(join(root, "lib/build"));
  await notices("lib/4");
  scanner.ignoredFolders.add(join(root, "lib/build"));
  follow();
  await until("the release of a watch", () => !isWatched("lib/build"));
  for (const name of ["lib/5", "lib/x/6"]) await notices(name);
  await watch.stop();
  await until("the release of all watches", () => !isWatched("lib"));
});

Deno.test("a watcher that a FIFO has blocked is noticed and replaced", async () => {
  await using bench = await startWatch();
  const { root, watch, timers, notices } = bench;
  // The test runs the periodic probe itself, instead of waiting for it.
  const [probe, pipe] = [timers.mock.calls.at(-1)?.arguments[1], join(root, "pipe")];
  await new Deno.Command("mkfifo", { args: [pipe] }).output();
  await until("polling", () => !watch.isWatchingDisk || void probe());
  await until("a new watcher", () => watch.isWatchingDisk || void probe());
  await notices("after");
  await watch.stop();
  // Let the blocked thread end.
  Deno.openSync(pipe, { read: true, write: true }).close();
});
