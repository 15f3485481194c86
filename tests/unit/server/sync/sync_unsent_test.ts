// Whatever another computer does to the patterns, a file that was ignored here is not sent.

import assert from "node:assert/strict";
import { join } from "node:path";
import { change, failureOf, storedNames, syncBoth, textsOf } from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";

type Bench = VerbBench & { readonly one: string; readonly two: string };

const patterns = ".env\nmodules/\n";
const secrets = { "app/.env": "secret", "app/modules/lib": "secret too" };

/** Two synced folders, of which the second has ignored files. */
function withSecrets(
  begin: (one: string) => void,
  test: (bench: Bench) => Promise<void>,
): Promise<void> {
  return withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    change(one, "app/main", "code");
    change(one, "readme", "text");
    begin(one);
    await syncBoth(bench);
    for (const [name, text] of Object.entries(secrets)) change(two, name, text);
    await syncBoth(bench);
    await test({ ...bench, one, two });
  });
}

function assertKept(bench: Bench): void {
  assert.deepEqual(storedNames(bench).filter((name) => /\.env|lib$/.test(name)), []);
  const kept = Object.values(textsOf(bench.two)).filter((text) => text.startsWith("secret"));
  assert.deepEqual(kept, Object.values(secrets));
}

const inApp = (one: string) => change(one, "app/.skyringignore", patterns);
const atTop = (one: string) => change(one, ".skyringignore", "/app/.env\n/app/modules\n");
const rename = ({ one }: Bench) => Deno.renameSync(join(one, "app"), join(one, "shop"));
const remove = ({ one }: Bench) => Deno.removeSync(join(one, "app"), { recursive: true });
const linked = (one: string) => {
  change(one, "app/.gitignore", patterns);
  Deno.symlinkSync(".gitignore", join(one, "app/.skyringignore"));
};

const changes: Readonly<Record<string, readonly [typeof inApp, (bench: Bench) => void]>> = {
  "renames their folder": [atTop, rename],
  "deletes their folder": [inApp, remove],
  "deletes the ignore file": [inApp, ({ one }) => change(one, "app/.skyringignore", undefined)],
  "empties the ignore file": [inApp, ({ one }) => change(one, "app/.skyringignore", "")],
  "takes them back in a deeper file": [
    atTop,
    ({ one }) => change(one, "app/.skyringignore", "!.env\n!modules\n"),
  ],
  "changes the file that the ignore file links to": [
    linked,
    ({ one }) => change(one, "app/.gitignore", "other\n"),
  ],
  "changes the file at the end of two links": [(one) => {
    change(one, "rules", patterns);
    Deno.symlinkSync("../rules", join(one, "app/.gitignore"));
    Deno.symlinkSync(".gitignore", join(one, "app/.skyringignore"));
  }, ({ one }) => change(one, "rules", "other\n")],
  "wins a conflict about the ignore file": [inApp, ({ one, two }) => {
    change(one, "app/.skyringignore", "other\n");
    change(two, "app/.skyringignore", `${patterns}more\n`);
  }],
  "puts a file in the place of their folder": [atTop, (bench) => {
    remove(bench);
    change(bench.one, "app", "a file");
  }],
};

for (const [what, [begin, act]] of Object.entries(changes)) {
  Deno.test(`sync sends no ignored files when another computer ${what}`, () =>
    withSecrets(begin, async (bench) => {
      act(bench);
      await syncBoth(bench);
      const { complaints } = await bench.run("sync", "--once", "--reset", "two", "shared");
      assert.match(complaints, /not sent: (app[^/]*|shop)\/.env, .*modules: .*\.skyring-unsent/);
      await bench.run("upload", "-r", "two");
      assertKept(bench);
    }));
}

for (const [what, [begin, act]] of Object.entries(changes).slice(2, -1)) {
  Deno.test(`sync sends no new matching file after another computer ${what}`, () =>
    withSecrets(begin, async (bench) => {
      const { two, run } = bench;
      change(two, "app/.env", undefined);
      Deno.removeSync(join(two, "app/modules"), { recursive: true });
      act(bench);
      await syncBoth(bench);
      for (const [name, text] of Object.entries(secrets)) change(two, name, text);
      for (const command of ["sync --once two shared", "upload -r two"]) {
        const { complaints } = await run(...command.split(" "));
        assert.match(complaints, /not sent: app\/.env, app\/modules.*\.skyring-unsent/);
      }
      assertKept(bench);
    }));
}

Deno.test("a removed pattern withholds only what it ignored, until its line is deleted", () =>
  withSecrets((one) => change(one, "app/.skyringignore", `${patterns}*.log\n!a.log\n`), async (
    bench,
  ) => {
    const { one, two } = bench;
    const logs = () => Object.entries(textsOf(one)).filter(([name]) => name.endsWith(".log"));
    change(one, "app/.skyringignore", `${patterns}!unrelated\n`);
    change(one, "app/b.log", "theirs");
    await syncBoth(bench);
    const list = textsOf(two)["app/.skyring-unsent"] ?? "";
    assert.deepEqual(list.match(/^[^#\n].*/gm), [`pattern ["*.log","!a.log"]`]);
    for (const name of ["a.log", "b.log", "c.log"]) change(two, `app/${name}`, "mine");
    await syncBoth(bench);
    assert.deepEqual(logs(), [["app/a.log", "mine"], ["app/b.log", "mine"]]);
    change(two, "app/.skyring-unsent", list.replace(/^pattern.*/m, ""));
    await syncBoth(bench);
    assert.equal(logs().length, 3);
  }));

Deno.test("a deleted folder does not stay for its former patterns", () =>
  withSecrets(inApp, async (bench) => {
    change(bench.one, "lib/.skyringignore", "*.log\n");
    await syncBoth(bench);
    Deno.removeSync(join(bench.one, "lib"), { recursive: true });
    await syncBoth(bench);
    assert.throws(() => Deno.statSync(join(bench.two, "lib")), Deno.errors.NotFound);
  }));

Deno.test("unsent files stay so when their folder moves here, until their line is deleted", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two } = bench;
    remove(bench);
    await syncBoth(bench);
    Deno.renameSync(join(two, "app"), join(two, "old"));
    change(two, "old/modules/new lib", "more");
    await syncBoth(bench);
    assertKept(bench);
    const list = textsOf(two)["old/.skyring-unsent"] ?? "";
    change(two, "old/.skyring-unsent", list.replace(/^.*\.env.*\n/gm, "").replaceAll("\n", "\r\n"));
    await syncBoth(bench);
    assert.deepEqual(Object.keys(textsOf(join(one, "old"))), [".env"]);
  }));

Deno.test("unsent files stay so when they are deleted and written again", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two, run } = bench;
    const clean = async () => {
      change(two, "app/.env", undefined);
      Deno.removeSync(join(two, "app/modules"), { recursive: true });
      await syncBoth(bench);
    };
    change(one, "app/.skyringignore", "");
    await syncBoth(bench);
    await clean();
    assert.doesNotMatch((await run("upload", "-r", "two")).complaints, /not sent/);
    for (const [name, text] of Object.entries(secrets)) change(two, name, text);
    await syncBoth(bench);
    assertKept(bench);

    // The pool's file and a restored pattern each make a line unnecessary.
    await clean();
    change(one, "app/.env", "public");
    await syncBoth(bench);
    change(two, "app/.env", "edited");
    change(two, "app/.skyringignore", "modules/\n");
    await syncBoth(bench);
    assert.equal(textsOf(one)["app/.env"], "edited");
    const list = textsOf(two)["app/.skyring-unsent"] ?? "";
    assert.deepEqual(list.match(/^[^#\n].*/gm), [`pattern [".env"]`]);
  }));

Deno.test("sync keeps no list while patterns match, and sends what this computer takes back", () =>
  withSecrets(inApp, async (bench) => {
    change(bench.one, "app/.skyringignore", `${patterns}*.log\n`);
    await syncBoth(bench);
    assert.equal(textsOf(bench.two)["app/.skyring-unsent"], undefined);
    change(bench.two, "app/.skyringignore", ".env\n");
    await syncBoth(bench);
    assert.equal(textsOf(bench.one)["app/modules/lib"], "secret too");
  }));

Deno.test("sync brings the pool's files beside unsent ones, and replaces none of these", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two, run } = bench;
    change(one, "app/.skyringignore", "");
    change(one, "app/.env", "public");
    change(one, "app/modules/other", "public too");
    await run("sync", "--once", "one", "shared");
    const told = await failureOf(bench, "sync", "--once", "two", "shared");
    assert.match(told, /app\/.env: the pool has different content/);
    await run("sync", "--once", "one", "shared");
    assert.deepEqual(Object.values(textsOf(one)).filter((text) => /secret/.test(text)), []);
    const { "app/.env": own, "app/modules/other": other } = textsOf(two);
    assert.deepEqual([own, other], ["secret", "public too"]);
  }));

Deno.test("no ignore file stops sync, and its correction reaches all computers", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two } = bench;
    const arrives = async (text: string) => {
      change(one, "readme", text);
      await syncBoth(bench);
      assert.equal(textsOf(two)["readme"], text);
    };
    Deno.writeFileSync(join(one, ".skyringignore"), Uint8Array.of(0x4b, 0xfc, 10, 1, 2, 0, 0, 255));
    await arrives("beside bytes that are no text");
    assert.match(bench.warnings.join(), /.skyringignore, line 2 is unusable/);
    for (const target of ["app", ".skyringignore", "x".repeat(300)]) {
      change(one, ".skyringignore", undefined);
      Deno.symlinkSync(target, join(one, ".skyringignore"));
      await arrives(`beside a link to ${target}`);
    }
    await bench.store("shared/.skyringignore", "*\n");
    await syncBoth(bench);
    await bench.store("shared/.skyringignore", "*.log\n");
    await syncBoth(bench);
    assertKept(bench);
    await arrives("after a pattern for everything");
  }));

Deno.test("sync uploads no new file below an unusable pattern, until it is corrected", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two } = bench;
    change(one, "app/.skyringignore", `${patterns}../app/key\n`);
    await syncBoth(bench);
    for (const name of ["app/key", "app/sub/new", "app/main", "other"]) change(two, name, "new");
    const told = await failureOf(bench, "sync", "--once", "two", "shared");
    assert.match(told, /app\/key: not uploaded until app\/.skyringignore, line 3 is corrected/);
    await bench.run("sync", "--once", "one", "shared");
    const arrived = () =>
      Object.entries(textsOf(one)).flatMap(([name, text]) => text === "new" ? name : []);
    assert.deepEqual(arrived(), ["app/main", "other"]);
    change(one, "app/.skyringignore", `${patterns}./key\n`);
    await syncBoth(bench);
    assert.deepEqual(arrived(), ["app/main", "app/sub/new", "other"]);
    change(two, "notes/.skyringignore.txt", "key");
    change(two, "notes/key", "new");
    assert.match(await failureOf(bench, "sync", "--once", "two", "shared"), /notes\/key: not up/);
    Deno.renameSync(join(two, "notes/.skyringignore.txt"), join(two, "notes/.skyringignore"));
    await syncBoth(bench);
    assert.deepEqual(storedNames(bench).filter((name) => name.endsWith("key")), []);
  }));

const arrivals = [
  ["download", "-r", "shared", "two"],
  ["download", "shared/.skyringignore", "two"],
  ["sync", "--once", "--exclude", "app/", "two", "shared"],
];

for (const command of arrivals) {
  Deno.test(`no ignored files are sent after new patterns came with ${command.join(" ")}`, () =>
    withSecrets(atTop, async (bench) => {
      const { one, two, run } = bench;
      change(one, ".skyringignore", "other\n");
      await run("sync", "--once", "one", "shared");
      await run(...command);
      assert.equal(textsOf(two)[".skyringignore"], "other\n");
      if (command.includes("--exclude")) await run("sync", "--once", "--unexclude=app/", "two");
      await syncBoth(bench);
      assertKept(bench);
    }));
}

Deno.test("unsent files stay so in a folder that is moved or uploaded alone, and after an edit", () =>
  withSecrets(atTop, async (bench) => {
    const { one, two, run } = bench;
    change(one, ".skyringignore", "");
    await syncBoth(bench);
    await run("upload", "-r", "two/app");
    Deno.renameSync(join(two, "app"), join(two, "shop"));
    await syncBoth(bench);
    assertKept(bench);
    change(one, "shop/.env", "secret");
    await syncBoth(bench);
    change(two, "shop/.env", "edited");
    assert.match(await failureOf(bench, "sync", "--once", "two", "shared"), /delete its line/);
    await run("sync", "--once", "one", "shared");
    assert.equal(textsOf(one)["shop/.env"], "secret");
  }));

Deno.test("an unusable line in a list stops the uploads from its folder, until it is corrected", () =>
  withSecrets(inApp, async (bench) => {
    const { one, two } = bench;
    Deno.writeFileSync(join(two, "app/.skyring-unsent"), Uint8Array.of(0x2f, 0x4b, 0xfc, 10));
    for (const name of ["app/Kü", "app/main", "other"]) change(two, name, "new");
    const told = await failureOf(bench, "sync", "--once", "two", "shared");
    assert.match(told, /app\/Kü: not uploaded until .*app\/.skyring-unsent, line 1 is corrected/);
    const arrived = () =>
      Object.entries(textsOf(one)).flatMap(([name, text]) => text === "new" ? name : []);
    await bench.run("sync", "--once", "one", "shared");
    assert.deepEqual(arrived(), ["other"]);
    change(two, "app/.skyring-unsent", "  /Kü \n");
    await syncBoth(bench);
    assert.deepEqual(arrived(), ["app/main", "other"]);
  }));

Deno.test("sync obeys the ignore files and lists above its folder, and deletes nothing", () =>
  withVerbs(async (bench) => {
    const work = join(bench.folder, "work");
    const sync = ["sync", "--once", "work/app", "app"];
    for (const name of ["main", "old.log"]) change(work, `app/${name}`, "text");
    await bench.run(...sync);
    change(work, ".skyringignore", "*.log\n/app/key\n/main\n");
    change(work, ".skyring-unsent", 'pattern ["/app/*.pem"]\n/app/draft\n');
    for (const name of ["key", "a.pem", "draft", "sub/key", "new.log"]) {
      change(work, `app/${name}`, "text");
    }
    const { complaints } = await bench.run(...sync);
    assert.match(complaints, /using the patterns of .*work\/.skyringignore/);
    assert.match(
      complaints,
      /no longer synced: old.log: ignored by .*work\/.skyringignore, line 1/,
    );
    assert.match(complaints, /not sent: a.pem, draft: .*work\/.skyring-unsent/);
    change(work, ".skyringignore", "app/\n");
    assert.match(
      await failureOf(bench, ...sync),
      /it is ignored by .*work\/.skyringignore, line 1/,
    );
    assert.deepEqual(storedNames(bench), ["app/main", "app/old.log", "app/sub/key"]);
    assert.equal(textsOf(work)["app/old.log"], "text");
  }));

Deno.test("download -r obeys no ignore file, and keeps an ignored file that differs", () =>
  withSecrets(inApp, async (bench) => {
    await bench.store("shared/app/.env", "public");
    await bench.store("shared/app/modules/photo", "public");
    await failureOf(bench, "download", "-r", "shared", "two");
    const { "app/.env": own, "app/modules/photo": photo } = textsOf(bench.two);
    assert.deepEqual([own, photo], ["secret", "public"]);
  }));
