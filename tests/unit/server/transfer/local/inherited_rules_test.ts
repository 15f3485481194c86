import assert from "node:assert/strict";
import { join } from "node:path";
import { ignoreRulesOf } from "../../../../../server/transfer/local/ignore_rules.ts";
import { inheritedBy } from "../../../../../server/transfer/local/inherited_rules.ts";
import { inFolder } from "../../../../temp_folder.ts";
import { change } from "../../sync/synced_folders.ts";

const patterns = [
  ...["x", "x/", "/x", "b", "a/x", "/a/b/x", "a/b/x/", "*/b/x", "a/*/x", "a/**/x", "**/x"],
  ...["**/b/x", "**/a/**/c/x", "a/**", "a/b/**", "/**/", "a/b/*", "[ab]/?/c", "other/b/x", "*"],
  ...["a/b/x  ", "./a/b/x", "a\\b\\x"],
];
const exceptions = ["", "!x", "!/a/b/x", "!*/", "!**/c/*"];
const names = ["x", "x/", "y", "c/", "c/x", "b/x", "a/b/x", "c/c/x"];

Deno.test("inheritedBy() ignores what a command that starts at the ignore file would", () =>
  inFolder((top) => {
    for (const text of patterns.flatMap((one) => exceptions.map((other) => `${one}\n${other}`))) {
      change(top, ".skyringignore", text);
      const whole = ignoreRulesOf([], { hasLitter: false });
      whole.add("", new TextEncoder().encode(text));
      const { lines, refusal } = inheritedBy(join(top, "a/b"));
      assert.equal(refusal !== undefined, whole.ignores("a/b/"), text);
      if (refusal !== undefined) continue;
      const inner = ignoreRulesOf([], { hasLitter: false, inherited: lines });
      const expected = names.filter((name) => whole.ignores(`a/b/${name}`));
      assert.deepEqual(names.filter(inner.ignores), expected, text);
    }
  }));

Deno.test("inheritedBy() reads the folders above a link and above its target", () =>
  inFolder((top) => {
    change(top, "here/.skyringignore", "/link/one\n../key");
    change(top, "there/.skyringignore", "/real/two");
    change(top, "there/real/file", "");
    Deno.symlinkSync("../there/real", join(top, "here/link"));
    const { lines, notes } = inheritedBy(join(top, "here/link"));
    const rules = ignoreRulesOf([], { hasLitter: false, inherited: lines });
    assert.deepEqual(["one", "two", "three"].filter(rules.ignores), ["one", "two"]);
    assert.match(rules.faultAbove("three") ?? "", /here\/.skyringignore, line 2 is corrected/);
    assert.match(notes.join("\n"), /patterns of .*here\/.*\n.*unusable.*\n.*patterns of .*there\//);
  }));
