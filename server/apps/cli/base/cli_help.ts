// What `--help` prints: the common commands, all commands in groups, or one command with its flags
// and examples.

import { capital } from "../../../../shared/base/words.ts";
import { helpRows, wrapped } from "../../launch/help_layout.ts";
import { commonFlags, type VerbUsage } from "../../../command/cli_arguments.ts";
import { type Verb, verbGroups } from "../../../command/verb.ts";
import { misuse } from "../../../command/cli_failure.ts";
import { usageOf } from "../../../command/modes.ts";
import { hint } from "../../../platform/program/flags.ts";
import { withoutSecrets } from "../../../../shared/base/visible.ts";
import { flagHelp } from "../../../command/verb_flags.ts";

/** The programs that run until they are stopped. Each has a `--help` of its own. */
export const programHelp = {
  node: "runs a node, which stores files and serves the dashboard",
  cluster: "runs a test pool of several nodes on this machine",
  service: "runs a node, sync, backup or watch as a service",
  gateway: "serves the pool at a single address",
  edge: "runs an in-memory cache of the pool",
} as const;

/** The commands that `--help` lists, in the order in which a new user needs them. */
const commonCommands = [
  "node",
  "dashboard",
  "connect",
  "upload",
  "download",
  "ls",
  "rm",
  "sync",
  "share",
  "status",
  "health",
  "invite",
  "backup",
  "login",
];
const usageLines = "Usage: deno task node [FLAGS]\n       deno task cli COMMAND [FLAGS] ...";

/** The verbs by their main names. */
export function withoutAliases<T extends VerbUsage>(
  verbs: Readonly<Record<string, T>>,
): (readonly [string, T])[] {
  return Object.entries(verbs).filter(([name, { aliases }]) => !aliases?.includes(name));
}

/** The text for the words after `help`. @throws {SkyringError} bad_setting */
export function helpOn([topic]: readonly string[], verbs: Readonly<Record<string, Verb>>): string {
  if (topic === undefined) return commonHelpText(verbs);
  if (topic === "all") return helpText(verbs);
  const verb = Object.hasOwn(verbs, topic) ? verbs[topic] : undefined;
  if (verb !== undefined) return verbHelp(verb);
  const advice = Object.hasOwn(programHelp, topic)
    ? `run \`skyring ${topic} --help\``
    : `unknown command${hint(topic, Object.keys(verbs))}`;
  throw misuse(`Cannot show help for ${withoutSecrets(topic)}: ${advice}`);
}

/** The explanations of a verb's flags, without the common ones. */
export function ownFlagHelp({ flags }: VerbUsage): Record<string, string> {
  const own = Object.entries(flagHelp(flags)).filter(([term]) => !Object.hasOwn(commonFlags, term));
  return Object.fromEntries(own);
}

/** The help text of one verb. */
export function verbHelp(verb: VerbUsage): string {
  const { name, help, details = "", examples, modes, aliases } = verb;
  const flags = helpRows(ownFlagHelp(verb));
  return [
    ...modes.map((mode) => usageOf(verb, mode)).map((form, index) =>
      wrapped(`${index === 0 ? "Usage:" : "      "} deno task cli ${name} `, form).trimEnd()
    ),
    "",
    wrapped("", `${capital(help)}. ${details}`),
    ...aliases === undefined ? [] : [`Also: ${aliases.join(", ")}`],
    ...flags === "" ? [] : ["", flags],
    "",
    "Examples:",
    ...examples.map((example) => `  deno task cli ${example}`),
  ].join("\n");
}

/** The text of `--help`: the common commands, and where to find the others. */
export function commonHelpText(verbs: Readonly<Record<string, Verb>>): string {
  const rows = commonCommands.map((name) => [name, verbs[name]?.help ?? programHelp.node]);
  const count = withoutAliases(verbs).length + Object.keys(programHelp).length;
  return [
    usageLines,
    `Common commands:\n${helpRows(Object.fromEntries(rows))}`,
    `For all ${count} commands: deno task cli help all\n` +
    "For flags and examples: deno task cli COMMAND --help",
  ].join("\n\n");
}

/** The text of `help all`: every program and command, with the global flags and exit codes. */
export function helpText(verbs: Readonly<Record<string, Verb>>): string {
  const all = withoutAliases(verbs);
  const width = Math.max(...all.map(([name]) => name.length));
  const groups = verbGroups.flatMap((heading) => {
    const rows = all.filter(([, { group }]) => group === heading)
      .map(([name, { help }]) => [name, help] as const);
    return `${heading}:\n${helpRows(Object.fromEntries(rows), width)}`;
  });
  return [
    usageLines,
    `Run:\n${helpRows(programHelp, width)}`,
    ...groups,
    `Common flags:\n${helpRows(commonFlags)}`,
    wrapped(
      "Exit codes: ",
      "0 done, 1 failed, 2 usage, 3 not found, 4 not enough nodes, copies or space, " +
        "5 not allowed, 130 interrupted",
    ),
    "For flags and examples: deno task cli COMMAND --help",
  ].join("\n\n");
}
