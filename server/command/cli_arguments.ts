// Parses the command line: one verb, its operands, and flags. Flags may be anywhere, and `--` ends
// them. For an unknown verb or flag, the error suggests the nearest known one.

import { withoutSecrets } from "../../shared/base/visible.ts";
import { type Flags, hint, readArguments } from "../platform/program/flags.ts";
import { misuse } from "./cli_failure.ts";

/** A verb's usage, for help and checks. */
export interface VerbUsage {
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
  /** Flags that `flagHelp` does not declare, or that it cannot: repeatable ones are "values". */
  readonly flags?: Flags;
  /** Declares and explains flags. Keys are as typed: "--force", or "--as NAME" with a value. */
  readonly flagHelp?: Readonly<Record<string, string>>;
}

/** A parsed command line. */
export interface CliArguments {
  readonly verb: string;
  readonly operands: readonly string[];
  readonly flags: ReadonlyMap<string, string>;
}

/** What the flags of every verb mean. */
export const commonFlagHelp: Readonly<Record<string, string>> = {
  "--node URL|FOLDER":
    "node URLs or a data folder (default: SKYRING_NODE, saved login, local node)",
  "--token TOKEN": "admin token or user key (default: SKYRING_TOKEN, saved login, local node)",
  "--json": "prints JSON, for scripts",
  "--quiet": "suppresses progress and notes, but not new secrets",
  "--hide-names": "encrypts file names with a passphrase (SKYRING_PASSPHRASE or a prompt)",
};

/** Flags of every verb. */
export const commonFlags: Flags = flagsOf({ flagHelp: commonFlagHelp, flags: { help: "switch" } });

/** Returns all of a verb's own flags. An entry in `flags` overrides one in `flagHelp`. */
export function flagsOf({ flags, flagHelp = {} }: Pick<VerbUsage, "flags" | "flagHelp">): Flags {
  const declared = Object.keys(flagHelp).flatMap((term) => {
    const [, name, value] = /^--(\S+)( .+)?$/.exec(term) ?? [];
    return name === undefined ? [] : [[name, value === undefined ? "switch" : "value"] as const];
  });
  return { ...Object.fromEntries(declared), ...flags };
}

/** Parses a command line against the verbs. @throws {SkyringError} bad_setting */
export function parseCliArguments(
  args: readonly string[],
  verbs: Readonly<Record<string, VerbUsage>>,
): CliArguments {
  const known: Flags = Object.assign({}, ...Object.values(verbs).map(flagsOf), commonFlags);
  const { flags, operands: [verb, ...operands] } = readArguments(args, known);
  if (verb === undefined) throw misuse("Cannot run: the command is missing; see --help");
  const of = Object.hasOwn(verbs, verb) ? verbs[verb] : undefined;
  if (of === undefined) {
    const near = hint(verb, Object.keys(verbs));
    throw misuse(`Cannot run ${withoutSecrets(verb)}: unknown command${near}`);
  }
  const foreign = [...flags.keys()].find((flag) => !(flag in { ...commonFlags, ...flagsOf(of) }));
  if (foreign !== undefined) {
    throw misuse(`Cannot use flag --${foreign} with ${verb}: usage is ${of.usage}`);
  }
  const [least, most] = of.operands ?? [0, 0];
  if (!flags.has("help") && (operands.length < least || operands.length > most)) {
    throw misuse(`Cannot run ${verb}: usage is ${of.usage}${extraWordHint(operands[most])}`);
  }
  return { verb, operands, flags };
}

/** The end of a usage error that names the first operand too many; empty without one. */
export function extraWordHint(word: string | undefined): string {
  if (word === undefined) return "";
  return `. Unexpected argument "${withoutSecrets(word)}"; quote a value that contains spaces`;
}
