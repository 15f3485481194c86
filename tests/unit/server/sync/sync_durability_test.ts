// Tests that `sync` does not upload damage that a power failure or a failing disk caused locally.

import assert from "node:assert/strict";
import { join } from "node:path";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import { change, changeUnseen, failureOf, syncBoth, textsOf, withDeno } from "./synced_folders.ts";

Deno.test("sync downloads a file that lost its content, and uploads one that a user emptied", () =>
  withVerbs(async (bench) => {
    const [one, two] = [join(bench.folder, "one"), join(bench.folder, "two")];
    for (const name of ["photo", "log"]) change(one, name, name);
    await syncBoth(bench);
    changeUnseen(join(one, "photo"), "");
    change(one, "log", "");
    await syncBoth(bench);
    for (const side of [one, two]) assert.deepEqual(textsOf(side), { log: "", photo: "photo" });
    assert.match(bench.warnings.join("\n"), /^photo lost content without being edited[^\n]*$/);
  }));

Deno.test("sync rewrites a file that the disk could not flush", () =>
  withVerbs(async (bench) => {
    const one = join(bench.folder, "one");
    change(one, "photo", "photo");
    const real = Deno.openSync;
    const sync = () => Promise.reject(new Error("Input/output error (os error 5)"));
    // The download that would repair the file cannot be flushed either.
    const openSync: typeof real = (path, options) =>
      Object.assign(real(path, options), /photo$|-part-/.test(String(path)) ? { sync } : {});
    await withDeno({ openSync }, async () => {
      const failure = await failureOf(bench, "sync", "--once", "one", "shared");
      assert.match(failure, /Cannot flush .*photo to disk: Input\/output error/);
    });
    assert.match((await bench.run("sync", "--once", "one", "shared")).said, /downloaded photo/);
    assert.deepEqual(textsOf(one), { photo: "photo" });
  }));

Deno.test("sync makes no conflict copy of a file that a running save has truncated", () =>
  withVerbs(async (bench) => {
    const [one, two] = [join(bench.folder, "one"), join(bench.folder, "two")];
    const path = join(one, "notes");
    change(one, "notes", "first");
    await syncBoth(bench);
    // Linux changes the size first, and the times only when the truncation is complete.
    changeUnseen(path, "");
    const { lstatSync: real } = Deno;
    let saving: ReturnType<typeof setTimeout> | undefined;
    const lstatSync: typeof real = (asked) => {
      if (asked === path) saving ??= setTimeout(() => change(one, "notes", "second"));
      return real(asked);
    };
    await withDeno({ lstatSync }, () => syncBoth(bench));
    for (const side of [one, two]) assert.deepEqual(textsOf(side), { notes: "second" });
    assert.deepEqual(bench.warnings, []);
  }));

Deno.test("sync makes no conflict copy of a save that ends during the repair of its file", () => {
  let onDownload = () => {};
  return withVerbs(
    async (bench) => {
      const [one, two] = [join(bench.folder, "one"), join(bench.folder, "two")];
      change(one, "notes", "first");
      await syncBoth(bench);
      changeUnseen(join(one, "notes"), "");
      onDownload = () => {
        onDownload = () => {};
        change(one, "notes", "second");
      };
      await syncBoth(bench);
      for (const side of [one, two]) assert.deepEqual(textsOf(side), { notes: "second" });
    },
    ({ method, url }) => void (method === "GET" && /files.shared.notes/.test(url) && onDownload()),
  );
});
