// Parses the command line: one verb, its operands, and flags. Flags may be anywhere, and `--` ends
// them. For an unknown verb or flag, the error suggests the nearest known one.

import { withoutSecrets } from "../../shared/base/visible.ts";
import { type Flags, hint, readArguments } from "../platform/program/flags.ts";
import { misuse } from "./cli_failure.ts";
import { chooseMode, type CommandSyntax, type ModeSyntax } from "./modes.ts";
import { flagKinds, type FlagsOf, type GivenFlags, readFlags } from "./verb_flags.ts";

/** A verb's usage, for help and checks. Its flags include the common ones. */
export interface VerbUsage<Mode extends ModeSyntax = ModeSyntax> extends CommandSyntax<Mode> {
  /** What it does. Up to 66 characters fit one line of `--help`. */
  readonly help: string;
  /** More sentences, for the help of this verb alone. */
  readonly details?: string;
  /** Its other names. */
  readonly aliases?: readonly string[];
  /** Command lines without the name of the program. */
  readonly examples: readonly string[];
  /** Its operands are no paths or names, so on Windows a backslash in them stays. */
  readonly takesTexts?: true;
  /** Whether an operand stands for local files, so that on Windows its pattern is expanded. */
  readonly isPattern?: (operands: readonly string[], index: number) => boolean;
}

/** The flags that the help explains once for all verbs. A mode must list --hide-names. */
export const commonFlags = {
  "--node URL|FOLDER":
    "node URLs or a data folder (default: SKYRING_NODE, saved login, local node)",
  "--token TOKEN": "admin token or user key (default: SKYRING_TOKEN, saved login, local node)",
  "--json": "prints JSON, for scripts",
  "--quiet": "suppresses progress and notes, but not new secrets",
  "--hide-names": "encrypts names and content with a passphrase (SKYRING_PASSPHRASE or a " +
    "prompt), in commands whose usage lists it",
};

/** A command line whose flags are still texts. */
export interface CommandLine {
  readonly verb: string;
  readonly operands: readonly string[];
  /** Each flag as it was typed, for code that passes flags on or treats all of them alike. */
  readonly texts: ReadonlyMap<string, string>;
}

/** A parsed command line. `Values` has the flags that its reader uses, besides the global ones. */
export interface CliArguments<Values = unknown> extends CommandLine {
  readonly flags: GivenFlags<Values & Omit<FlagsOf<typeof commonFlags>, "hide-names">>;
}

/** What each flag of a verb takes, for the parser. */
export function flagsOf({ flags }: Pick<VerbUsage, "flags">): Flags {
  return { ...flagKinds(flags), help: "switch" };
}

/** Splits a command line into its verb, operands and flags. @throws {SkyringError} bad_setting */
export function readCommandLine<Usage extends VerbUsage>(
  args: readonly string[],
  verbs: Readonly<Record<string, Usage>>,
): { readonly line: CommandLine; readonly verb: Usage } {
  const known: Flags = Object.assign(
    {},
    ...[...Object.values(verbs), { flags: commonFlags }].map(flagsOf),
  );
  // Verbs may disagree on what a flag takes, so the final reading uses the verb's own flags.
  const [first = ""] = args;
  const [name] = Object.hasOwn(verbs, first) ? args : readArguments(args, known).operands;
  if (name === undefined) throw misuse("Cannot run: the command is missing; see --help");
  const verb = Object.hasOwn(verbs, name) ? verbs[name] : undefined;
  if (verb === undefined) {
    const near = hint(name, Object.keys(verbs));
    throw misuse(`Cannot run ${withoutSecrets(name)}: unknown command${near}`);
  }
  const own = flagsOf(verb);
  const { flags: texts, operands: [, ...operands] } = readArguments(args, { ...known, ...own });
  const foreign = [...texts.keys()].find((flag) => !Object.hasOwn(own, flag));
  if (foreign !== undefined) throw misuse(`Cannot use --${foreign} with ${name}: see --help`);
  return { line: { verb: name, operands, texts }, verb };
}

/** Checks a line against the verb's modes, and converts its flags. @throws {SkyringError} */
export function argumentsOf<Values = unknown>(
  verb: CommandSyntax,
  line: CommandLine,
): CliArguments<Values> {
  chooseMode(verb, line);
  return { ...line, flags: readFlags(verb.flags, line.texts) };
}

/** Reads and checks a command line. @throws {SkyringError} bad_setting */
export function parseCliArguments<Values = unknown>(
  args: readonly string[],
  verbs: Readonly<Record<string, VerbUsage>>,
): CliArguments<Values> {
  const { line, verb } = readCommandLine(args, verbs);
  return argumentsOf(verb, line);
}
