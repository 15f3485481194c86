// What disks refuse or hold in a special way. Each fault stays with its file, and `sync` comes to
// rest.

import assert from "node:assert/strict";
import { join } from "node:path";
import { mock } from "node:test";
import { type WatchListener, WatchThread } from "../../../../server/platform/disk/watch_thread.ts";
import { entryOf } from "../../../../server/transfer/local/local_entry.ts";
import { until } from "../../../e2e/until.ts";
import {
  change,
  failureOf,
  ignoringCase,
  storedNames,
  syncBoth,
  textsOf,
  withDeno,
  withInfo,
} from "./synced_folders.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";

const [composed, decomposed] = ["B\u00fcro", "Bu\u0308ro"];

function systemError(code: string, text: string): Error {
  return Object.assign(new Error(`${text} (os error 0): open 'path'`), { code });
}

Deno.test("sync and pull -r get all files beside names that the disk cannot have", async () => {
  await withVerbs(async (bench) => {
    const odd = [
      "\u200escan.pdf",
      "旅".repeat(90),
      `${"旅".repeat(90)}/in`,
      "a//b",
      ".skyring-sync",
    ];
    for (const name of [...odd, "good", "plan", "plan/a"]) await bench.store(`dir/${name}`, "text");
    const commands = { one: ["sync", "--once", "one", "dir"], two: ["pull", "-r", "dir", "two"] };
    for (const [side, words] of [...Object.entries(commands), ...Object.entries(commands)]) {
      const lines = (await failureOf(bench, ...words)).split("\n");
      assert.match(lines.pop() ?? "", /^Cannot (sync|download) 6 of 8 files/, lines.join("\n"));
      assert.equal(new Set(lines).size, 6);
      assert.deepEqual(textsOf(join(bench.folder, side)), { "good": "text", "plan/a": "text" });
    }
    assert.equal(bench.pool.files().size, 8);
  });
});

Deno.test("sync and push -r send all readable files beside many unreadable ones", async () => {
  await withVerbs(async (bench) => {
    for (let at = 0; at < 30; at++) {
      for (const kind of ["closed", "open"]) change(bench.folder, `dir/${kind} ${at}`, "text");
    }
    const real = Deno.open;
    const open: typeof real = (path, options) =>
      String(path).includes("closed")
        ? Promise.reject(systemError("EACCES", "Permission denied"))
        : real(path, options);
    await withDeno({ open }, async () => {
      for (const words of [["sync", "--once", "dir", "a"], ["push", "-r", "dir", "b"]]) {
        const told = await failureOf(bench, ...words);
        assert.equal(told.match(/closed \d+: permission denied$/gm)?.length, 30, told);
        assert.match(told, /30 of 60 files/);
      }
    });
    assert.equal(storedNames(bench).length, 60);
  });
});

Deno.test("sync fills a full disk with what fits, and keeps the old version of the rest", async () => {
  await withVerbs(async (bench) => {
    await bench.store("dir/large", "old");
    await bench.run("sync", "--once", "dir");
    await bench.store("dir/large", "x".repeat(1000));
    await bench.store("dir/small", "fits");
    const { writeSync } = Deno.FsFile.prototype;
    Deno.FsFile.prototype.writeSync = function (bytes) {
      if (bytes.length < 100) return writeSync.call(this, bytes);
      throw systemError("ENOSPC", "No space left on device");
    };
    try {
      assert.match(await failureOf(bench, "sync", "--once", "dir"), /large: no space left on/);
    } finally {
      Deno.FsFile.prototype.writeSync = writeSync;
    }
    assert.deepEqual(textsOf(join(bench.folder, "dir")), { large: "old", small: "fits" });
  });
});

Deno.test("sync comes to rest with FIFOs, links in loops and hard links", async () => {
  await withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    change(one, "a", "1");
    const script =
      "mkfifo pipe; ln a b; ln a c; ln -s . self; ln -s x y; ln -s y x; ln -s /etc out";
    await new Deno.Command("sh", { args: ["-c", script], cwd: one }).output();
    await syncBoth(bench);
    const links = { self: "-> .", x: "-> y", y: "-> x" };
    assert.deepEqual(textsOf(two), { a: "1", b: "1", c: "1", ...links });
    change(two, "a", "2");
    change(two, "b", undefined);
    await syncBoth(bench);
    assert.deepEqual(textsOf(one), { a: "2", c: "1", out: "-> /etc", ...links });
    const rest = await bench.run("sync", "--once", "two", "shared");
    assert.equal(rest.said, "");
    assert.match(rest.complaints, /^Cannot create symbolic link .*out: its target \/etc/);
    await bench.store("shared/pipe", "text");
    assert.match(await failureOf(bench, "sync", "--once", "one", "shared"), /pipe: a local FIFO/);
    assert.ok(Deno.lstatSync(join(one, "pipe")).isFifo);
  });
});

Deno.test("sync takes both Unicode forms as one name, and leaves twins alone", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool, run, store } = bench;
    const root = join(folder, "dir");
    change(root, `${decomposed}/a`, "1");
    await store(`dir/${composed}/b`, "2");
    await store(`dir/${decomposed}.txt`, "from S3");
    await run("sync", "--once", "dir");
    await run("pull", "-r", "dir");
    const files = { [`${decomposed}/a`]: "1", [`${decomposed}/b`]: "2" };
    assert.deepEqual(textsOf(root), { ...files, [`${composed}.txt`]: "from S3" });
    assert.ok(pool.files().has(`dir/${decomposed}.txt`));
    change(root, `${composed}.txt`, "edited");
    await run("sync", "--once", "dir");
    const names = [".txt", "/a", "/b"].map((end) => `dir/${composed}${end}`);
    assert.deepEqual(storedNames(bench), names);
    change(root, `${decomposed}.txt`, "twin here");
    await store(`dir/${decomposed}/b`, "twin there");
    const before = { here: textsOf(root), there: new Map(pool.files()) };
    const told = await failureOf(bench, "sync", "--once", "dir");
    assert.match(told, new RegExp(`both .*${decomposed}.txt and .*${composed}.txt`));
    assert.match(told, new RegExp(`both dir/${decomposed}/b and dir/${composed}/b`));
    assert.deepEqual({ here: textsOf(root), there: pool.files() }, before);
  });
});

Deno.test("sync and pull -r name what a disk that ignores capitals cannot tell apart", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool, store } = bench;
    for (const name of ["README", "readme", "Docs/a", "docs/b", "new"]) {
      await store(`dir/${name}`, name);
    }
    change(folder, "dir/NEW", "mine");
    const before = new Map(pool.files());
    await withDeno(ignoringCase(folder), async () => {
      for (let run = 0; run < 2; run++) {
        assert.deepEqual((await failureOf(bench, "sync", "--once", "dir")).split("\n"), [
          "dir/docs: this file system cannot distinguish it from Docs; rename one of them",
          "dir/new: this file system cannot distinguish it from NEW; rename one of them",
          "dir/readme: this file system cannot distinguish it from README; rename one of them",
          "Cannot sync 3 of 7 files: see above",
        ]);
        const told = await failureOf(bench, "pull", "-r", "--force", "dir", "back");
        assert.match(told, /^dir\/readme: this file system cannot distinguish it from dir\/README/);
      }
    });
    assert.deepEqual(textsOf(join(folder, "dir")), {
      "Docs/a": "Docs/a",
      NEW: "mine",
      README: "README",
    });
    assert.equal(textsOf(join(folder, "back"))["README"], "README");
    assert.deepEqual(pool.files(), before);
  });
});

Deno.test("sync carries new capitals from a disk that ignores them", async () => {
  await withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    for (const name of ["docs/a", "note"]) change(one, name, name);
    await withDeno(ignoringCase(bench.folder), async () => {
      await syncBoth(bench);
      for (const name of ["Docs", "Note"]) {
        Deno.renameSync(join(one, name.toLowerCase()), join(one, name));
      }
      change(one, "Note", "edited");
      await syncBoth(bench);
    });
    assert.deepEqual(textsOf(two), { "Docs/a": "docs/a", "Note": "edited" });
    assert.deepEqual(storedNames(bench), ["shared/Docs/a", "shared/Note"]);
  });
});

Deno.test("a disk without permissions sends none, and takes none from the others", async () => {
  await withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    change(one, "run.sh", "1");
    Deno.chmodSync(join(one, "run.sh"), 0o750);
    const onWindows = (path: string) =>
      entryOf(path, { inner: "", info: Deno.statSync(path), system: "windows" }).mode;
    assert.deepEqual([onWindows(join(one, "run.sh")), onWindows(one)], [undefined, 0o040755]);
    const chmodSync = () => {
      throw systemError("EPERM", "Operation not permitted");
    };
    await withDeno({ chmodSync }, async () => {
      await syncBoth(bench);
      change(two, "run.sh", "2");
      await syncBoth(bench);
    });
    assert.deepEqual(textsOf(one), { "run.sh": "2" });
    assert.equal(bench.pool.files().get("shared/run.sh")?.mode, 0o100750);
  });
});

Deno.test("sync --once ends although a file changes after each upload", async () => {
  let edit = () => {};
  await withVerbs(async (bench) => {
    edit = () => Deno.writeTextFileSync(join(bench.folder, "dir/log"), "line", { append: true });
    for (const name of ["log", "other"]) change(bench.folder, `dir/${name}`, "");
    assert.match(await failureOf(bench, "sync", "--once", "dir"), /^dir\/log: it kept changing/);
    assert.ok(bench.pool.files().has("dir/other"));
  }, ({ method }) => void (method !== "GET" && edit()));
});

Deno.test("sync goes on when its watch fails, tells a fault once, and lists it at the end", async () => {
  await withVerbs(async ({ folder, pool, run, warnings, interrupt }) => {
    change(folder, "dir/bad\n", "1");
    const hook = mock.method(
      WatchThread.prototype,
      "watch",
      (one: WatchListener) => one.onEvents([]),
    );
    using _ = { [Symbol.dispose]: () => hook.mock.restore() };
    const ended = run("sync", "dir");
    await until("the first run", () => warnings.length > 0);
    change(folder, "dir/new", "2");
    Deno.utimeSync(join(folder, "dir/new"), 1, 1);
    hook.mock.calls[0].arguments[0].onFailure("OS file watch limit reached.");
    await until("the new file", () => pool.files().has("dir/new"));
    interrupt();
    await ended;
    assert.equal(warnings.length, 3, warnings.join("\n"));
    assert.match(
      warnings.join("|"),
      /control character.*\|.*watch limit.*\|not synced: dir\/bad\n$/s,
    );
  });
});

Deno.test("sync sends no permissions from a disk that gives all of them to everybody", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool } = bench;
    const two = join(folder, "two");
    change(folder, "one/old", "1");
    Deno.chmodSync(join(folder, "one/old"), 0o600);
    change(two, "new", "2");
    const fat = withInfo((path, { isFile }) =>
      isFile && path.startsWith(two) ? { mode: 0o100777 } : {}
    );
    await withDeno(fat, async () => {
      await syncBoth(bench);
      change(two, "old", "edited");
      await syncBoth(bench);
    });
    const modes = ["new", "old"].map((name) => pool.files().get(`shared/${name}`)?.mode);
    assert.deepEqual(modes, [undefined, 0o100600]);
    assert.deepEqual(textsOf(join(folder, "one")), { new: "2", old: "edited" });
  });
});

Deno.test("sync neither sends nor replaces the files of a node", async () => {
  await withVerbs(async (bench) => {
    const files = { "node/identity": "key", "node/skyring.db": "names", "note": "1" };
    for (const [name, text] of Object.entries(files)) change(bench.folder, `home/${name}`, text);
    await bench.store("home/node/identity", "the key of another node");
    assert.match(
      await failureOf(bench, "sync", "--once", "home"),
      /home\/node: it is a node's data/,
    );
    assert.deepEqual(textsOf(join(bench.folder, "home")), files);
    assert.deepEqual(storedNames(bench), ["home/node/identity", "home/note"]);
  });
});

Deno.test("sync deletes nothing when its folder is replaced during a run", async () => {
  let onUpload = () => {};
  await withVerbs(async (bench) => {
    const root = join(bench.folder, "one");
    change(root, "a", "1");
    await bench.run("sync", "--once", "one");
    const bornLater = withInfo((path, { ino }) =>
      path === root ? { birthtime: new Date(ino ?? 0) } : {}
    );
    Deno.mkdirSync(join(root, "empty"));
    onUpload = () => {
      Deno.renameSync(root, `${root}.old`);
      Deno.mkdirSync(root);
    };
    await withDeno(bornLater, async () => {
      assert.match(await failureOf(bench, "sync", "--once", "one"), /it was replaced/);
      await bench.run("sync", "--once", "one");
    });
    assert.deepEqual(textsOf(root), { a: "1" });
  }, ({ method }) => void (method === "PUT" && onUpload()));
});
