// What a machine can check in the documents without starting a node. tests/e2e/documents_test.ts
// runs their commands.

import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { commonFlags, flagsOf, parseCliArguments } from "../../server/command/cli_arguments.ts";
import { serviceSyntax } from "../../server/apps/cli/base/service_syntax.ts";
import { chooseMode } from "../../server/command/modes.ts";
import { readArguments } from "../../server/platform/program/flags.ts";
import { ownFlagHelp, withoutAliases } from "../../server/apps/cli/base/cli_help.ts";
import { verbs } from "../../server/apps/cli/verb_table.ts";
import { settingFlags } from "../../server/apps/launch/config.ts";
import { isProgramName } from "../../server/platform/program/program.ts";
import { anchorsOf, codeSpansOf, commandsOf, linksOf, readPages, root } from "./pages.ts";
import { helpOf, makeReferencePages, programsWithFlags } from "./reference_pages.ts";
import { flagKinds } from "../../server/command/verb_flags.ts";

const pages = readPages();
const textOf = (path: string) => pages.find((page) => page.path === path)?.text ?? "";

Deno.test("the reference pages are what `deno task docs` makes", async () => {
  for (const { path, text } of await makeReferencePages()) {
    assert.equal(textOf(path), text, `${path} is out of date: run deno task docs`);
  }
});

Deno.test("the reference names every flag, in the section of its command", () => {
  const sections = textOf("docs/commands.md").split(/^#+ /m);
  const sectionOf = (heading: string) =>
    sections.find((section) => section.startsWith(`${heading}\n`)) ?? "";
  const places = [
    ...withoutAliases(verbs).map(([name, verb]) => ({
      name,
      flags: flagKinds(ownFlagHelp(verb)),
      text: sectionOf(name),
    })),
    {
      name: "COMMAND",
      flags: flagsOf({ flags: commonFlags }),
      text: sectionOf("Commands") + sectionOf("Global flags"),
    },
    { name: "node", flags: settingFlags, text: textOf("docs/settings.md") },
  ];
  const missing = places.flatMap(({ name, flags, text }) => {
    const named = flagsIn(text.replace(/(?<![\w-])-r\b/, "--recursive"));
    return Object.keys(flags).filter((flag) => !named.includes(flag))
      .map((flag) => `skyring ${name} --${flag}`);
  });
  assert.deepEqual(missing, []);
});

Deno.test("every link leads to a file, and to a heading in it", () => {
  const links = pages.flatMap(({ path, text }) =>
    linksOf(text).filter((target) => !/^https?:/.test(target)).map((target) => ({ path, target }))
  );
  assert.ok(links.length > 100, `${links.length} links`);
  const broken = links.filter(({ path, target }) => {
    const [file = "", anchor] = target.split("#");
    const place = file === "" ? path : join(dirname(path), file);
    if (anchor === undefined) return !existsSync(join(root, place));
    return !anchorsOf(textOf(place)).includes(anchor);
  });
  assert.deepEqual(broken, []);
});

Deno.test("the README is short, and links to every page of the manual", () => {
  const readme = textOf("README.md");
  assert.ok(readme.split("\n").length <= 130);
  const linked = linksOf(readme);
  const unlinked = pages.map(({ path }) => path)
    .filter((path) => dirname(path) === "docs" && !linked.includes(path));
  assert.deepEqual(unlinked, []);
});

Deno.test("the reading order has every page of the internals", () => {
  const listed = ["README.md", ...linksOf(textOf("docs/internals/README.md"))];
  const unlisted = pages.map(({ path }) => path)
    .filter((path) => dirname(path) === "docs/internals" && !listed.includes(basename(path)));
  assert.deepEqual(unlisted, []);
});

Deno.test("every source file and folder that a document names is there", () => {
  const missing = pages.flatMap(({ path, text }) =>
    codeSpansOf(text).flatMap((code) => code.split(" "))
      .filter((word) => /^(server|shared|web|tests|docs)\/[\w./-]*$/.test(word))
      .filter((word) => !existsSync(join(root, word)))
      .map((word) => `${path}: ${word}`)
  );
  assert.deepEqual(missing, []);
});

Deno.test("commands that no test runs have verbs and flags that exist", async () => {
  const helps = await Promise.all(["node", ...programsWithFlags].map(helpOf));
  const programFlags = [...Object.keys(settingFlags), ...helps.flatMap(flagsIn), "help"];
  const inManual = pages.map(({ path, text }) => (
    { path, lines: [...codeSpansOf(text), ...commandsOf(text, "text")] }
  ));
  const wrong = [...inManual, ...dashboardCommands()].flatMap(({ path, lines }) =>
    lines.flatMap((line) => {
      const [, name, rest = ""] = /^(?:sudo )?skyring ([a-z]+)\b([^|;]*)/.exec(line) ?? [];
      if (name === undefined) return [];
      // `help` is built into the command line, so the table of verbs does not list it.
      if (name === "help" && ["", "all", ...Object.keys(verbs)].includes(rest.trim())) return [];
      const verb = verbs[name];
      if (verb === undefined && !isProgramName(name)) return [`${path}: ${line}`];
      // A service takes the flags of the verb that it runs.
      const served = name === "service"
        ? verbs[/^ install (\w+)/.exec(rest)?.[1] ?? ""]
        : undefined;
      const known = [
        ...Object.keys(flagsOf(served ?? { flags: commonFlags })),
        ...verb === undefined ? [] : Object.keys(flagsOf(verb)),
        ...isProgramName(name) ? programFlags : [],
      ];
      return flagsIn(rest).every((flag) => known.includes(flag)) ? [] : [`${path}: ${line}`];
    })
  );
  assert.deepEqual(wrong, []);
});

Deno.test("every command in a code block or an example fits a mode", () => {
  const lines = pages.flatMap(({ path, text }) =>
    ["sh", "text"].flatMap((language) => commandsOf(text, language)).map((line) => ({ path, line }))
  );
  for (const [name, { examples }] of withoutAliases(verbs)) {
    lines.push(...examples.map((words) => ({ path: `${name} --help`, line: `skyring ${words}` })));
  }
  const commands = lines.filter(({ line }) => !/^Usage:|\[(--|[A-Z])/.test(line)).flatMap((
    { path, line },
  ) =>
    [...line.matchAll(/(?:^|[(|;&] ?|sudo |=\S* )skyring ((?:"[^"]*"|'[^']*'|[^|;&<>)])+)/g)]
      .map(([, text]) => ({ path, line, words: wordsIn(text) }))
  );
  assert.ok(commands.length > 200, `${commands.length} commands`);
  const refused = commands.flatMap(({ path, line, words }) => {
    const refusal = refusalOf(words);
    return refusal === undefined ? [] : `${path}: ${line}: ${refusal}`;
  });
  assert.deepEqual(refused, []);
});

Deno.test("the flags of each command in a sentence belong to one mode", () => {
  const inProse = pages.filter(({ path }) => !/commands|CHANGELOG/.test(path))
    .map(({ path, text }) => ({ path, lines: codeSpansOf(text) }));
  const refused = [...inProse, ...dashboardCommands()].flatMap(({ path, lines }) =>
    lines.filter((line) => /^skyring [a-z][^[|$]*$/.test(line)).flatMap((line) => {
      // A sentence may omit the operands, and the value of the last flag.
      const refusals = ["", " 3", " a/@1h", " a 3"].map((rest) =>
        refusalOf(wordsIn(line + rest).slice(1))
      );
      const isWrong = refusals.every((text) => /^Cannot use --\S+ with /.test(text ?? ""));
      return isWrong ? `${path}: ${line}: ${refusals[0]}` : [];
    })
  );
  assert.deepEqual(refused, []);
});

/** The words of a shell command, without their quotes. */
function wordsIn(text: string): string[] {
  return (text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/["']/g, ""));
}

/** Why `skyring` would refuse these words. The programs that have no modes are not checked. */
function refusalOf(words: readonly string[]): string | undefined {
  const [name, next = "-"] = words;
  if (words.includes("--help") || ["help", "--version"].includes(name)) return undefined;
  try {
    if (name === "service") checkService(words.slice(1));
    else if (!isProgramName(name) || name === "cluster" && !next.startsWith("-")) {
      parseCliArguments(words, verbs);
    }
  } catch (error) {
    return error.message;
  }
}

function checkService(words: readonly string[]): void {
  const own = flagKinds(serviceSyntax.flags);
  const served = words[0] === "install" ? verbs[words[1]] : undefined;
  const { flags, operands } = readArguments(words, {
    ...served ? flagsOf(served) : settingFlags,
    ...own,
  });
  const [texts, others] = [true, false].map((isOwn) =>
    [...flags].filter(([flag]) => flag in own === isOwn)
  );
  chooseMode(serviceSyntax, { operands, texts: new Map(texts) });
  if (served) chooseMode(served, { operands: operands.slice(2), texts: new Map(others) });
}

/** The commands that are written out in the source of the dashboard's pages. */
function dashboardCommands(): { path: string; lines: string[] }[] {
  const folder = join(root, "web/pages");
  const shown = /(?:(?:<code>|["`])(?:sudo )?(?:skyring|deno task cli) |cliCommand\(")([^"`<]+)/g;
  const found = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => /\.tsx?$/.test(path)).map((path) => {
      const matches = Deno.readTextFileSync(join(folder, path)).matchAll(shown);
      return { path, lines: [...matches].map(([, command]) => `skyring ${command}`) };
    });
  assert.ok(found.flatMap(({ lines }) => lines).length > 10);
  return found;
}

function flagsIn(text: string): string[] {
  return [...text.matchAll(/(?<![\w-])--([a-z][a-z0-9-]*)/g)].map(([, flag = ""]) => flag);
}
