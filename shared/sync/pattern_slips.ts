// Recognizes habits from shells and other programs in an ignore pattern, such as `./notes.txt` or
// `private\notes.txt`. Gitignore takes them literally, so the pattern would exclude nothing.

/** What a pattern's writer may have meant. */
export interface Slip {
  /** Patterns that exclude what was meant. Undefined if that cannot be determined. */
  readonly meant: readonly string[] | undefined;
  /** How to write it correctly. */
  readonly advice: string;
}

interface Habit {
  readonly sign: Pick<RegExp, "test">;
  readonly advice: string;
  /** Absent if the meaning cannot be determined. */
  readonly repair?: (pattern: string) => string[];
}

/** How to correct an absolute path. */
export const absoluteAdvice = "use a path relative to this folder";

/** Bounds the patterns that one line can turn into, since braces multiply. */
const readingsMax = 64;

const blanks = /^[\s\u200B-\u200F\u202A-\u202E]+|(?<!\\)[\s\u200B-\u200F\u202A-\u202E]+$/g;
const comment = /\s+(?:#(?!\d)|\/\/\s).*$/s;
const quoted = /^["'`“”„‘’«](.*)["'`“”‘’»][,;]?$/s;
const separator = /[,;] *| +(?=\*)/;
const braces = /(?<!\\)\{([^{}]*,[^{}]*)\}/;
const openBracket = /(?<!\\)\[(?=[^\]]*$)/g;
const absolute =
  /^(?:~|\$\{?HOME\}?|%\w+%|[A-Za-z]:|\/(?:home|Users|Volumes|mnt|media)\/[^/*]+)\/(?=.)/;

/** In the order in which they are repaired: the outermost first. */
const habits: readonly Habit[] = [
  { sign: /^\{\\rtf\d/, advice: "save the file as plain text" },
  {
    sign: /(?<!\[|Icon)\r/,
    advice: "save the file with one kind of line ending",
    repair: (pattern) => pattern.split("\r"),
  },
  {
    sign: /^[\s\u200B-\u200F\u202A-\u202E]|(?:[^\S \r]|[\u200B-\u200F\u202A-\u202E]) *$/,
    advice: "remove the spaces or invisible characters around it",
    repair: (pattern) => [pattern.replace(blanks, "")],
  },
  {
    sign: comment,
    advice: "put the comment on a line of its own",
    repair: (pattern) => [pattern.replace(comment, "")],
  },
  { sign: /^[-•] +\S/, advice: "remove the bullet", repair: (one) => [one.replace(/^. +/, "")] },
  {
    sign: { test: isList },
    advice: "write one pattern per line",
    repair: (pattern) => pattern.split(separator),
  },
  {
    sign: quoted,
    advice: "remove the quotes",
    repair: (pattern) => [pattern.replace(quoted, "$1").replace(/^#/, "\\#")],
  },
  { sign: /[^\\][,;]$/, advice: "remove the separator", repair: (one) => [one.slice(0, -1)] },
  {
    sign: /^(?:\\[^]|[^\\])*?\\(?:[\p{L}\p{N}._$@]|$)|^[^\\]*[\p{L}\p{N}.]\\\*/u,
    advice: "write / between folders",
    repair: (pattern) => [pattern.replace(/\\+(?! )/g, "/")],
  },
  { sign: /(?:^|\/)\.\.(?:\/|$)/, advice: "use a path inside this folder" },
  {
    sign: /(?:^|\/)\.(?:\/|$)|\/\//,
    advice: "write / instead of ./ or //",
    repair: (pattern) => [`/${pattern}`.replace(/\/(?:\.?\/|\.$)+/g, "/")],
  },
  { sign: absolute, advice: absoluteAdvice, repair: tailsOf },
  { sign: braces, advice: "write one pattern per alternative", repair: expandBraces },
  {
    sign: new RegExp(openBracket.source),
    advice: "write \\[ for a literal bracket",
    repair: (pattern) => [pattern.replace(openBracket, "\\[")],
  },
];

/** Finds the slips in a pattern that has no leading `!`. @returns undefined if it has none */
export function slipIn(pattern: string): Slip | undefined {
  let readings = [pattern.replace(/(?<!\\) +$/, "")];
  let advice: string | undefined;
  for (const { sign, repair, advice: own } of habits) {
    if (!readings.some((one) => sign.test(one))) continue;
    const repaired = repair && readings.flatMap((one) => sign.test(one) ? repair(one) : one);
    if (!repaired || repaired.length > readingsMax) return { meant: undefined, advice: own };
    advice ??= own;
    // A comment stays one, and a guess must never include a file again.
    readings = repaired.filter((one) => !/^(?:[#!]|\/?$)/.test(one));
  }
  return advice === undefined ? undefined : { meant: [...new Set(readings)], advice };
}

/** Recognizes `*.log, *.tmp`, but not a name such as `Smith, John.pdf`. */
function isList(pattern: string): boolean {
  const parts = pattern.split(separator).filter(Boolean);
  const isPattern = (part: string) => quoted.test(part) || /[*./]/.test(part) && !/\s/.test(part);
  return parts.length > 1 && !braces.test(pattern) && parts.every(isPattern);
}

/**
 * Each way to read a path in a home folder or on a mounted disk as a relative one. It may have been
 * written on another computer, where the folder of the ignore file has a different path.
 */
function tailsOf(pattern: string): string[] {
  const path = `/${pattern.replace(absolute, "")}`;
  return [...path.matchAll(/\/(?=.)/g)].map(({ index }) => path.slice(index));
}

function expandBraces(pattern: string): string[] {
  const readings = [pattern];
  while (readings.length <= readingsMax) {
    const at = readings.findIndex((one) => braces.test(one));
    const one = readings[at];
    if (one === undefined) break;
    const choices = braces.exec(one)?.[1]?.split(/, */) ?? [];
    readings.splice(at, 1, ...choices.map((choice) => one.replace(braces, () => choice)));
  }
  return readings;
}
