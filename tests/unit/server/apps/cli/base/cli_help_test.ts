import assert from "node:assert/strict";
import {
  commonHelpText,
  helpOn,
  helpText,
  verbHelp,
  withoutAliases,
} from "../../../../../../server/apps/cli/base/cli_help.ts";
import { verbs } from "../../../../../../server/apps/cli/verb_table.ts";
import { settingsHelp } from "../../../../../../server/apps/launch/settings_help.ts";
import { settingTable } from "../../../../../../server/apps/launch/setting_table.ts";
import { helpRows, wrapped } from "../../../../../../server/apps/launch/help_layout.ts";

Deno.test("verbHelp() shows an example for every verb", () => {
  for (const [name, verb] of withoutAliases(verbs)) {
    assert.ok(verbHelp(verb).includes(`Examples:\n  deno task cli ${name}`), name);
  }
});

Deno.test("helpText() begins with node, and lists every verb once, without aliases", () => {
  const text = helpText(verbs);
  const names = [...text.matchAll(/^ {2}([a-z]+) {2}/gm)].map(([, name]) => name);
  assert.equal(names[0], "node");
  assert.deepEqual(names.slice(5).sort(), withoutAliases(verbs).map(([name]) => name).sort());
  assert.ok(names.includes("upload") && !names.includes("push"));
  assert.equal(verbs["push"], verbs["upload"]);
  assert.equal(verbs["pull"], verbs["download"]);
});

Deno.test("commonHelpText() lists a few existing commands, and points to the others", () => {
  const text = commonHelpText(verbs);
  const names = [...text.matchAll(/^ {2}([a-z]+) {2}/gm)].map(([, name = ""]) => name);
  assert.equal(names.length, 14);
  assert.ok(names.includes("connect") && names.includes("health"));
  assert.deepEqual(names.filter((name) => !Object.hasOwn(verbs, name)), ["node"]);
  assert.match(text, /^For all \d+ commands: deno task cli help all$/m);
});

Deno.test("helpOn() refuses a topic that it cannot show", () => {
  assert.equal(helpOn(["push"], verbs), verbHelp(verbs["upload"]));
  assert.throws(() => helpOn(["uplod"], verbs), /did you mean upload\?/);
  assert.throws(() => helpOn(["node"], verbs), /skyring node --help/);
});

Deno.test("settingsHelp() begins with six flags, and lists each flag once", () => {
  const groups = settingsHelp().split("\n\n").map((group) => group.match(/^ {2}--[\w-]+/gm) ?? []);
  assert.equal(groups[0]?.length, 6);
  const flags = Object.values(settingTable).map(({ flag }) => `  --${flag}`);
  assert.deepEqual(groups.flat().sort(), flags.sort());
});

Deno.test("help fits 80 columns, but for examples, which are pasted whole", () => {
  const texts = [
    commonHelpText(verbs),
    helpText(verbs),
    settingsHelp(),
    ...Object.values(verbs).map(verbHelp),
  ];
  const lines = texts.flatMap((text) => text.replace(/^Examples:[^]*/m, "").split("\n"));
  assert.deepEqual(lines.filter(({ length }) => length > 80), []);
});

Deno.test("wrapped() keeps every word, and an optional part on one line", () => {
  const text = `${"word ".repeat(13)}[--to KEYS] end`;
  assert.equal(
    wrapped("Usage: ", text),
    `Usage: ${"word ".repeat(12)}word\n       [--to KEYS] end`,
  );
});

Deno.test("helpRows() gives a long term a line of its own", () => {
  const long = `--${"x".repeat(30)}`;
  assert.equal(helpRows({ "-a": "one", [long]: "two" }), `  -a  one\n  ${long}\n      two`);
});
