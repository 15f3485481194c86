// Patterns for `push -r` and `pull -r`. A correct pattern means what `git check-ignore` says.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import {
  type IgnoreRules,
  ignoreRulesOf,
} from "../../../../../server/transfer/local/ignore_rules.ts";
import { change, failureOf, storedNames, textsOf } from "../../sync/synced_folders.ts";
import { withVerbs } from "../../apps/cli/verb_bench.ts";

Deno.test("the file of a deeper folder counts for that folder, and overrides those above", () => {
  const rules = ignoreRulesOf([], { hasLitter: false });
  rules.add("", Buffer.from("*.log\nbuild/\n/top\n"));
  rules.add("a [1]*/", Buffer.from("# note\n\n!keep.log\n!build/\n/only\nx/y\ncache/\n\\#hash\n"));
  const inner = (name: string) => `a [1]*/${name}`;
  const ignored = [
    ...["b.log", "keep.log", "build/f", "top"],
    ...["b.log", "only", "x/y", "z/cache/f", "z/#hash"].map(inner),
  ];
  const kept = [
    ...["B.LOG", "build", "only", "a 1/only", "...", "cache/f"],
    ...["keep.log", "z/keep.log", "build/f", "top", "z/only", "z/x/y", "cache"].map(inner),
  ];
  assert.deepEqual([...ignored, ...kept].filter(rules.ignores), ignored);
});

function rulesOf(content: string | Uint8Array): IgnoreRules {
  const rules = ignoreRulesOf([], { hasLitter: false });
  rules.add("a/", typeof content === "string" ? Buffer.from(content) : content);
  return rules;
}

/** Lines as people type them, and the names that they mean. */
const slips: Readonly<Record<string, readonly string[]>> = {
  "./key": ["key"],
  ".\\key": ["key"],
  "x//y/./z": ["x/y/z"],
  "src\\gen\\my key": ["src/gen/my key"],
  "build\\": ["build/x"],
  "out\\*": ["out/x"],
  "C:\\Users\\anna\\a\\tax\\2026": ["tax/2026"],
  "~/a/key": ["key"],
  "/home/anna/a/tax/": ["tax/x"],
  "[abc": ["[abc"],
  "  key": ["key", "  key"],
  "key\t": ["key"],
  "key\u00a0": ["key"],
  "\u202akey": ["key"],
  "one\rtwo": ["one", "two"],
  '"my key"': ["my key", '"my key"'],
  "“my key”": ["my key"],
  "'#key'": ["#key"],
  "key # never upload": ["key", "key # never upload"],
  "key\t#private": ["key"],
  "key // private": ["key"],
  "- key": ["key"],
  "*.pem, *.key": ["x.pem", "x.key"],
  "*.pem *.key": ["x.pem", "x.key"],
  '"one", "two",': ["one", "two"],
  "key;": ["key"],
  "*.{o,a}": ["x.o", "x.a"],
  '  ".\\tax\\*.{pdf,ods}"  # mine': ["tax/x.pdf", "tax/x.ods"],
};

Deno.test("a pattern with a slip excludes what was meant and nothing else, with a warning", () => {
  for (const [line, names] of Object.entries(slips)) {
    const rules = rulesOf(`top/\n\n${line}\n`);
    const meant = names.map((name) => `a/${name}`);
    assert.deepEqual([...meant, "a/other", "a/sub/x", "key"].filter(rules.ignores), meant, line);
    assert.match(rules.warnings.join("\n"), /^a\/.skyringignore, line 3: .* is read as .*$/, line);
    assert.equal(rules.faultAbove("a/other"), undefined, line);
  }
  const names = ["a/Report [final].pdf", "a/Report f.pdf", "a/Report.pdf"];
  assert.deepEqual(names.map(rulesOf("Report [final].pdf").ignores), [true, true, false]);
});

Deno.test("a slip never includes a file again", () => {
  for (
    const line of ["!./key", '!"key"', "!key # public", "  !key", '"!key"', "!{key,x}", "!../key"]
  ) {
    const rules = rulesOf(`key\n${line}\n`);
    assert.deepEqual([rules.ignores("a/key"), rules.faultAbove("a/x")], [true, undefined], line);
    assert.match(rules.warnings.join(), /line 2: .* will not match/, line);
  }
  assert.match(rulesOf("top/\n!top/keep").warnings.join(), /all of top\/ is ignored/);
});

Deno.test("a correct pattern gets no warning", () => {
  const right = [
    ...["\\#x", "\\!x", "x\\ ", "\\[x", "x\\\\y", "*.[oa]", "**/x/**", ".*", "..x", "~*", "C# x"],
    ...["# ./x", " ", "Icon[\r]", "top/*", "!top/keep", "!/other/keep/", "x "],
    ...["  # note", "Track #1.mp3", "Smith, John.pdf", "/home/", "/media/raw/", "-x", "a - b"],
  ];
  assert.deepEqual(rulesOf(right.join("\n")).warnings, []);
});

Deno.test("a line that cannot be used stops uploads, and the other patterns still count", () => {
  const legacy = { "Küche": "4bfc636865", "Ключи": "caebfef7e8", "秘密": "94e996a7" };
  for (const [name, hex] of Object.entries(legacy)) {
    const rules = rulesOf(Buffer.from(`${hex}2f0d0a`, "hex"));
    assert.match(rules.faultAbove(`a/${name}/x`) ?? "", /until a\/.skyringignore, line 1 is/);
    assert.match(rules.warnings.join(), /line 1 is unusable: it is not UTF-8/);
  }
  const deep = `a/${"x/".repeat(40)}z`;
  for (
    const line of [
      "x".repeat(5 * 2 ** 20),
      "ab\0\0c",
      `${"**/x/".repeat(14)}y`,
      "../up",
      "K\ufffdche",
      "{a,b}".repeat(20),
      "{\\rtf1\\ansi",
    ]
  ) {
    const rules = rulesOf(`${line}\n.env\n`);
    assert.deepEqual(["a/.env", deep].map(rules.ignores), [true, false]);
    assert.match(rules.warnings.join(), /line 1 is unusable/);
    assert.match(rules.faultAbove(deep) ?? "", /until a\/.skyringignore, line 1 is corrected/);
    assert.deepEqual(["b/x", "a/.skyringignore"].map(rules.faultAbove), [undefined, undefined]);
  }
  assert.equal(rulesOf(`${"?*".repeat(511)}y`).ignores(`a/${"x".repeat(255)}`), false);
  const { warnings } = rulesOf("./x\n".repeat(30_000));
  assert.match(warnings[0] ?? "", /line 20001 is unusable: the file is too long/);
  assert.equal(warnings.length, 11);
});

Deno.test("push -r skips a folder's icon, whose name the pool cannot have", async () => {
  await withVerbs(async (bench) => {
    for (const name of ["a", "Icon\r", "sub/._Icon\r", "sub/b"]) {
      change(bench.folder, `dir/${name}`, "");
    }
    const { complaints } = await bench.run("push", "-r", "dir");
    assert.deepEqual(storedNames(bench), ["dir/a", "dir/sub/b"]);
    assert.match(complaints, /skipped .*dir\/Icon/);
    change(bench.folder, "dir/letter\r", "text");
    await assert.rejects(bench.run("push", "-r", "dir"));
  });
});

Deno.test("upload -r skips what patterns match, download -r only what --exclude does", async () => {
  await withVerbs(async (bench) => {
    const { folder, run, store } = bench;
    for (const name of ["a.txt", "b.log", "c.tmp", "cache/d", ".DS_Store"]) {
      change(folder, `dir/${name}`, "text");
    }
    const utf16 = [..."\ufeff*.log\r\n"].map((character) => character.charCodeAt(0));
    const bytes = new Uint8Array(Uint16Array.from(utf16).buffer);
    Deno.writeFileSync(join(folder, "dir/.skyringignore"), bytes);
    await run("push", "-r", "--exclude", "*.tmp", "--exclude", "./cache/", "dir");
    assert.deepEqual(storedNames(bench), ["dir/.DS_Store", "dir/.skyringignore", "dir/a.txt"]);
    await store("dir/sub/e.log", "text");
    const { complaints } = await run("pull", "-r", "--exclude", ".DS_Store", "dir", "back");
    const downloaded = Object.keys(textsOf(join(folder, "back")));
    assert.deepEqual(downloaded, [".skyringignore", "a.txt", "sub/e.log"]);
    assert.equal(complaints, "skipped by --exclude: 1 file");
  });
});

Deno.test("upload -r sends nothing from a folder whose patterns are unusable", async () => {
  await withVerbs(async (bench) => {
    const files = {
      "a": "",
      "slip/.skyringignore": "./key",
      "slip/key": "",
      "broken/.skyringignore": "../key",
      "broken/sub/key": "",
      "notepad/.skyringignore.txt": "key",
      "notepad/key": "",
    };
    for (const [name, text] of Object.entries(files)) change(bench.folder, `dir/${name}`, text);
    const told = await failureOf(bench, "upload", "-r", "dir");
    assert.match(told, /sub\/key: not uploaded until broken\/.skyringignore, line 1 is corrected/);
    assert.match(told, /notepad\/key: .* with the name .skyringignore/);
    const stored = ["dir/a", "dir/broken/.skyringignore", "dir/slip/.skyringignore"];
    assert.deepEqual(storedNames(bench), stored);
    await assert.rejects(
      bench.run("upload", "-r", "--exclude=../x", "dir"),
      /Cannot use --exclude/,
    );
  });
});

Deno.test("an ignore file takes an absolute path, wherever its folder is", async () => {
  await withVerbs(async (bench) => {
    const [dir, alias] = [join(bench.folder, "my dir"), join(bench.folder, "alias")];
    const lines = [`${dir}/a`, `"${dir}/b/"`, `${alias}/*.pem`, `${dir.replace(" ", "\\ ")}/c`];
    change(dir, ".skyringignore", [...lines, `${dir}2/kept`, `!${dir}/a`].join("\n"));
    change(dir, "sub/.skyringignore", `${dir}/sub/d`);
    for (const name of ["a", "b/x", "c", "d", "x.pem", "kept", "sub/a", "sub/d"]) {
      change(dir, name, "");
    }
    Deno.symlinkSync(dir, alias);
    const { complaints } = await bench.run("upload", "-r", "my dir");
    const stored = [".skyringignore", "d", "kept", "sub/.skyringignore", "sub/a"];
    assert.deepEqual(storedNames(bench), stored.map((name) => `my dir/${name}`));
    assert.match(complaints, /line 1: .* is read as \/a: use a path relative to this folder/);
    assert.match(complaints, /line 6: .* will not match/);
  });
});

Deno.test("--exclude takes a path as the shell completes it, and a name with #", async () => {
  await withVerbs(async (bench) => {
    for (const name of ["a", "b", "c", "#d", "e/f.log", "sub/b"]) {
      change(bench.folder, `dir/${name}`, "");
    }
    const typed = ["dir/b", join(bench.folder, "dir/c"), "#d", "./dir/e/*.log"];
    await bench.run("upload", "-r", "dir", ...typed.map((one) => `--exclude=${one}`));
    assert.deepEqual(storedNames(bench), ["dir/a", "dir/sub/b"]);
  });
});

Deno.test("upload -r skips recycle bins and snapshots, unless they are asked for", async () => {
  await withVerbs(async (bench) => {
    const { folder, run } = bench;
    const names = ["#recycle/a", "@eaDir/b", "sub/#snapshot/c", "sub/$RECYCLE.BIN/d", "sub/e"];
    for (const name of names) change(folder, `nas/${name}`, "text");
    const { complaints } = await run("upload", "-r", "nas");
    assert.match(
      complaints,
      /deleted files: nas\/#recycle\/, nas\/sub\/#snapshot\/.*--include-trash/,
    );
    assert.deepEqual(storedNames(bench), ["nas/@eaDir/b", "nas/sub/e"]);
    await run("upload", "-r", "nas/#recycle", "nas/sub");
    assert.deepEqual(storedNames(bench), ["nas/@eaDir/b", "nas/sub/e", "sub/e"]);
    await run("upload", "-r", "--include-trash", "nas");
    assert.deepEqual(storedNames(bench), [...names.map((name) => `nas/${name}`), "sub/e"]);
  });
});

Deno.test("upload -r dir/* obeys --exclude and the ignore file of dir", async () => {
  await withVerbs(async (bench) => {
    const { folder, run } = bench;
    const names = ["a", "b.pem", "c", "d/e", "sub/f", "sub/g.pem", "sub/h.pem", "sub/i", "sub/j"];
    for (const name of names) change(folder, `dir/${name}`, "text");
    change(folder, "dir/.skyringignore", "*.pem\n/sub/i\n");
    change(folder, "dir/sub/.skyringignore", "!h.pem\n");
    const upload = ["upload", "-r", ...["a", "b.pem", "c", "d", "sub"].map((one) => `dir/${one}`)];
    const told = await failureOf(bench, ...upload, "--exclude=c", "--exclude=d/", "--exclude=/j");
    assert.match(told, /by --exclude: c, d\/.*b\.pem: it is ignored by .*, line 1/s);
    const stored = ["a", "sub/.skyringignore", "sub/f", "sub/h.pem"];
    assert.deepEqual(storedNames(bench), stored);
    change(folder, "dir/.skyringignore", "../key\n");
    await assert.rejects(run(...upload));
    assert.deepEqual(storedNames(bench), stored);
  });
});

Deno.test("upload obeys the ignore files and lists above its operands", async () => {
  await withVerbs(async (bench) => {
    const work = join(bench.folder, "work");
    change(work, ".skyringignore", ".env\n/one/key\n/build\n");
    change(work, ".skyring-unsent", 'pattern ["*.pem"]\n/one/draft\n');
    for (const name of ["main", ".env", "key", "a.pem", "draft"]) change(work, `one/${name}`, "");
    for (const name of ["build/out", "two/key", "two/log"]) change(work, name, "");
    const { complaints } = await bench.run("upload", "-r", "--as", "office", "work/one");
    assert.match(complaints, /not sent: draft, a.pem: .*patterns of .*work\/.skyringignore/);
    for (const name of ["one/.env", "one/a.pem", "one/draft", "build", "build/out"]) {
      const told = await failureOf(bench, "upload", "-r", `work/${name}`);
      assert.match(told, /^Cannot upload .*: it (is|was) ignored .*work\/.skyring/, name);
    }
    const several = ["upload", "-r", "work/build", "work/two", "--exclude=/two/log"];
    assert.match(await failureOf(bench, ...several), /work\/build: it is ignored by .*line 3/);
    await bench.run(...several, "--exclude=build");
    change(work, ".skyring-unsent", "pattern [“*.pem”]\n");
    for (const name of ["one", "one/a.pem"]) {
      assert.match(await failureOf(bench, "upload", "-r", `work/${name}`), /line 1 is corrected/);
    }
    assert.deepEqual(storedNames(bench), ["office/main", "two/key"]);
  });
});
