// Reads the patterns of a `.skyringignore`. A line with a common slip excludes both what it says
// and what its writer meant. If that cannot be determined, the line is *unusable*: any file in its
// folder may be the one to keep private, so no new file is uploaded from there.

import { resolve } from "node:path";
import { printable } from "../../../shared/base/visible.ts";
import { absoluteAdvice, type Slip, slipIn } from "../../../shared/sync/pattern_slips.ts";
import { decodeLines, isMisread } from "../../platform/disk/text_file.ts";

/** One line that is neither empty nor a comment. */
export interface PatternLine {
  /** Where it is written, for messages. */
  readonly place: string;
  /** The pattern as written, and each that it may mean. */
  readonly patterns: readonly string[];
  /** A warning about how it is read. */
  readonly doubt?: string | undefined;
  /** Why it is unusable. */
  readonly fault?: string | undefined;
}

/** A larger file is unusable. */
export const ignoreBytesMax = 16 * 2 ** 20;
/** More patterns would slow down every round, since each is tried on each name. */
const linesMax = 20_000;
/** No name is longer, and a much longer pattern does not compile. */
const patternLengthMax = 1024;
/** With more `**` in a pattern, matching one deep path could take minutes. */
const doubleStarsMax = 4;
const shownLengthMax = 60;

/** The lines of the ignore file `name`, which is in the local folder `path`. @throws never */
export function patternLinesOf(
  bytes: Uint8Array,
  { name, path }: { readonly name: string; readonly path: string | undefined },
): PatternLine[] {
  const relativeOf = path === undefined ? undefined : relativeTo(path);
  const all = decodeLines(bytes.subarray(0, ignoreBytesMax));
  const lines: PatternLine[] = [];
  for (const [at, line] of all.entries()) {
    const isCut = bytes.length > ignoreBytesMax && at === all.length - 1;
    if (!isCut && /^(?:\s*#[^\r]*|\s*)$/.test(line)) {
      continue;
    }
    const place = `${name}, line ${at + 1}`;
    if (isCut || lines.length === linesMax) {
      return [{ place, patterns: [], fault: "the file is too long" }, ...lines];
    }
    lines.push(patternLineOf(line, place, relativeOf));
  }
  return lines;
}

/** One line of an ignore file, or of --exclude. @throws never */
export function patternLineOf(
  text: string,
  place: string,
  relativeOf: (pattern: string) => string[] = () => [],
): PatternLine {
  const findSlip = (pattern: string): Slip | undefined => {
    const slip = slipIn(pattern);
    const inside = [pattern, ...slip?.meant ?? []].flatMap(relativeOf);
    if (inside.length === 0 || slip && !slip.meant) return slip;
    return { meant: [...new Set([...inside, ...slip?.meant ?? []])], advice: absoluteAdvice };
  };
  const isNegated = text.startsWith("!");
  // Without a `!` line, more files stay private, so its faults need only a warning.
  const unusable = (why: string): PatternLine =>
    isNegated
      ? { place, patterns: [], doubt: noMatch(text, why) }
      : { place, patterns: [], fault: why };
  if (text.length > patternLengthMax) return unusable("it is too long to match any name");
  if (isMisread(text)) return unusable("it is not UTF-8 text; save the file as UTF-8");
  const slip = findSlip(text.replace(/^!/, ""));
  if (slip !== undefined && slip.meant === undefined) return unusable(slip.advice);
  const guessed = isNegated ? [] : slip?.meant ?? [];
  const all = [text, ...guessed];
  if (all.some((one) => one.split(/(?:\*{2,}\/)+/).length - 1 > doubleStarsMax)) {
    return unusable(`it has ** more than ${doubleStarsMax} times`);
  }
  // `Report [final].pdf` is a valid pattern, but does not match the file of that name.
  const literal = isNegated ? [] : all.map((one) => one.replace(/(?<!\\)[[\]]/g, "\\$&"));
  const patterns = [...new Set([...all, ...literal].map((one) => one.normalize("NFC")))];
  if (slip === undefined) return { place, patterns };
  if (guessed.length === 0) return { place, patterns, doubt: noMatch(text, slip.advice) };
  const doubt = `${shown(text)} is read as ${shown(guessed.join(", "))}: ${slip.advice}`;
  return { place, patterns, doubt };
}

/** The warning for a pattern that does not do what it seems to. */
export function noMatch(pattern: string, advice: string): string {
  return `${shown(pattern)} will not match: ${advice}`;
}

/**
 * Makes a function that turns an absolute path inside `folder` into a pattern relative to it. Both
 * paths may lead through symbolic links. The result is empty for any other pattern.
 */
function relativeTo(folder: string): (pattern: string) => string[] {
  const real = realPathOf(folder);
  const spelled = resolve(folder).replace(/[\\/]+/g, "/").normalize("NFC");
  return (pattern) => {
    if (!pattern.startsWith("/")) return [];
    if (pattern.normalize("NFC").startsWith(`${spelled}/`)) {
      return [pattern.normalize("NFC").slice(spelled.length)].filter((rest) => /[^ /]/.test(rest));
    }
    for (const { index } of pattern.matchAll(/(?<=.)\/(?=[^ /])/g)) {
      const found = realPathOf(pattern.slice(0, index).replace(/\\(.)/g, "$1"));
      if (found === undefined) break;
      if (found === real) return [pattern.slice(index)];
    }
    return [];
  };
}

function realPathOf(path: string): string | undefined {
  try {
    return Deno.realPathSync(path);
  } catch {
    return undefined; // Most patterns are not paths on this computer.
  }
}

function shown(text: string): string {
  return printable(text.length > shownLengthMax ? `${text.slice(0, shownLengthMax)}…` : text);
}
