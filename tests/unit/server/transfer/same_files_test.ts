// What `push` and `pull` do when both sides have a file: nothing twice, and nothing lost.

import assert from "node:assert/strict";
import { join } from "node:path";
import { Overrides } from "../../../sim/world/overrides.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";

const summer = new Date("2019-07-14T12:30:15.250Z");

async function write(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(path, text);
  await Deno.utime(path, summer, summer);
}

Deno.test("push -r sends only what has changed, and pull -r gets only that", async () => {
  const asked: string[] = [];
  await withVerbs(async ({ folder, pool, run }) => {
    await Deno.mkdir(join(folder, "dir"));
    for (const name of ["a", "b", "c"]) await write(join(folder, "dir", name), name);
    assert.match((await run("push", "-r", "dir")).said, /^pushed 3 files, 3 B$/);
    await write(join(folder, "dir/b"), "x");
    await Deno.utime(join(folder, "dir/b"), 1, 1);
    await Deno.utime(join(folder, "dir/c"), 2, 2);
    asked.length = 0;
    const again = await run("push", "-r", "dir");
    assert.match(again.said, /^pushed 2 files, 2 B; the pool already has the other 1$/);
    assert.deepEqual(asked.sort(), ["/api/files", "/api/files/dir/b", "/api/files/dir/c?from"]);
    assert.equal(pool.files().get("dir/c")?.mtime, 2_000);
    assert.match((await run("pull", "-r", "dir", "back")).said, /^pulled 3 files/);
    assert.match((await run("pull", "-r", "dir", "back")).said, /^pulled 0 files.*other 3 were/);
  }, ({ method, url }) => {
    const { pathname, searchParams } = new URL(url);
    if (method !== "GET") asked.push(pathname + (searchParams.has("from") ? "?from" : ""));
    return undefined;
  });
});

Deno.test("push sends no large content that the pool has under another name", async () => {
  let sentBytes = 0;
  await withVerbs(async ({ folder, pool, run }) => {
    const film = new Uint8Array(3 * 2 ** 20 + 5).map((_, at) => at >> 12);
    await Deno.writeFile(join(folder, "film"), film);
    assert.doesNotMatch((await run("push", "film")).complaints, /no bytes/);
    assert.equal(sentBytes, film.length);
    assert.match(
      (await run("push", "film", "copy")).complaints,
      /no bytes were sent for this file/,
    );
    assert.equal(sentBytes, film.length);
    assert.equal(pool.files().get("copy")?.cid, pool.files().get("film")?.cid);
    film[film.length - 1] = 1; // the pool has all blocks but the last
    await Deno.writeFile(join(folder, "cut"), film);
    await run("push", "cut");
    assert.equal(sentBytes, 2 * film.length);
    assert.equal(pool.files().get("cut")?.size, film.length);
  }, ({ method, headers }) => {
    if (method === "PUT") sentBytes += Number(headers.get("content-length") ?? 0);
    return undefined;
  });
});

Deno.test("dates, modes, links, and empty and private folders come back", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    await Deno.mkdir(join(folder, "dir/sub/empty"), { recursive: true });
    await write(join(folder, "dir/photo"), "pixels");
    await Deno.chmod(join(folder, "dir/photo"), 0o750);
    await Deno.symlink("../photo", join(folder, "dir/sub/link"));
    assert.match((await run("push", "-r", "dir")).said, /^pushed 2 files,/);
    assert.deepEqual([...pool.files().keys()].sort(), [
      "dir/photo",
      "dir/sub/empty/",
      "dir/sub/link",
    ]);
    assert.match((await run("pull", "-r", "dir", "back")).said, /^pulled 2 files,/);
    const { mtime, mode } = await Deno.stat(join(folder, "back/photo"));
    assert.deepEqual([mtime, (mode ?? 0) & 0o777], [summer, 0o750]);
    assert.equal(await Deno.readTextFile(join(folder, "back/sub/link")), "pixels");
    assert.ok((await Deno.stat(join(folder, "back/sub/empty"))).isDirectory);
    await Deno.chmod(join(folder, "dir/photo"), 0o600);
    await Deno.chmod(join(folder, "dir/sub"), 0o700);
    assert.match((await run("push", "-r", "dir")).said, /^pushed 1 file,.*the other 1$/);
    assert.match((await run("pull", "-r", "dir", "back")).said, /other 2 were up to date$/);
    for (const [path, expected] of [["back/photo", 0o600], ["back/sub", 0o700]] as const) {
      assert.equal(((await Deno.stat(join(folder, path))).mode ?? 0) & 0o777, expected);
    }
    await run("rm", "-r", "dir");
    assert.match((await run("push", "-r", "dir/sub/empty", "void")).said, /^pushed void\//);
    await run("pull", "-r", "void");
    assert.ok((await Deno.stat(join(folder, "void"))).isDirectory);
  });
});

Deno.test("pull makes no link that leads out of the pulled folder", async () => {
  for (const target of ["/etc", "../..", "in/../../..", "../../dir", ""]) {
    await withVerbs(async ({ folder, pool, run }) => {
      const body = ReadableStream.from([new TextEncoder().encode(target)]);
      await pool.push(body, { name: "dir/in/link", mode: 0o120777 });
      await assert.rejects(
        run("pull", "-r", "dir"),
        /Cannot create symbolic link .*: its target/,
        target,
      );
      await assert.rejects(Deno.lstat(join(folder, "dir/in/link")), Deno.errors.NotFound);
    });
  }
});

Deno.test("push asks before it replaces another file, and obeys", async () => {
  await withVerbs(async ({ folder, pool, answers, run }) => {
    await write(join(folder, "a"), "first");
    await run("push", "a");
    const { cid } = pool.files().get("a") ?? {};
    await write(join(folder, "a"), "second");
    answers.push("n");
    const kept = await run("push", "a");
    assert.match(
      kept.complaints,
      /The pool already has a different file named a\. Replace\?.*not replaced .*: a/s,
    );
    await run("push", "--skip-existing", "a");
    assert.equal(pool.files().get("a")?.cid, cid);
    answers.push("y");
    await run("push", "a");
    assert.notEqual(pool.files().get("a")?.cid, cid);
    await write(join(folder, "a"), "third, by a script");
    await run("push", "a");
    assert.equal(pool.files().get("a")?.size, 18);
  });
});

Deno.test("push FILE NAME replaces no file because a local one is missing", async () => {
  await withVerbs(async ({ folder, store, pool, run }) => {
    await store("b.txt", "precious");
    await write(join(folder, "a.txt"), "other");
    await assert.rejects(
      run("push", "a.txt", "b.txt"),
      /a different file with this name, and there/,
    );
    assert.equal(pool.files().get("b.txt")?.size, 8);
    await run("push", "--force", "a.txt", "b.txt");
    assert.equal(pool.files().get("b.txt")?.size, 5);
  });
});

Deno.test("pull replaces a changed local file only when somebody agrees", async () => {
  await withVerbs(async ({ folder, store, answers, run }) => {
    const text = () => Deno.readTextFile(join(folder, "note"));
    await store("note", "from the pool");
    await write(join(folder, "note"), "mine");
    await assert.rejects(
      run("pull", "note"),
      /the local content differs; use --force to overwrite it/,
    );
    answers.push("");
    await assert.rejects(run("pull", "note"), /the local content differs/);
    await run("pull", "--skip-existing", "note");
    assert.equal(await text(), "mine");
    answers.push("yes");
    assert.match((await run("pull", "note")).complaints, /note exists locally and differs/);
    assert.equal(await text(), "from the pool");
    await store("note", "a newer version");
    await run("pull", "note"); // the pool still has what is here
    assert.equal(await text(), "a newer version");
  });
});

Deno.test("pull NAME DIR/ makes the folder", async () => {
  await withVerbs(async ({ folder, store, run }) => {
    await store("docs/note", "text");
    await run("pull", "docs/note", "new/");
    assert.equal(await Deno.readTextFile(join(folder, "new/note")), "text");
  });
});

Deno.test("push -r and pull -r carry an edit that keeps size and date", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    await Deno.mkdir(join(folder, "dir"));
    for (const name of ["a", "b"]) await write(join(folder, "dir", name), "first");
    await run("push", "-r", "dir");
    await run("pull", "-r", "dir", "back");
    await write(join(folder, "dir/a"), "other");
    assert.match((await run("push", "-r", "dir")).said, /^pushed 1 file,/);
    for (const name of pool.files().keys()) await pool.redate(name, Date.now());
    await run("pull", "-r", "dir", "back");
    assert.equal(await Deno.readTextFile(join(folder, "back/a")), "other");
  });
});

Deno.test("push -r and pull -r read an unchanged file once, and notice each edit", async () => {
  await withVerbs(async ({ folder, pool, extras, run }) => {
    extras.cacheRoot = join(folder, "cache");
    const [{ now }, { openSync, lstatSync }] = [Date, Deno];
    const opened: string[] = [];
    let [aheadMs, editMs] = [0, 0];
    using overrides = new Overrides();
    overrides.value(Date, "now", () => now() + aheadMs);
    overrides.value(Deno, "openSync", (path: string, options?: Deno.OpenOptions) => {
      opened.push(path);
      return openSync(path, options);
    });
    // Deno cuts ctime to whole seconds, so a real edit would have to wait for the next one.
    overrides.value(Deno, "lstatSync", (path: string) => {
      const info = lstatSync(path);
      if (path.endsWith("dir/a")) info.ctime = new Date(Number(info.ctime) + editMs);
      return info;
    });
    const readBy = async (verb: string) => {
      opened.length = 0;
      await run(verb, "-r", ...verb === "pull" ? ["dir", "dir"] : ["dir"]);
      return [...new Set(opened.flatMap((path) => /dir\/(\w)$/.exec(path)?.[1] ?? []))].sort();
    };
    await Deno.mkdir(join(folder, "dir"));
    for (const name of ["a", "b"]) await write(join(folder, "dir", name), "first");
    aheadMs = -10_000;
    await run("push", "-r", "dir");
    assert.deepEqual(await readBy("push"), ["a", "b"], "an edit might still keep the stamp");
    for (const name of pool.files().keys()) await pool.redate(name, now());
    aheadMs = 10_000;
    assert.deepEqual(await readBy("pull"), ["a", "b"]);
    for (const verb of ["pull", "push", "pull"]) assert.deepEqual(await readBy(verb), []);

    await write(join(folder, "dir/a"), "other");
    editMs = 1_000;
    assert.match((await run("push", "-r", "dir")).said, /^pushed 1 file,/);
    assert.deepEqual(await readBy("push"), []);

    const body = ReadableStream.from([new TextEncoder().encode("third")]);
    await pool.push(body, { name: "dir/b", mtime: summer.getTime() });
    await pool.redate("dir/b", now());
    await run("pull", "-r", "dir", "dir");
    assert.equal(await Deno.readTextFile(join(folder, "dir/b")), "third");
  });
});

Deno.test("pull keeps a local file that is written during the download", async () => {
  let meanwhile = () => Promise.resolve();
  await withVerbs(async ({ folder, store, run }) => {
    const path = join(folder, "note");
    meanwhile = () => write(path, "mine!");
    await store("note", "first");
    await store("note", "second");
    for (const isThere of [false, true]) {
      if (isThere) await write(path, "first");
      await assert.rejects(run("pull", "note"), /it was modified in the meantime/);
      assert.equal(await Deno.readTextFile(path), "mine!");
    }
  }, async ({ url }) => void (url.endsWith("/note") && await meanwhile()));
});
