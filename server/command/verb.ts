// How a verb is declared: its help, its flags, and its modes. The function of a mode is typed with
// only that mode's flags and operands, so it cannot read one that the parser would refuse.

import { commonFlags, type VerbUsage } from "./cli_arguments.ts";
import { type ExitCode, misuse } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import type { NamesIn } from "./flag_rules.ts";
import { chooseMode, type ModeSyntax, type OperandsOf, termAt } from "./modes.ts";
import type { FlagsOf, FlagTable, GivenFlags } from "./verb_flags.ts";

/** The headings of `--help`, in its order. */
export const verbGroups = [
  "Files",
  "Sharing and access",
  "Pool",
  "Nodes",
  "Backup",
  "Data for programs",
  "This computer",
] as const;

/** What a mode does. `Values` has its flags, and `Operands` those after its selector. */
interface ModeAction<Values = unknown, Operands = readonly string[]> {
  /**
   * It does not use `client`. So it refuses --node and --token unless it lists them, and a damaged
   * login or a wrong SKYRING_NODE does not stop it.
   */
  readonly isLocal?: true;
  /** Whether it runs until it is stopped, and so waits for a node that is not running yet. */
  readonly keepsRunning?: (flags: GivenFlags<Values>) => boolean;
  /** Whether it writes raw content to standard output, and so refuses --json. */
  readonly printsContent?: (operands: Operands) => boolean;
  /** @returns the exit code, if it is not that of success @throws {CliFailure} */
  readonly run: (
    command: Command<Values>,
    operands: Operands,
  ) => Promise<ExitCode | void> | ExitCode | void;
}

/** One way to use a verb. */
export type Mode = ModeSyntax & ModeAction;

/** Checks a mode's function against the flags and operands that the mode declares. */
type DeclareMode<Values> = <
  const Selector extends string = "",
  const Operands extends string = "",
  const Rule extends string = never,
>(
  mode:
    & Omit<ModeSyntax<Selector, Operands, Rule>, "globalFlags">
    & NoInfer<
      ModeAction<Pick<Values, NamesIn<Selector | Rule> & keyof Values>, OperandsOf<Operands>>
    >,
) => Mode;

/** A verb of the command line. */
export interface Verb extends VerbUsage<Mode> {
  readonly group: typeof verbGroups[number];
  /** How long it may take to end after Ctrl-C, if it needs more than the default. */
  readonly endMsMax?: number;
  /** Runs the mode that the arguments select. @returns its exit code @throws {CliFailure} */
  run(command: Command): Promise<ExitCode | void>;
}

interface VerbDeclaration<Table extends FlagTable> extends Omit<Verb, "flags" | "modes" | "run"> {
  /** The flags of all its modes, without the common ones. */
  readonly flags?: Table;
  /** Normalizes an operand. `term` is its declared name, such as `[USER...]`. */
  readonly readOperand?: (text: string, term: string) => string;
  readonly modes: (mode: DeclareMode<FlagsOf<Table & typeof commonFlags>>) => readonly Mode[];
}

/** Makes a verb from its declaration. */
export function defineVerb<Table extends FlagTable = Record<never, string>>(
  { flags, modes, readOperand = (text) => text, ...rest }: VerbDeclaration<Table>,
): Verb {
  const verb: Verb = {
    ...rest,
    flags: { ...flags, ...commonFlags },
    // The parser gives each function the flags and operands for which DeclareMode has checked it.
    modes: modes((mode) => {
      const globalFlags = mode.isLocal ? ["json", "quiet"] : ["json", "quiet", "node", "token"];
      return { ...mode, globalFlags } as unknown as Mode;
    }),
    async run(command) {
      const { mode, operands } = chooseMode(verb, command.args);
      const read = operands.map((text, index) => readOperand(text, termAt(mode, index) ?? ""));
      if (command.args.texts.has("json") && mode.printsContent?.(read)) {
        throw misuse("Cannot use --json: the content goes to standard output; name a file for it");
      }
      return await mode.run(command, read);
    },
  };
  return verb;
}
