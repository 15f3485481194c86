// Where a command writes: results to standard output, progress and warnings to standard error. With
// --json, standard output gets one JSON document and nothing else.

import { printable } from "../../shared/base/visible.ts";
import { isoTime, shownDate } from "../../shared/base/times.ts";
import { jsonText } from "../../shared/base/well_formed.ts";
import { withPriority } from "../platform/work/journal.ts";
import { askLine } from "../platform/work/question.ts";

/** The reader of the output has gone, as in `ls | head`. The command ends without a message. */
export class ReaderGone extends Error {
  override readonly name = "ReaderGone";
}

/** For outputs that do not know their width. */
const columnsDefault = 80;
/** Moves the cursor to the start of its line, and erases that line. */
export const eraseLine = "\r\x1b[K";

/** The two streams of a command, and the flags for its output. */
export interface Terminal {
  readonly json: boolean;
  readonly quiet: boolean;
  /** Whether standard error is a terminal. Only a terminal shows bars. */
  readonly errorIsTerminal: boolean;
  /** Whether standard output is a terminal, so that a person reads it and no script. */
  readonly outputIsTerminal: boolean;
  readonly columns: number;
  /** A line for people, made safe for the terminal; left out with --json. */
  say(line: string): void;
  /** The result as data; left out without --json. */
  give(value: unknown): void;
  /** What was done, as a line and as data. --quiet omits the line, so use say() for a secret. */
  report(line: string, value: unknown): void;
  /** Rows as aligned columns, and the same as data. */
  table(rows: ReadonlyArray<readonly string[]>, value: unknown): void;
  /** Raw bytes of a file. */
  writeBytes(bytes: Uint8Array): Promise<void>;
  /** Writes text to standard error, unchanged. */
  complain(text: string): void;
  /** A line for people about what is amiss, made safe for the terminal. */
  warn(line: string): void;
  /** A warning that is left out with --quiet. */
  remark(line: string): void;
  /** A line that a person types; undefined without a terminal. @throws the signal's reason */
  ask(question: string, signal: AbortSignal): Promise<string | undefined>;
}

/** Writes to the process's own streams. */
export function createTerminal(options: { json: boolean; quiet: boolean }): Terminal {
  const encoder = new TextEncoder();
  const errorIsTerminal = Deno.stderr.isTerminal();
  const outputIsTerminal = Deno.stdout.isTerminal();
  // A progress bar has no line break, so any other text would continue its line.
  let showsBar = false;
  const complain = (text: string) => {
    showsBar = text.startsWith(eraseLine) && text !== eraseLine;
    writeSync(Deno.stderr, encoder.encode(text));
  };
  const eraseBar = () => showsBar && complain(eraseLine);
  const print = (text: string) => {
    if (outputIsTerminal) eraseBar();
    writeSync(Deno.stdout, encoder.encode(text));
  };
  const say = (line: string) => {
    if (!options.json) print(`${printable(line)}\n`);
  };
  const give = (value: unknown) => {
    if (options.json) print(`${jsonText(value)}\n`);
  };
  const tell = (level: "info" | "warn", line: string) => {
    eraseBar();
    complain(`${withPriority(level, `skyring: ${printable(line)}`)}\n`);
  };
  return {
    ...options,
    errorIsTerminal,
    outputIsTerminal,
    columns: errorIsTerminal ? columnsOf() : columnsDefault,
    say,
    give,
    report: (line, value) => {
      if (!options.quiet) say(line);
      give(value);
    },
    table: (rows, value) => {
      const lines = options.json ? [] : tableLines(rows);
      print(lines.map((line) => `${printable(line)}\n`).join(""));
      give(value);
    },
    writeBytes: async (bytes) => {
      try {
        for (let at = 0; at < bytes.length;) at += await Deno.stdout.write(bytes.subarray(at));
      } catch (error) {
        throw writeFailure(error);
      }
    },
    complain,
    warn: (line) => tell("warn", line),
    remark: (line) => {
      if (!options.quiet) tell("info", line);
    },
    ask: (question, signal) => {
      eraseBar();
      return askLine(question, signal);
    },
  };
}

function columnsOf(): number {
  try {
    return Deno.consoleSize().columns || columnsDefault;
  } catch {
    return columnsDefault;
  }
}

function writeSync(stream: { writeSync(bytes: Uint8Array): number }, bytes: Uint8Array): void {
  try {
    for (let at = 0; at < bytes.length;) at += stream.writeSync(bytes.subarray(at));
  } catch (error) {
    throw writeFailure(error);
  }
}

function writeFailure(error: unknown): unknown {
  if (!(error instanceof Deno.errors.BrokenPipe)) return error;
  return new ReaderGone("Cannot write: the output pipe was closed", { cause: error });
}

/** Rows as aligned columns; the last column is not padded. @throws never */
export function tableLines(rows: ReadonlyArray<readonly string[]>): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => {
      widths[column] = Math.max(widths[column] ?? 0, cell.length);
    });
  }
  return rows.map((row) =>
    row.map((cell, column) => column === row.length - 1 ? cell : cell.padEnd(widths[column] ?? 0))
      .join("  ")
  );
}

/** A time on the clock of this machine, to the second: `2026-12-31T18:30:05`. @throws never */
export function timeText(ms: number): string {
  const offset = shownDate(ms).getTimezoneOffset() * 60_000;
  return isoTime(ms - offset).slice(0, 19);
}
