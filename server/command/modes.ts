// A command is a list of modes, such as `access --list` and `access --revoke`. Each declares the
// operands and flags that it reads, so that anything else is refused instead of being ignored.
// This file chooses the mode of a command line, and derives the usage texts.

import { withoutSecrets } from "../../shared/base/visible.ts";
import { listed } from "../../shared/base/words.ts";
import { hint } from "../platform/program/flags.ts";
import { misuse } from "./cli_failure.ts";
import { namesIn, ruleFault } from "./flag_rules.ts";
import { type FlagTable, shortTerms, type WordsIn } from "./verb_flags.ts";

/** What a mode accepts. flag_rules.ts has the notation for flags. */
export interface ModeSyntax<
  Selector extends string = string,
  Operands extends string = string,
  Rule extends string = string,
> {
  /** Leading words and required flags, such as `add`, `[list]` or `--with | --with-group`. */
  readonly selector?: Selector;
  /** Such as `NAME on|off [FILE]`. `X...` means one or more, and `[X...]` any number. */
  readonly operands?: Operands;
  /** Selects the mode by the form of its operands, as in `restore FOLDER/@TIME`. */
  readonly when?: (operands: readonly string[]) => boolean;
  /** The optional flags. Each entry is one flag, or a rule for several. */
  readonly flags?: readonly Rule[];
  /** The names of further flags, which the usage omits. */
  readonly globalFlags?: readonly string[];
}

/** A command with its modes, and the flags that any of them has. */
export interface CommandSyntax<Mode extends ModeSyntax = ModeSyntax> {
  readonly name: string;
  readonly flags: FlagTable;
  readonly modes: readonly Mode[];
  /** Why it refuses a flag that users may expect, by the flag's name. */
  readonly refusals?: Readonly<Record<string, string>>;
}

/** The tuple for a mode's `operands`. */
export type OperandsOf<Text> = Text extends "" ? []
  : Text extends `${infer First} ${infer Rest}` ? [...OperandsOf<First>, ...OperandsOf<Rest>]
  : Text extends `[${string}...]` ? string[]
  : Text extends `${string}...` ? [string, ...string[]]
  : Text extends `[${string}` ? [string?]
  : [Text extends Lowercase<Text & string> ? WordsIn<Text> : string];

/** The words after a command's name. */
interface Line {
  readonly operands: readonly string[];
  readonly texts: ReadonlyMap<string, string>;
}

/** A mode that a line selects. */
interface Candidate<Mode> {
  readonly mode: Mode;
  /** The operands after the selector's words. */
  readonly operands: readonly string[];
  /** A word is more specific than a flag, and a flag more than the form of an operand. */
  readonly rank: number;
  /** The given flags that the mode lacks. */
  readonly foreign: readonly string[];
  /** How the flags break the mode's rules. */
  readonly broken: readonly string[];
  readonly fitsOperands: boolean;
}

/**
 * Finds the mode that accepts the whole line.
 * @returns it, and the operands after its selector @throws {SkyringError} bad_setting
 */
export function chooseMode<Mode extends ModeSyntax>(
  syntax: CommandSyntax<Mode>,
  line: Line,
): Pick<Candidate<Mode>, "mode" | "operands"> {
  const candidates = syntax.modes.flatMap((mode) => candidateOf(mode, line) ?? [])
    .sort(compareCandidates);
  const [best] = candidates;
  if (best !== undefined && faultCount(best) === 0) return best;
  const nearest = candidates.filter((one) => best && compareCandidates(one, best) === 0);
  throw misuse(refusalOf(syntax, { nearest, line }));
}

/** The names of all flags that a mode accepts. */
export function flagsOfMode({ selector = "", flags = [], globalFlags = [] }: ModeSyntax): string[] {
  return [...[selector, ...flags].flatMap(namesIn), ...globalFlags];
}

/** The sequences of words with which a mode's operands can begin, such as `install sync`. */
export function subcommandsOf(mode: ModeSyntax): string[][] {
  const words = wordsOf(mode).map((word) => word.replace(/[[\]]/g, ""));
  return words.length > 0 ? [words] : choicesOf(termsOf(mode)[0])?.map((word) => [word]) ?? [];
}

/** The usage of a mode, without the command's name. */
export function usageOf({ flags: table }: CommandSyntax, mode: ModeSyntax): string {
  const { selector = "", operands = "", flags = [] } = mode;
  const terms = shortTerms(table);
  const required = selector.includes(" | ") ? `(${selector})` : selector;
  return [required, operands, ...flags.map((rule) => `[${rule}]`)].filter(Boolean).join(" ")
    .replace(/--([\w-]+)/g, (flag, name) => terms[name] ?? flag);
}

/** The declared name of the operand at an index, such as `[USER...]`. */
export function termAt(mode: ModeSyntax, index: number): string | undefined {
  const terms = termsOf(mode);
  return terms[index] ?? terms.slice(-1).find((term) => term.includes("..."));
}

/** The flags that select a mode. In `--prune --keep`, the second is only required. */
export function selectingFlags({ selector = "" }: ModeSyntax): string[] {
  return namesIn(selector.replace(/(--[\w-]+)( --[\w-]+)+/g, "$1"));
}

function candidateOf<Mode extends ModeSyntax>(
  mode: Mode,
  { operands: all, texts }: Line,
): Candidate<Mode> | undefined {
  const { selector = "", flags = [], when } = mode;
  let wordCount = 0;
  for (const word of wordsOf(mode)) {
    const given = all[wordCount];
    if (given !== undefined && word.replace(/[[\]]/g, "") === given) wordCount++;
    else if (!word.startsWith("[")) return undefined;
  }
  const operands = all.slice(wordCount);
  const isGiven = (name: string): boolean => texts.has(name);
  const selecting = selectingFlags(mode);
  const hasFlag = selecting.some(isGiven);
  const lacksFlag = selecting.length > 0 && !hasFlag;
  if (lacksFlag && wordCount === 0 || when?.(operands) === false) return undefined;
  const own = flagsOfMode(mode);
  return {
    mode,
    operands,
    rank: 4 * wordCount + 2 * Number(hasFlag) + Number(when !== undefined),
    foreign: [...texts.keys()].filter((name) => !own.includes(name)),
    broken: [selector, ...flags].flatMap((rule) => ruleFault(rule, isGiven) ?? []),
    fitsOperands: !lacksFlag && fitsOperands(mode, operands),
  };
}

function fitsOperands(mode: ModeSyntax, operands: readonly string[]): boolean {
  const least = termsOf(mode).filter((term) => !term.startsWith("[")).length;
  return operands.length >= least &&
    operands.every((operand, index) => fitsTerm(termAt(mode, index), operand));
}

function fitsTerm(term: string | undefined, operand: string): boolean {
  return term !== undefined && (choicesOf(term)?.includes(operand) ?? true);
}

function faultCount({ foreign, broken, fitsOperands }: Candidate<unknown>): number {
  return foreign.length + broken.length + Number(!fitsOperands);
}

function compareCandidates(one: Candidate<unknown>, other: Candidate<unknown>): number {
  return other.rank - one.rank || faultCount(one) - faultCount(other);
}

/** `nearest` are the modes that the line most likely means; there may be none. */
function refusalOf(
  syntax: CommandSyntax,
  { nearest, line }: { readonly nearest: readonly Candidate<ModeSyntax>[]; readonly line: Line },
): string {
  const { name, modes } = syntax;
  const [best] = nearest;
  const [first] = line.operands;
  const words = [...new Set(modes.flatMap(subcommandsOf).flatMap((all) => all.slice(0, 1)))];
  if (first !== undefined && words.length > 0 && !words.includes(first)) {
    const near = hint(first, words);
    return `Cannot run ${name} ${withoutSecrets(first)}: expected ${listed(words, "or")}${near}`;
  }
  const meant = best === undefined ? modes : nearest.map(({ mode }) => mode);
  const usage = meant.map((mode) => shortUsage(syntax, mode)).join(" | ");
  const [foreign] = best?.foreign ?? [];
  if (best !== undefined && foreign !== undefined) {
    return foreignRefusal(syntax, { mode: best.mode, flag: foreign, line });
  }
  const [broken] = best?.broken ?? [];
  if (broken !== undefined) return nearest.length > 1 ? `${broken}: usage is ${usage}` : broken;
  return `Cannot run ${name}: usage is ${usage}${operandAdvice(nearest)}`;
}

/** Names an operand that none of these modes accepts, if there is one. */
function operandAdvice(nearest: readonly Candidate<ModeSyntax>[]): string {
  const wrong = nearest.map(({ mode, operands }) => {
    const index = operands.findIndex((operand, at) => !fitsTerm(termAt(mode, at), operand));
    return { word: operands[index], advice: adviceAt(mode, index) };
  });
  const { word, advice } = wrong.find((one) => one.word === undefined) ?? wrong.at(-1) ?? {};
  return word === undefined ? "" : `. Unexpected argument "${withoutSecrets(word)}"${advice}`;
}

/** An extra operand after another one is often the rest of a name. */
function adviceAt(mode: ModeSyntax, index: number): string {
  const choices = choicesOf(termAt(mode, index));
  if (choices !== undefined) return `; expected ${listed(choices, "or")}`;
  return index > 0 ? "; quote a value that contains spaces" : "";
}

function foreignRefusal(
  syntax: CommandSyntax,
  { mode, flag, line }: { readonly mode: ModeSyntax; readonly flag: string; readonly line: Line },
): string {
  const { name, modes } = syntax;
  const selecting = selectingFlags(mode).filter((one) => line.texts.has(one));
  const selector = [...wordsOf(mode), ...selecting.map((one) => `--${one}`)].join(" ");
  const why = syntax.refusals?.[flag];
  if (why !== undefined) return `Cannot use --${flag} with ${name}: ${why}`;
  const chosen = selector === "" ? shortUsage(syntax, mode) : `${name} ${selector}`;
  const refusal = `Cannot use --${flag} with ${chosen}`;
  const owners = modes.filter((one) => flagsOfMode(one).includes(flag));
  if (owners.length === 0 || owners.some((one) => one.globalFlags?.includes(flag))) {
    return `${refusal}: it would have no effect`;
  }
  const usages = owners.map((one) => shortUsage(syntax, one));
  const isRival = selecting.length > 0 && owners.some((one) => selectingFlags(one).includes(flag));
  if (isRival) return `${refusal}: usage is ${[shortUsage(syntax, mode), ...usages].join(" | ")}`;
  return `${refusal}: it applies only to ${listed(usages, "and")}`;
}

/** A usage for messages, without optional flags. */
function shortUsage(syntax: CommandSyntax, mode: ModeSyntax): string {
  // A selector that begins with an optional flag accepts any of a long list.
  const selector = mode.selector?.replace(/^\[(--[\w-]+)\] \[.*/, "$1") ?? "";
  return `${syntax.name} ${usageOf(syntax, { ...mode, selector, flags: [] })}`.trim();
}

function wordsOf({ selector = "" }: ModeSyntax): string[] {
  return selector.split(" ").filter((word) => /^\[?[a-z]/.test(word));
}

function termsOf({ operands = "" }: ModeSyntax): string[] {
  return operands.split(" ").filter(Boolean);
}

/** The words that an operand such as `on|off` allows; undefined if it allows any text. */
function choicesOf(term: string | undefined): string[] | undefined {
  return term !== undefined && term === term.toLowerCase() ? term.split("|") : undefined;
}
