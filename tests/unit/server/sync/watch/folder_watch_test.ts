import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { splitCommand } from "../../../../../shared/base/shell.ts";
import { until } from "../../../../e2e/until.ts";
import { now } from "../../../../http/app_fixture.ts";
import { type VerbBench, withVerbs } from "../../apps/cli/verb_bench.ts";
import { failureOf } from "../synced_folders.ts";

function watcherOn(bench: VerbBench) {
  bench.extras.statusRoot = bench.folder;
  return async (...flags: string[]) =>
    (await bench.run("watch", "in/", "--once", "--settle=0", ...flags)).said;
}

Deno.test("watch reports each version once, even after its cursor has expired", () => {
  let expires = false;
  return withVerbs(async (bench) => {
    const watch = watcherOn(bench);
    assert.match(await failureOf(bench, "watch", "in", "--once"), /Cannot find folder in\//);
    assert.match(
      await failureOf(bench, "sync", "--once", "--download-only", "mirror", "in/"),
      /Cannot find folder in\//,
    );
    for (const name of ["in/a", "in/b/c", "inner", "in/kept"]) await bench.store(name, name);
    assert.equal(await watch(), "in/a\nin/b/c\nin/kept");
    assert.equal(await watch(), "");
    await bench.store("in/a", "second");
    await bench.run("mv", "in/b/c", "in/d");
    expires = true;
    assert.equal(await watch(), "in/a\nin/d");
    assert.equal(expires, false);
    const positions = join(bench.folder, "data/.watched");
    for (const { name } of Deno.readDirSync(positions)) {
      Deno.writeTextFileSync(join(positions, name), "damaged ".repeat(100));
    }
    assert.equal(await watch("--skip-existing"), "in/a\nin/d\nin/kept");
    assert.match(bench.warnings.join(), /damaged/);
  }, (request) => {
    const url = new URL(request.url);
    if (!expires || !url.searchParams.has("cursor")) return undefined;
    expires = false;
    url.searchParams.set("cursor", "expired");
    return fetch(url, { headers: request.headers });
  });
});

Deno.test("watch --exec gets names as text, and repeats only the files that failed", () =>
  withVerbs(async (bench) => {
    const [watch, path] = [watcherOn(bench), (name: string) => join(bench.folder, name)];
    const script = '#!/bin/sh\n[ "$2" != in/bad -o -e fixed ] && ' +
      'printf "%s|%s|%s|%s\\n" "$1" "$2" "$SKYRING_FILE" "$SKYRING_SIZE" >> log\n';
    Deno.writeTextFileSync(path("run.sh"), script, { mode: 0o755 });
    const [exec, odd] = ["--exec=./run.sh 'a b'", "in/$(touch x); 'y'"];
    await bench.store("in/old", "1");
    assert.equal(await watch(exec, "--skip-existing"), "");
    for (const name of [odd, "in/bad", "in/good"]) await bench.store(name, "12");
    const words = ["watch", "in", "--once", "--settle=0"];
    assert.match(await failureOf(bench, ...words, exec), /in\/bad: .*run.sh exited with 1/);
    Deno.writeTextFileSync(path("fixed"), "");
    assert.equal(await watch(exec, "--skip-existing"), "in/bad");
    const lines = [odd, "in/good", "in/bad"].map((name) => `a b|${name}|${name}|2\n`);
    assert.equal(Deno.readTextFileSync(path("log")), lines.join(""));
    Deno.mkdirSync(path("other"));
    Deno.writeTextFileSync(path("other/run.sh"), "#!/bin/sh\n", { mode: 0o755 });
    bench.extras.userFolder = path("other");
    assert.match(await watch(exec), /in\/good/, "another program of that name gets all files");
    assert.match(await failureOf(bench, ...words, "--exec=./nothing"), /no such program/);
    assert.match(await failureOf(bench, ...words, "--exec=a | b"), /No shell runs it/);
  }));

Deno.test("watch waits until a file has stopped changing, and runs only once at a time", () =>
  withVerbs(async (bench) => {
    bench.extras.statusRoot = bench.folder;
    const running = bench.run("watch", "in", "--settle=1s");
    try {
      await until("the start", () => bench.warnings.length > 0);
      assert.match(await failureOf(bench, "watch", "in", "--once"), /another process/);
      for (const text of ["1", "12", "123"]) await bench.store("in/log", text);
      await bench.store("in/report", "1");
      // The pool's clock stands still, so only a file with an earlier time has settled.
      for (const [at, name] of ["in/report", "in/log"].entries()) {
        await bench.pool.redate(name, now - 1_000);
        await until(name, () => bench.given.length > at);
      }
      const reported = bench.given.map(({ name, size }) => `${name} ${size}`);
      assert.deepEqual(reported, ["in/report 1", "in/log 3"]);
    } finally {
      bench.interrupt();
      await running;
    }
  }));

Deno.test("watch does not count a stopped program as successful", async () => {
  await withVerbs(async (bench) => {
    const script = "#!/bin/sh\ntrap 'exit 0' TERM\n: > started\nwhile sleep 0.05; do :; done\n";
    Deno.writeTextFileSync(join(bench.folder, "run.sh"), script, { mode: 0o755 });
    await bench.store("in/a", "1");
    const running = watcherOn(bench)("--exec=./run.sh");
    await until("the program", () => existsSync(join(bench.folder, "started")));
    bench.interrupt();
    await assert.rejects(running);
    assert.deepEqual(bench.given, []);
  });
});

Deno.test("splitCommand() groups quoted words, and refuses what needs a shell", () => {
  const words = ["C:\\My Tools\\a.exe", "--x=it's", "", "$1 | b"];
  assert.deepEqual(splitCommand(` "C:\\My Tools\\a.exe"  --x="it's" '' '$1 | b'`), words);
  for (const text of ["", "a 'b", "a > b", "a $FILE", "a; b"]) {
    assert.equal(splitCommand(text), undefined, text);
  }
});
