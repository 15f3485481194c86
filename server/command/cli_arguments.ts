// Parses the command line: one verb, its operands, and flags. Flags may be anywhere, and `--` ends
// them. For an unknown verb or flag, the error suggests the nearest known one.

import { withoutSecrets } from "../../shared/base/visible.ts";
import { type Flags, hint, readArguments } from "../platform/program/flags.ts";
import { misuse } from "./cli_failure.ts";
import {
  flagKinds,
  type FlagsOf,
  type FlagTable,
  type GivenFlags,
  readFlags,
} from "./verb_flags.ts";

/** A verb's usage, for help and checks. */
export interface VerbUsage<Table extends FlagTable = FlagTable> {
  readonly usage: string;
  /** What it does. Up to 66 characters fit one line of `--help`. */
  readonly help: string;
  /** More sentences, for the help of this verb alone. */
  readonly details?: string;
  /** Its other names. */
  readonly aliases?: readonly string[];
  /** Command lines without the name of the program. */
  readonly examples: readonly string[];
  /** Least and most operands; none by default. */
  readonly operands?: readonly [number, number];
  /** Its operands are no paths or names, so on Windows a backslash in them stays. */
  readonly takesTexts?: true;
  /** Whether an operand stands for local files, so that on Windows its pattern is expanded. */
  readonly isPattern?: (operands: readonly string[], index: number) => boolean;
  readonly flags?: Table;
}

/** The flags of every verb. */
export const commonFlags = {
  "--node URL|FOLDER":
    "node URLs or a data folder (default: SKYRING_NODE, saved login, local node)",
  "--token TOKEN": "admin token or user key (default: SKYRING_TOKEN, saved login, local node)",
  "--json": "prints JSON, for scripts",
  "--quiet": "suppresses progress and notes, but not new secrets",
  "--hide-names": "encrypts file names with a passphrase (SKYRING_PASSPHRASE or a prompt)",
};

/** A command line whose flags are still texts. */
export interface CommandLine {
  readonly verb: string;
  readonly operands: readonly string[];
  /** Each flag as it was typed, for code that passes flags on or treats all of them alike. */
  readonly texts: ReadonlyMap<string, string>;
}

/** A parsed command line. `Values` has the flags that its reader uses, besides the common ones. */
export interface CliArguments<Values = unknown> extends CommandLine {
  readonly flags: GivenFlags<Values & FlagsOf<typeof commonFlags>>;
}

/** What each flag that a verb accepts takes, including the common flags. */
export function flagsOf({ flags }: Pick<VerbUsage, "flags">): Flags {
  return { ...flagKinds({ ...flags, ...commonFlags }), help: "switch" };
}

/** Parses a command line against the verbs. @throws {SkyringError} bad_setting */
export function parseCliArguments<Table extends FlagTable>(
  args: readonly string[],
  verbs: Readonly<Record<string, VerbUsage<Table>>>,
): CliArguments<FlagsOf<Table>> {
  const known: Flags = Object.assign({}, ...[...Object.values(verbs), {}].map(flagsOf));
  const { flags: texts, operands: [verb, ...operands] } = readArguments(args, known);
  if (verb === undefined) throw misuse("Cannot run: the command is missing; see --help");
  const of = Object.hasOwn(verbs, verb) ? verbs[verb] : undefined;
  if (of === undefined) {
    const near = hint(verb, Object.keys(verbs));
    throw misuse(`Cannot run ${withoutSecrets(verb)}: unknown command${near}`);
  }
  const own = flagsOf(of);
  const foreign = [...texts.keys()].find((flag) => !(flag in own));
  if (foreign !== undefined) {
    throw misuse(`Cannot use flag --${foreign} with ${verb}: usage is ${of.usage}`);
  }
  if (texts.has("help")) return { verb, operands, texts, flags: readFlags({}, texts) };
  const [least, most] = of.operands ?? [0, 0];
  if (operands.length < least || operands.length > most) {
    throw misuse(`Cannot run ${verb}: usage is ${of.usage}${extraWordHint(operands[most])}`);
  }
  return argumentsOf(of, { verb, operands, texts });
}

/** Converts the flags of a verb's command line. @throws {SkyringError} bad_setting */
export function argumentsOf<Table extends FlagTable>(
  { flags }: Pick<VerbUsage<Table>, "flags">,
  line: CommandLine,
): CliArguments<FlagsOf<Table>> {
  return { ...line, flags: readFlags({ ...flags, ...commonFlags }, line.texts) };
}

/** The end of a usage error that names the first operand too many; empty without one. */
export function extraWordHint(word: string | undefined): string {
  if (word === undefined) return "";
  return `. Unexpected argument "${withoutSecrets(word)}"; quote a value that contains spaces`;
}
