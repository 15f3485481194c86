// A verb declares its flags in one table, which gives the help text, the parser and the types. A
// function names the flags that it reads, so the type check fails if its mode lacks one.

import { assert } from "../../shared/base/assert.ts";
import type { Flags } from "../platform/program/flags.ts";
import { misuse } from "./cli_failure.ts";

/** A flag whose text becomes another type before the verb runs. */
export interface ReadFlag<Value = unknown> {
  readonly help: string;
  /** @returns undefined for an invalid text, unless it throws a more specific error */
  readonly read: (text: string) => Value | undefined;
  /** What a refusal asks for, such as "a size such as 10GB". */
  readonly expected: string;
}

/**
 * Flags with their explanations. A key is written as the help shows it: `--force` is a switch,
 * `--as NAME` takes a text, `--hold on|off` one of its lowercase words, and `--exclude PATTERN...`
 * may be repeated.
 */
export type FlagTable = Readonly<Record<string, string | ReadFlag>>;

/** The type of each flag of a table, by its name. */
export type FlagsOf<Table extends FlagTable> = string extends keyof Table ? unknown
  : { readonly [Term in keyof Table as NameIn<Term>]: ValueOf<Term, Table[Term]> };

type NameIn<Term> = Term extends `${string}--${infer Name} ${string}` ? Name
  : Term extends `${string}--${infer Name}` ? Name
  : never;

type ValueOf<Term, Row> = Row extends ReadFlag<infer Value> ? Value
  : Term extends `--${string} ${string}...` ? readonly string[]
  : Term extends `--${string} ${infer Takes}`
    ? Takes extends Lowercase<Takes> ? WordsIn<Takes> : string
  : true;

/** The words of a text such as `on|off`. */
export type WordsIn<Text> = Text extends `${infer Word}|${infer Rest}` ? Word | WordsIn<Rest>
  : Text;

/** The flags of a command line, with checked values. */
export interface GivenFlags<out Values> {
  readonly has: (name: keyof Values) => boolean;
  /** Those of `names` that were given, in that order. */
  readonly among: <Name extends keyof Values>(names: readonly Name[]) => Name[];
  readonly get: <Name extends keyof Values>(name: Name) => Values[Name] | undefined;
  /** The value of a flag that the mode's selector requires. */
  readonly required: <Name extends keyof Values>(name: Name) => Values[Name];
}

/** What each flag of a table takes, for the parser. */
export function flagKinds(table: FlagTable = {}): Flags {
  return Object.fromEntries(
    Object.keys(table).map(partsOf).map(({ name, takes }) => [
      name,
      takes === undefined ? "switch" : takes.endsWith("...") ? "values" : "value",
    ]),
  );
}

/** The names of a table's flags. */
export function flagNames<Table extends FlagTable>(table: Table): NameIn<keyof Table>[] {
  return Object.keys(flagKinds(table)) as NameIn<keyof Table>[];
}

/** How a usage shows each flag, by its name: `-r`, or `--exclude PATTERN`. */
export function shortTerms(table: FlagTable): Record<string, string> {
  return Object.fromEntries(
    Object.keys(table).map((term) => [partsOf(term).name, term.replace(/, --.*|\.\.\.$/, "")]),
  );
}

/** The explanation of each flag, by its term. */
export function flagHelp(table: FlagTable = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(table).map(([term, row]) => [term, typeof row === "string" ? row : row.help]),
  );
}

/** Converts the texts of a command line's flags. @throws {SkyringError} bad_setting */
export function readFlags<Values>(
  table: FlagTable,
  texts: ReadonlyMap<string, string>,
): GivenFlags<Values> {
  const values = new Map<unknown, unknown>();
  for (const [term, row] of Object.entries(table)) {
    const { name, takes } = partsOf(term);
    const text = texts.get(name);
    if (text === undefined) continue;
    const { read, expected } = typeof row === "string" ? readerOf(takes) : row;
    const value = read(text);
    if (value === undefined) throw misuse(`Cannot use --${name} ${text}: expected ${expected}`);
    values.set(name, value);
  }
  const has = (name: unknown): boolean => values.has(name);
  return {
    has,
    among: (names) => names.filter(has),
    get: <Name extends keyof Values>(name: Name) => values.get(name) as Values[Name] | undefined,
    required<Name extends keyof Values>(name: Name) {
      assert(has(name), "a mode runs only with the flags of its selector");
      return values.get(name) as Values[Name];
    },
  };
}

function partsOf(term: string): { readonly name: string; readonly takes: string | undefined } {
  const [, name = term, takes] = /--(\S+)(?: (.+))?$/.exec(term) ?? [];
  return { name, takes };
}

function readerOf(takes: string | undefined): Omit<ReadFlag, "help"> {
  if (takes === undefined) return { read: () => true, expected: "no value" };
  if (takes.endsWith("...")) return { read: (text) => text.split("\n"), expected: takes };
  if (takes !== takes.toLowerCase()) return { read: (text) => text, expected: takes };
  const words = takes.split("|");
  return { read: (text) => words.find((word) => word === text), expected: words.join(" or ") };
}
