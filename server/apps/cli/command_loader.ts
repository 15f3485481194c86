// Loads the code for a command line. Commands that scripts call often start without the others,
// which include sync and parts of the engine.

import { misuse } from "../../command/cli_failure.ts";
import { isProgramName, type ProgramName } from "../../platform/program/program.ts";
import { type CommandLine, readCommandLine } from "../../command/cli_arguments.ts";
import type { Verb } from "../../command/verb.ts";

/** The commands that load alone, by name. verb_table.ts lists them too. */
export const quickVerbs: ReadonlyMap<string, () => Promise<Verb>> = new Map(Object.entries({
  ls: async () => (await import("./verbs/file_verbs.ts")).lsVerb,
  stat: async () => (await import("./verbs/file_verbs.ts")).statVerb,
  mv: async () => (await import("./verbs/file_verbs.ts")).mvVerb,
  cp: async () => (await import("./verbs/file_verbs.ts")).cpVerb,
  rm: async () => (await import("./verbs/rm_verb.ts")).rmVerb,
  upload: async () => (await import("./verbs/push_verb.ts")).pushVerb,
  download: async () => (await import("./verbs/pull_verb.ts")).pullVerb,
  kv: async () => (await import("./verbs/kv_verb.ts")).kvVerb,
  status: async () => (await import("./verbs/node_verbs.ts")).statusVerb,
  backup: async () => (await import("./verbs/backup_verb.ts")).backupVerb,
}));

/** Reads a command line, and loads its command. @throws as readCommandLine() */
export async function loadCommand(
  args: readonly string[],
): Promise<{ readonly line: CommandLine; readonly verb: Verb }> {
  const [name = ""] = args;
  const verb = await quickVerbs.get(name)?.();
  try {
    const read = readCommandLine(args, verb === undefined ? {} : { [name]: verb });
    // A value that starts with "--" may be another subcommand's flag, which is a usage error.
    if (!read.line.texts.values().some((value) => /^--/m.test(value))) return read;
  } catch {
    // Parsing is repeated below with all subcommands, which reports any error with suggestions.
  }
  const { verbs } = await import("./verb_table.ts");
  if (isProgramName(name) && !Object.hasOwn(verbs, name)) throw programMisuse(name);
  return readCommandLine(args, verbs);
}

/** Only a checkout's client gets such a name, because `skyring` starts these programs itself. */
function programMisuse(name: ProgramName): Error {
  const advice = name === "service"
    ? "install the skyring command with `deno task install`, and then run `skyring service`"
    : `run \`deno task ${name}\``;
  return misuse(`Cannot run ${name} with the command line client: ${advice}`);
}
