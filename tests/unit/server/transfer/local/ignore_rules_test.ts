// Patterns for `push -r` and `pull -r`. Each expected value is what `git check-ignore` says.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import {
  type IgnoreRules,
  ignoreRulesOf,
} from "../../../../../server/transfer/local/ignore_rules.ts";
import { change, storedNames, textsOf } from "../../sync/synced_folders.ts";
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

Deno.test("a pattern that will match nothing gets a warning with its line, and no other does", () => {
  const wrong = [
    ...["./build", "!./keep", "../up", "x//y", "src\\gen", "build\\", "out\\*", "C:\\x", "~/x"],
    ...["[abc", "  build", "build\t", '"build"', "build # output", "*.{o,a}", "!top/keep"],
  ];
  for (const line of wrong) {
    const { warnings } = rulesOf(`top/\n\n${line}\n`);
    assert.match(
      warnings.join("|"),
      /^a\/.skyringignore, line 3: [^|]* will not match: [^|]*$/,
      line,
    );
  }
  const right = [
    ...["\\#x", "\\!x", "x\\ ", "\\[x", "x\\\\y", "*.[oa]", "**/x/**", ".*", "..x", "~*", "C# x"],
    ...["# ./x", " ", "Icon[\r]", "top/*", "!top/keep", "!/other/keep/", "x "],
  ];
  assert.deepEqual(rulesOf(right.join("\n")).warnings, []);
});

Deno.test("patterns count in old encodings, and beside lines that cannot be used", () => {
  const legacy = { "Küche": "4bfc636865", "Ключи": "caebfef7e8", "秘密": "94e996a7" };
  for (const [name, hex] of Object.entries(legacy)) {
    const rules = rulesOf(Buffer.from(`${hex}2f0d0a`, "hex"));
    assert.deepEqual([`a/${name}/x`, "a/Köche/x"].map(rules.ignores), [true, false]);
    assert.match(rules.warnings.join(), /line 1: it is not UTF-8/);
  }
  const deep = `a/${"x/".repeat(40)}z`;
  for (const line of ["x".repeat(5 * 2 ** 20), "ab\0\0c", `${"**/x/".repeat(14)}y`]) {
    const rules = rulesOf(`${line}\n.env\n`);
    assert.deepEqual(["a/.env", deep].map(rules.ignores), [true, false]);
    assert.match(rules.warnings.join(), /line 1: it is not used/);
  }
  assert.equal(rulesOf(`${"?*".repeat(511)}y`).ignores(`a/${"x".repeat(255)}`), false);
  const { warnings } = rulesOf("./x\n".repeat(30_000));
  assert.match(warnings[0] ?? "", /line 20001: the file is too long/);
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

Deno.test("push -r and pull -r leave out what patterns match, and no litter", async () => {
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
    assert.deepEqual(Object.keys(textsOf(join(folder, "back"))), [".skyringignore", "a.txt"]);
    assert.equal(complaints, "skipped by ignore patterns: 2 files");
    change(folder, "back/.skyringignore", "");
    await run("pull", "-r", "--skip-existing", "dir", "back");
    assert.equal(textsOf(join(folder, "back"))["sub/e.log"], "text");
  });
});
