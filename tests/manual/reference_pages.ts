// Makes the reference pages of docs/ from the tables that the program itself reads, so the
// manual cannot differ from `--help`.

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { commonFlags, type VerbUsage } from "../../server/command/cli_arguments.ts";
import { exitCodes } from "../../server/command/cli_failure.ts";
import { ownFlagHelp, programHelp, withoutAliases } from "../../server/apps/cli/base/cli_help.ts";
import { verbGroups } from "../../server/command/verb.ts";
import { usageOf } from "../../server/command/modes.ts";
import { verbs } from "../../server/apps/cli/verb_table.ts";
import { type Setting, settingTable } from "../../server/apps/launch/setting_table.ts";
import { capital } from "../../shared/base/words.ts";
import { type Page, root } from "./pages.ts";
import { problemRows, workerRows } from "./problem_tables.ts";
import { conditionRows } from "./worker_tables.ts";

const exitMeanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  done: "success",
  failed: "failure",
  usage: "invalid command line",
  notFound: "not found",
  notEnough: "not enough nodes, copies or space, or a risk that needs `--force`",
  notAllowed: "access denied: missing or invalid token",
  interrupted: "interrupted by Ctrl-C",
};

/** The programs whose flags are not settings of a node. */
export const programsWithFlags: readonly string[] = Object.keys(programHelp)
  .filter((name) => name !== "node");

/** All generated pages, as `deno fmt` writes them. */
export function makeReferencePages(): Promise<Page[]> {
  return Promise.all([
    commandsPage().then((text) => finished("docs/commands.md", text)),
    finished("docs/settings.md", settingsPage()),
    finished("docs/problems.md", problemsPage()),
    finished("docs/internals/workers.md", workersPage()),
  ]);
}

async function commandsPage(): Promise<string> {
  const groups = verbGroups.map((heading) => ({
    heading,
    members: withoutAliases(verbs).filter(([, { group }]) => group === heading),
  }));
  const index = groups.map(({ heading, members }) =>
    `- **${heading}:** ${members.map(([name]) => `[${name}](#${name})`).join(", ")}`
  );
  const sections = groups.flatMap(({ heading, members }) => [
    `## Commands: ${heading.toLowerCase()}`,
    ...members.map(([name, verb]) => verbSection(name, verb)),
  ]);
  const programs = await Promise.all(programsWithFlags.map(programSection));
  return `# Commands

This page lists every command with its flags. \`skyring COMMAND --help\` adds examples.
Each usage line is one mode of the command, which refuses the flags and operands of the others.

${index.join("\n")}
- **[Programs](#programs):** ${Object.keys(programHelp).join(", ")}

## Global flags

${helpList(commonFlags)}

A mode that contacts no pool, such as \`rescue\`, refuses \`--node\` and \`--token\`.

## In scripts

- A command that asks at a terminal needs \`--force\` or \`--yes\` in a script.
  \`upload\` overwrites and \`rm\` deletes without them, because the old files are kept.
- A pipe gets the same words as a terminal, except that \`nodes\` prints \`alive\` for \`online\`,
  and a link has the node's address instead of the pool's \`.local\` name.
- A size below 100,000 bytes needs a unit, such as \`50B\`.
- A duration, such as \`--for 1h\` or \`@10min\`, counts from the pool's clock.

## Exit codes

${
  table(
    ["code", "meaning"],
    Object.entries(exitMeanings).map(([key, meaning]) => [
      String(exitCodes[key as keyof typeof exitCodes]),
      meaning,
    ]),
  )
}

${sections.join("\n\n")}

## Programs

${helpList(programHelp)}

[Settings](settings.md) lists the flags of \`skyring node\`.

${programs.join("\n\n")}
`;
}

function verbSection(name: string, verb: VerbUsage): string {
  const { help, details = "", aliases = [], modes } = verb;
  const forms = modes.map((mode, index) => {
    const { flags = [] } = mode;
    const isRepeated = flags.length > 2 && flags.join() === modes[index - 1]?.flags?.join();
    const shown = isRepeated ? { ...mode, flags: ["SAME FLAGS"] } : mode;
    return `${name} ${usageOf(verb, shown)}`.trim();
  });

  const aliasNotes = aliases.map((alias) => `Alias: \`${alias}\`.`);
  return [
    `### ${name}`,
    forms.map((form) => `\`skyring ${form}\``).join("\\\n"),
    [marked(`${capital(help)}. ${details}`), ...aliasNotes].join(" "),
    helpList(ownFlagHelp(verb)),
  ].join("\n\n");
}

async function programSection(name: string): Promise<string> {
  const help = await helpOf(name);
  // After its usage, the help of `cluster` repeats every setting of a node.
  const ownHelp = name === "cluster" ? help.slice(0, help.indexOf("\n\n")) : help;
  return `### skyring ${name}\n\n${textBlock(ownHelp)}`;
}

function textBlock(text: string): string {
  return ["```text", text, "```"].join("\n");
}

function helpList(help: Readonly<Record<string, string>>): string {
  return Object.entries(help).map(([name, meaning]) => `- \`${name}\`: ${marked(meaning)}`)
    .join("\n");
}

function settingsPage(): string {
  const settings: readonly Setting<unknown>[] = Object.values(settingTable);
  const entries = settings.map(({ flag, takes, help, allowed }) => {
    const usage = takes === "switch" ? `--${flag}` : `--${flag} ${takes}`;
    return `- **\`${usage}\`**: ${marked(help)}.${limitOf(takes, marked(allowed))}`;
  });
  return `# Settings

All settings are optional. \`skyring node --help\` lists them. A node reads them from four sources,
in this order of precedence:

| source | example |
| --- | --- |
| a flag | \`skyring node --keep-versions 90d\` |
| an environment variable | \`SKYRING_KEEP_VERSIONS=90d\` |
| the dashboard, for retention, copies, timeouts, repair rate and log level | \
"Edit settings" on the node's page |
| a key in \`skyring.json\` in [Skyring's home](install.md#file-locations), or in the file \
given with \`--config\` | \`{ "keep-versions": "90d" }\` |

A flag without a value, such as \`--public\`, is a switch. A node reads its settings when it starts.
[Pool settings](operating.md#pool-settings) can override them.

| type | format |
| --- | --- |
| a size | \`512MiB\`, \`2GB\`, \`1.5 TB\`, \`10g\`. GB is 10^9 bytes; GiB and a lone G are 2^30 |
| a rate | \`10MB/s\`, \`100Mbit/s\`. \`10Mb/s\` is rejected: it could mean bits or bytes |
| a duration | \`30s\`, \`30 min\`, \`1h30m\`, \`7d\`, \`2w\`, \`6mo\`, \`1y\`. \`6M\` is rejected |
| a switch | \`true\`, \`yes\`, \`on\`, \`1\`, or \`false\`, \`no\`, \`off\`, \`0\`, in any case |
| a list | items separated by commas or spaces; the file also accepts \`["a", "b"]\` |
| an address | an IP address or a host name |
| a port | 1 to 65535, or 0 for any free port |
| a path | relative to the current folder; \`~/\` is your home folder. Variables are not expanded |

A month is 30 days and a year is 365. An empty variable counts as unset.

\`skyring.json\` may contain \`//\` comments and trailing commas. It and the files that contain
secrets must be UTF-8, or UTF-16 with a byte order mark. Blank lines around a secret,
and trailing spaces, are ignored.

## All settings

${entries.join("\n")}
`;
}

function problemsPage(): string {
  return `# Problems and workers

## Problems

The [health report](monitoring.md) uses these codes, and suggests a fix with each problem.

${table(["code", "severity", "meaning"], problemRows())}

## Workers

\`skyring workers\` shows the state of a node's
[background tasks](internals/workers.md#the-workers).
 Each shows the result of its last step, or what it is waiting for, such as
\`waiting: the node cannot reach a quorum\`. It then continues by itself.
`;
}

function workersPage(): string {
  return `# Workers and their conditions

A [worker](../../ARCHITECTURE.md#workers) runs only while all conditions that it needs hold.
Otherwise \`skyring workers\` shows the reason for the first missing one, and \`/api/workers\` has
its name in \`waitsFor\`. Health gives the same reason once a
[periodic task](upkeep.md#periodic-tasks) is overdue.

## Conditions

They are defined in \`shared/upkeep/worker_conditions.ts\`.

${table(["condition", "requires first", "reason while it is missing"], conditionRows())}

## The workers

Paths are relative to \`server/engine/\`.

${table(["worker", "task", "needs", "defined in"], workerRows())}

Some steps check conditions themselves as well:

- \`collector\` checks its conditions again before each page of blocks that it deletes, \`trim\` before
  each block, and \`repair\` before each fetch.
- \`accounts\` deletes expired tickets only with \`isOnDuty\` and \`mayDelete\`.
- \`jobs\` and \`access keys\` run on every member, and leave part of their work to the one on duty.
- An owner vouches for a block under the conditions of \`repair\`. Its wall clock may be wrong,
  because the monotonic clock times that promise.

A condition is never enough to delete something. [Irreversible steps](irreversible.md) lists the
evidence that each deletion also requires.
`;
}

/** A setting's numeric limits. The error for an invalid value gives the full rule. */
function limitOf(takes: string, allowed: string): string {
  const least = /, at least (.*)$/.exec(allowed)?.[1];
  const unit = /^\d+$/.test(least ?? "") ? " bytes" : "";
  if (least !== undefined) return least === "0s" ? "" : ` At least ${least}${unit}.`;
  const range = /^\d+ to \d+( characters)?/.exec(allowed)?.[0];
  return range === undefined || takes === "PORT" ? "" : ` Allowed: ${range}.`;
}

/** Help text as Markdown: flags become code, and nothing becomes HTML or emphasis. */
function marked(text: string): string {
  return text.split(/(`[^`]*`)/).map((part, index) =>
    index % 2 === 1
      ? part
      : part.replace(/[<*]/g, "\\$&").replace(/(?<![\w-])(--[a-z][\w-]*|-[a-z]\b)/g, "`$1`")
  ).join("");
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** The output of `skyring PROGRAM --help`. */
export function helpOf(program: string): Promise<string> {
  const command = join(root, "server/skyring_main.ts");
  return deno(["run", "--quiet", "-A", "--no-check", command, program, "--help"]);
}

/**
 * The manual names the installed command, as the package does
 * (server/apps/package/package_main.ts).
 */
async function finished(path: string, text: string): Promise<Page> {
  const note = "<!-- Made by `deno task docs` from the program's tables. Do not edit. -->";
  const named = text.replace(/deno task (cli )?/g, "skyring ");
  return { path, text: `${await deno(["fmt", "--ext=md", "-"], `${note}\n\n${named}`)}\n` };
}

async function deno(args: readonly string[], input = ""): Promise<string> {
  const running = promisify(execFile)(Deno.execPath(), args, { cwd: root, timeout: 120_000 });
  running.child.stdin?.end(input);
  return (await running).stdout.trimEnd();
}
