// Reads the patterns of a `.skyringignore`. Such a file reaches every computer, so no content is an
// error: what cannot be used, or will not match what its writer meant, gets a warning.

import { printable } from "../../../shared/base/visible.ts";
import { decodeLines } from "../../platform/disk/text_file.ts";

/** One line that is neither empty nor a comment. */
export interface PatternLine {
  /** Where it is written, for messages. */
  readonly place: string;
  /** One pattern; for a line in an unknown encoding, each that it may mean. */
  readonly patterns: readonly string[];
  /** Why it is not used, or will match nothing. */
  readonly doubt: string | undefined;
}

/** What follows in a larger file is not used. */
export const ignoreBytesMax = 16 * 2 ** 20;
/** More patterns would slow down every round, since each is tried on each name. */
const linesMax = 20_000;
/** No name is longer, and a much longer pattern does not compile. */
const patternLengthMax = 1024;
/** With more `**` in a pattern, matching one deep path could take minutes. */
const doubleStarsMax = 4;
const shownLengthMax = 60;

/** A file does not say which of these it is in. The wrong readings of a line match no real name. */
// deno-fmt-ignore
const legacyEncodings = [
  "windows-1252", "windows-1250", "windows-1251", "windows-1253", "windows-1254", "windows-1257",
  "iso-8859-2", "macintosh", "ibm866", "koi8-r", "shift_jis", "gbk", "big5", "euc-kr",
];

/** Habits from shells and other programs, which gitignore takes literally. */
const mistakes: readonly (readonly [RegExp, string])[] = [
  [/^\.\//, "write / instead of ./"],
  [/^(?:~\/|[A-Za-z]:[\\/])|(?:^|\/)\.\.?(?:\/|$)/, "use a path relative to this folder"],
  [/\/\//, "it has two slashes in a row"],
  [/^(?:\\[^]|[^\\])*?\\(?:[\p{L}\p{N}._]|$)|^[^\\]*\w\\\*/u, "write / between folders"],
  [/(?<!\\)\[[^\]]*$/, "a [ is not closed; write \\[ for a literal bracket"],
  [/^\s|\t$/, "leading spaces and tabs count as part of the name"],
  [/^(["']).*\1 *$/, "quotes count as part of the name"],
  [/\s#\s/, "a comment needs a line of its own"],
  [/(?<!\\)\{.*,.*\}/, "{ } is not supported; write one line per alternative"],
  [/\uFFFD/, "this line has characters that were corrupted when the file was saved"],
];

/** The lines of an ignore file, which messages call `name`. @throws never */
export function patternLinesOf(bytes: Uint8Array, name: string): PatternLine[] {
  const all = decodeLines(bytes.subarray(0, ignoreBytesMax));
  const lines: PatternLine[] = [];
  for (const [at, line] of all.entries()) {
    const isCut = bytes.length > ignoreBytesMax && at === all.length - 1;
    if (!isCut && /^(?:#|\s*$)/.test(typeof line === "string" ? line : legacy(line))) continue;
    const place = `${name}, line ${at + 1}`;
    if (isCut || lines.length === linesMax) {
      const doubt = "the file is too long; the rest is ignored";
      return [{ place, patterns: [], doubt }, ...lines];
    }
    lines.push(patternLineOf(line, place));
  }
  return lines;
}

/** One line of an ignore file, or of --exclude. @throws never */
export function patternLineOf(line: string | Uint8Array, place: string): PatternLine {
  const unused = (why: string) => ({ place, patterns: [], doubt: `it is not used: ${why}` });
  if (line.length > patternLengthMax) return unused("it is too long to match any name");
  const text = typeof line === "string" ? line : legacy(line);
  if (text.includes("\0")) return unused("it is not text");
  if (text.split(/(?:\*{2,}\/)+/).length - 1 > doubleStarsMax) {
    return unused(`it has ** more than ${doubleStarsMax} times`);
  }
  if (typeof line !== "string") {
    const readings = legacyEncodings.map((encoding) => legacy(line, encoding).normalize("NFC"));
    const doubt = "it is not UTF-8, so its encoding was guessed; save the file as UTF-8";
    return { place, patterns: [...new Set(readings)], doubt };
  }
  const [, advice] = mistakes.find(([mistake]) => mistake.test(line.replace(/^!/, ""))) ?? [];
  return { place, patterns: [line.normalize("NFC")], doubt: advice && noMatch(line, advice) };
}

/** The warning for a pattern that does not do what it seems to. */
export function noMatch(pattern: string, advice: string): string {
  return `${printable(pattern.slice(0, shownLengthMax))} will not match: ${advice}`;
}

function legacy(bytes: Uint8Array, encoding = "windows-1252"): string {
  return new TextDecoder(encoding).decode(bytes);
}
