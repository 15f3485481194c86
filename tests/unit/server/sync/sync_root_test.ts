// Synced folders that are swapped for others, or cannot be written.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../../../e2e/until.ts";
import { change, failureOf, storedNames, textsOf, withDeno, withInfo } from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";

Deno.test("a running sync does not fill a new folder in the place of its own, and waits", async () => {
  await withVerbs(async (bench) => {
    const { folder, run, warnings, interrupt } = bench;
    const root = join(folder, "usb/films");
    change(root, "a", "1");
    Deno.utimeSync(join(root, "a"), 1, 1);
    await run("sync", "--once", "usb/films");
    await bench.store("films/b", "2");
    const ended = run("sync", "usb/films");
    try {
      await until(
        "the first run",
        () => bench.given.length === 2,
      );
      Deno.renameSync(join(folder, "usb"), join(folder, "unplugged"));
      Deno.mkdirSync(root, { recursive: true });
      await bench.store("films/c", "3");
      change(folder, "unplugged/films/d", "4");
      await until("the warning", () => warnings.some((line) => /mount it again/.test(line)));
      assert.deepEqual([...Deno.readDirSync(root)], []);
      Deno.renameSync(join(folder, "unplugged/films"), root);
      await until("the next run", () => storedNames(bench).includes("films/d"));
    } finally {
      interrupt();
      await ended;
    }
    assert.deepEqual(storedNames(bench), ["films/a", "films/b", "films/c", "films/d"]);
  });
});

Deno.test("sync stops its downloads when the folder is swapped meanwhile", async () => {
  let onDownload = () => {};
  await withVerbs(async (bench) => {
    const root = join(bench.folder, "one");
    await bench.run("sync", "--once", "one");
    for (let at = 0; at < 40; at++) await bench.store(`one/${at}`, `text ${at}`);
    onDownload = () => {
      onDownload = () => {};
      Deno.renameSync(root, `${root}.old`);
      Deno.mkdirSync(root);
    };
    assert.match(await failureOf(bench, "sync", "--once", "one"), /it was replaced/);
    assert.deepEqual(Object.keys(textsOf(root)).filter((name) => !name.startsWith(".")), []);
  }, ({ url }) => void (url.endsWith("/api/backup/blocks") && onDownload()));
});

/** Runs a test with the folder `card`, in which `locked` commands cannot create files. */
function withCard(
  test: (bench: VerbBench, card: string, locked: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  return withVerbs(async (bench) => {
    const card = join(bench.folder, "card");
    const real = { ...Deno };
    const check = (path: string | URL, options?: Deno.OpenOptions) => {
      if (!options?.write || !String(path).startsWith(card)) return;
      throw new Error("Read-only file system (os error 30): open");
    };
    const readOnly: Partial<typeof Deno> = {
      openSync: (path, options) => check(path, options) ?? real.openSync(path, options),
      open: (path, options) => check(path, options) ?? real.open(path, options),
    };
    Deno.env.set("SKYRING_HOME", bench.folder);
    try {
      await test(bench, card, () => withDeno(readOnly, () => bench.run("sync", "--once", "card")));
    } finally {
      Deno.env.delete("SKYRING_HOME");
    }
  });
}

Deno.test("sync remembers a folder that it cannot write, also between times when it can", () =>
  withCard(async (bench, card, locked) => {
    const born = withInfo((path) => path === card ? { birthtime: new Date(7) } : {});
    await withDeno(born, async () => {
      for (const name of ["a", "b"]) change(card, name, "first");
      await locked();
      change(card, "a", "second");
      change(card, "b", undefined);
      await locked();
      for (
        const [text, isLocked] of [["third", false], ["fourth", true], ["fifth", false]] as const
      ) {
        change(card, "a", text);
        await (isLocked ? locked() : bench.run("sync", "--once", "card"));
      }
    });
    await bench.run("sync", "--once", "copy", "card");
    assert.deepEqual(textsOf(join(bench.folder, "copy")), { a: "fifth" });
  }));

Deno.test("another locked card at the same place deletes and replaces nothing in the pool", () =>
  withCard(async (bench, card, locked) => {
    const fat = withInfo((path) => path === card ? { birthtime: null, ino: 1 } : {});
    await withDeno(fat, async () => {
      for (const name of ["1.jpg", "2.jpg"]) change(card, name, "spring");
      await locked();
      Deno.removeSync(card, { recursive: true });
      for (const name of ["2.jpg", "3.jpg"]) change(card, name, "late summer");
      await assert.rejects(locked());
    });
    assert.match(bench.warnings.join(), /2.jpg: read-only file system/);
    await bench.run("sync", "--once", "copy", "card");
    const all = { "1.jpg": "spring", "2.jpg": "spring", "3.jpg": "late summer" };
    assert.deepEqual(textsOf(join(bench.folder, "copy")), all);
  }));

Deno.test("sync knows a locked card again whose top folder has a new date at each mount", () =>
  withCard(async (bench, card, locked) => {
    const mountedAt = (time: number) =>
      withInfo((path) => path === card ? { dev: 7, birthtime: new Date(time) } : {});
    for (const name of ["1.jpg", "2.jpg"]) change(card, name, "spring");
    await withDeno(mountedAt(1), locked);
    change(card, "3.jpg", "summer");
    await withDeno(mountedAt(2), locked);
    assert.deepEqual(storedNames(bench), ["card/1.jpg", "card/2.jpg", "card/3.jpg"]);
  }));
