// What `sync` does with deletions, folders and permissions, and while it keeps running.

import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { until } from "../../../e2e/until.ts";
import { change, contentsOf, syncBoth } from "./synced_folders.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import { simulatedTest } from "../../../sim/world/simulate.ts";
import { LocalPool } from "../../../pool/local_pool.ts";
import { runVerb } from "../../../pool/local_verbs.ts";
import { testToken } from "../../../http/token_fetch.ts";

Deno.test("sync asks before it deletes most files, and unites a new folder with the pool", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool, run, answers } = bench;
    for (let index = 0; index < 30; index++) change(join(folder, "one"), `${index}`, `${index}`);
    await run("sync", "--once", "one");
    for (let index = 0; index < 30; index++) change(join(folder, "one"), `${index}`, undefined);
    await assert.rejects(
      run("sync", "--once", "one"),
      /30 of 30 files are missing from this folder/,
    );
    assert.equal(pool.files().size, 30);
    change(join(folder, "two"), "new", "new");
    await run("sync", "--once", "two", "one");
    assert.deepEqual([pool.files().size, contentsOf(join(folder, "two")).size], [31, 31]);
    answers.push("y");
    await run("sync", "--once", "one");
    assert.deepEqual([...pool.files().keys()], ["one/new"]);
  });
});

Deno.test("sync keeps empty folders, and the marks of folders with files", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool } = bench;
    for (const name of ["one/empty", "two"]) {
      Deno.mkdirSync(join(folder, name), { recursive: true });
    }
    const mark = { mode: 0o040755, contentLength: 0 };
    await pool.push(ReadableStream.from([]), { name: "shared/full/", ...mark });
    await pool.push(ReadableStream.from([new Uint8Array(1)]), { name: "shared/full/a" });
    await syncBoth(bench);
    await syncBoth(bench);
    const names = ["shared/empty/", "shared/full/", "shared/full/a"];
    assert.deepEqual([...pool.files().keys()].sort(), names);
    assert.ok(Deno.statSync(join(folder, "two/empty")).isDirectory);
    Deno.removeSync(join(folder, "two/full/a"));
    Deno.removeSync(join(folder, "two/empty"));
    await syncBoth(bench);
    assert.deepEqual([...pool.files().keys()], ["shared/full/"]);
    assert.deepEqual([...Deno.readDirSync(join(folder, "one"))].map(({ name }) => name).sort(), [
      ".skyring-sync",
      "full",
    ]);
  });
});

Deno.test("sync carries changed permissions of files, and of private folders", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool } = bench;
    const path = (side: string, name: string) => join(folder, side, name);
    const modeOf = (at: string) => (Deno.statSync(at).mode ?? 0) & 0o777;
    const modes = () =>
      ["one", "two"].map((side) =>
        ["run.sh", "own", "own/a"].map((name) => {
          return modeOf(path(side, name)).toString(8);
        })
      );
    Deno.mkdirSync(join(folder, "two"));
    change(join(folder, "one"), "run.sh", "echo");
    change(join(folder, "one"), "own/a", "secret");
    Deno.chmodSync(path("one", "run.sh"), 0o644);
    Deno.chmodSync(path("one", "own/a"), 0o640);
    Deno.chmodSync(path("one", "own"), 0o700);
    await syncBoth(bench);
    assert.deepEqual(modes(), [["644", "700", "640"], ["644", "700", "640"]]);
    await pool.setReplicas("shared/run.sh", 5);
    const headers = { "content-language": "en" };
    await pool.setHeaders("shared/run.sh", () => headers);
    Deno.chmodSync(path("one", "run.sh"), 0o755);
    Deno.chmodSync(path("two", "own/a"), 0o600);
    Deno.chmodSync(path("two", "own"), 0o755);
    await syncBoth(bench);
    assert.deepEqual(modes(), [["755", "755", "600"], ["755", "755", "600"]]);
    assert.ok(!pool.files().has("shared/own/"), "the folder is no longer private");
    assert.equal(pool.files().get("shared/run.sh")?.replicas.wanted, 5);
    assert.deepEqual(pool.files().get("shared/run.sh")?.headers, headers);
    const quiet = await bench.run("sync", "--once", "one", "shared");
    assert.equal(quiet.said, "");
    Deno.chmodSync(path("one", "own"), 0o750);
    await syncBoth(bench);
    Deno.removeSync(path("two", "own"), { recursive: true });
    await syncBoth(bench);
    assert.deepEqual([...pool.files().keys()], ["shared/run.sh"]);
    assert.throws(() => Deno.statSync(path("one", "own")), Deno.errors.NotFound);
  });
});

Deno.test("sync opens no private folder because another disk keeps no permissions", async () => {
  await withVerbs(async (bench) => {
    const { folder, pool } = bench;
    Deno.mkdirSync(join(folder, "two"));
    change(join(folder, "one"), "own/a", "secret");
    Deno.chmodSync(join(folder, "one/own"), 0o700);
    const real = Deno.chmodSync;
    Reflect.set(Deno, "chmodSync", (path: string, mode: number) => {
      if (!path.startsWith(join(folder, "two"))) real(path, mode);
    });
    try {
      for (let turn = 0; turn < 3; turn++) await syncBoth(bench);
      assert.equal((await bench.run("sync", "--once", "two", "shared")).said, "");
      for (const [from, to] of [["two/own", "two/mine"], ["two/mine", "two/own"]] as const) {
        Deno.renameSync(join(folder, from), join(folder, to));
        await syncBoth(bench);
      }
    } finally {
      Reflect.set(Deno, "chmodSync", real);
    }
    assert.ok(pool.files().has("shared/own/"));
    assert.equal((Deno.statSync(join(folder, "one/own")).mode ?? 0) & 0o777, 0o700);
  });
});

Deno.test("sync keeps a folder private that one machine deletes and another one fills", async () => {
  await withVerbs(async (bench) => {
    const { folder } = bench;
    const modeOf = (side: string) => (Deno.statSync(join(folder, side, "own")).mode ?? 0) & 0o777;
    Deno.mkdirSync(join(folder, "two"));
    change(join(folder, "one"), "own/a", "secret");
    Deno.chmodSync(join(folder, "one/own"), 0o700);
    await syncBoth(bench);
    change(join(folder, "one"), "own/b", "secret");
    Deno.removeSync(join(folder, "two/own"), { recursive: true });
    await syncBoth(bench);
    assert.deepEqual([modeOf("one"), modeOf("two")], [0o700, 0o700]);
  });
});

Deno.test("sync deletes nothing of a folder that it cannot read", async () => {
  await withVerbs(async ({ folder, pool, run, warnings }) => {
    const root = join(folder, "one");
    change(root, "cafe\u0301/menu", "soup");
    change(root, "other", "text");
    await run("sync", "--once", "one");
    const closed = { readDirSync: "cafe\u0301", lstatSync: "cafe\u0301/menu" };
    for (const [method, inner] of Object.entries(closed)) {
      const real = Reflect.get(Deno, method);
      Reflect.set(Deno, method, (path: string) => {
        if (path !== join(root, inner)) return real(path);
        throw new Deno.errors.PermissionDenied("it may not be read");
      });
      try {
        await assert.rejects(run("sync", "--once", "one"), /Cannot sync 1 of/);
        assert.match(warnings.splice(0).join(), /^one\/caf\u00e9(\/menu)?: it may not be read$/);
      } finally {
        Reflect.set(Deno, method, real);
      }
      assert.deepEqual([...pool.files().keys()].sort(), ["one/caf\u00e9/menu", "one/other"]);
    }
  });
});

simulatedTest("sync keeps watching, and sends a file once it is no longer written", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [node, folder, stop] = [pool.node(0), pool.folder, new AbortController()];
  const sizeOf = async (name: string) =>
    (await (await node.request(`/api/files/shared/${name}?view=info`)).json()).size;
  change(join(folder, "one"), "first", "1");
  const ended = runVerb(["sync", "one", "shared"], {
    url: node.url,
    token: testToken,
    folder,
    stop,
  });
  await until("the first file", () => sizeOf("first"));
  for (let pieces = 1; pieces <= 20; pieces++) {
    Deno.writeTextFileSync(join(folder, "one/download"), "piece".repeat(pieces));
    await waitFor(250);
    assert.equal(await sizeOf("download"), undefined);
  }
  assert.equal(await until("the download", () => sizeOf("download")), 100);
  stop.abort();
  await ended;
});

Deno.test("a running sync stops a gradual deletion, reports it, and counts anew after a yes", async () => {
  const waiting: boolean[] = [];
  await withVerbs(async ({ folder, pool, run, interrupt, warnings, answers }) => {
    const root = join(folder, "one");
    const remove = (from: number, to: number) => {
      for (let at = from; at < to; at++) change(root, `${at}`, undefined);
    };
    for (let at = 0; at < 40; at++) change(root, `${at}`, `${at}`);
    await run("sync", "--once", "one");
    const ended = run("sync", "one");
    remove(0, 15);
    await until("the first deletions", () => pool.files().size === 25);
    remove(15, 25);
    await until("the report", () => waiting.at(-1) === true);
    assert.match(warnings.join(), /10 of 40 files are missing from this folder, in addition to 15/);
    assert.equal(pool.files().size, 25);
    answers.push("y");
    remove(25, 26);
    await until("the confirmed deletions", () => pool.files().size === 14);
    remove(26, 36);
    await until("later deletions", () => pool.files().size === 4);
    interrupt();
    await ended;
  }, async (request) => {
    if (!request.url.endsWith("/api/syncs")) return undefined;
    waiting.push((await request.json()).isWaiting);
    return new Response(null, { status: 204 });
  });
});

Deno.test("sync lists the pool again if a node did not answer in time", async () => {
  let lists = 0;
  await withVerbs(async ({ folder, run, store }) => {
    await store("shared/a", "a");
    await run("sync", "--once", "one", "shared");
    assert.equal(Deno.readTextFileSync(join(folder, "one/a")), "a");
    assert.ok(lists > 1);
  }, (request) => {
    const { pathname, searchParams } = new URL(request.url);
    const isList = pathname === "/api/files" && searchParams.get("prefix") === "shared/";
    if (!isList || lists++ > 0) return undefined;
    return Response.json({ items: [], next: null }, { headers: { "skyring-stale": "1" } });
  });
});

Deno.test("sync says how much of a large file it transferred, also as JSON", async () => {
  await withVerbs(async ({ folder, run, given }) => {
    const bytes = new Uint8Array(17 << 20);
    for (let leaf = 0; leaf < 17; leaf++) bytes.fill(leaf, leaf << 20, (leaf + 1) << 20);
    const sync = async (side: string) => (await run("sync", "--once", side, "shared")).said;
    Deno.mkdirSync(join(folder, "one"));
    Deno.writeFileSync(join(folder, "one/big"), bytes);
    assert.equal(await sync("one"), "uploaded big (17.8 MB)");
    await sync("two");
    Deno.writeFileSync(join(folder, "one/big"), bytes.fill(99, 5 << 20, (5 << 20) + 1));
    assert.equal(await sync("one"), "uploaded big (only 1.05 MB transferred; 16.8 MB unchanged)");
    assert.deepEqual(given.at(-1), {
      folder: "shared",
      changes: 1,
      uploaded: { files: 1, bytes: 17 << 20, transferredBytes: 1 << 20 },
      downloaded: { files: 0, bytes: 0, transferredBytes: 0 },
      failed: [],
      waiting: null,
    });
    assert.match(await sync("two"), /^downloaded big \(only 1.05 MB transferred/);
  });
});

Deno.test("sync refuses --all where it controls or lists a single folder", () =>
  withVerbs(async ({ folder, run }) => {
    change(join(folder, "one"), "a", "a");
    await run("sync", "--once", "one");
    for (const words of [["--pause"], ["--resume"], ["--folders=one"], ["--folders=one", "two"]]) {
      await assert.rejects(run("sync", "--all", ...words, "one"), /Cannot use --all with /);
    }
    assert.match((await run("sync", "--pause", "one")).said, /^paused/);
  }));
