// Matches names against the words of a search, ignoring case, accents and typography.

import { lastSegment } from "../base/paths.ts";
import { foldForSearch, foldPunctuation } from "./search_fold.ts";

/**
 * Text that a path must contain, or a pattern for its whole last segment. A pattern is stored as
 * the text around its wildcards, so `*.pdf` is `["", ".pdf"]`.
 */
export type SearchWord = string | readonly string[];

/**
 * Treats a word with `*` as a pattern, and ignores the quotation marks around a phrase. The API
 * does neither, because names may contain those characters.
 */
export function parseWildcards(typed: string): SearchWord {
  const word = foldForSearch(typed).replace(/^["']|["']$/g, "") || typed;
  return word.includes("*") ? word.split("*") : word;
}

/** The folded texts that every matching path contains. An index uses them to find candidates. */
export function literalsOf(words: readonly SearchWord[]): string[] {
  return words.flat().map(foldForSearch).filter((text) => text !== "");
}

/** Returns a function that tests whether a path matches all the words. */
export function createMatcher(words: readonly SearchWord[]): (name: string) => boolean {
  const literals = literalsOf(words);
  const patterns = words.filter((word) => typeof word !== "string")
    .map((parts) => parts.map(foldForSearch));
  return (name) => {
    const path = foldForSearch(name);
    return literals.every((text) => path.includes(text)) &&
      patterns.every((parts) => matchesPattern(foldPunctuation(name).replace(/\/$/, ""), parts));
  };
}

/** Takes linear time, whereas a regular expression with many wildcards would backtrack. */
function matchesPattern(path: string, [first = "", ...rest]: readonly string[]): boolean {
  // A pattern with a slash, such as `taxes/*.pdf`, may start at any folder of the path.
  const hasFolder = [first, ...rest].some((part) => part.includes("/"));
  const whole = `/${hasFolder ? path : lastSegment(path)}`;
  const text = whole.replace(/--+/g, "-");
  // How many characters each one of `text` stands for. Repeated hyphens can end one part and begin
  // the next, as when `a-*-b` matches `a--b`.
  const counts = text === whole ? [] : whole.match(/-+|[^]/g)?.map(({ length }) => length) ?? [];
  const last = rest.pop() ?? "";
  let end = 0;
  for (const part of [first.startsWith("/") ? first : `/${first}`, ...rest]) {
    const start = text.indexOf(part, end);
    if (start === -1) return false;
    end = start + part.length;
    const count = counts[end - 1] ?? 1;
    if (part.endsWith("-") && count > 1) counts[--end] = count - 1;
  }
  return text.slice(end).endsWith(last);
}
