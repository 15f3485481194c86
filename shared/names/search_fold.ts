// Folds text for search, so that a phone's typographic punctuation matches a keyboard's plain one.
//
// The file index stores names as foldName() returns them, with their punctuation, and lists are
// sorted that way too. A search therefore looks up every spelling of its text in the index.

import { foldName } from "../base/name.ts";

/** Typographic variants of plain punctuation. The slash has none, since it separates folders. */
const variants: Readonly<Record<string, string>> = {
  "'": "‘’‚‛‹›ʻʼ´′＇",
  '"': "“”„‟«»″＂",
  "-": "‐‑‒–—―−－",
  ".": "…．。",
  ",": "，",
  ":": "：",
  ";": "；",
  "!": "！",
  "?": "？",
  "(": "（",
  ")": "）",
};
const plainForms: ReadonlyMap<string, string> = new Map(
  Object.entries(variants).flatMap(([plain, all]) => [...all].map((one) => [one, plain] as const)),
);
const anyVariant = new RegExp(`[${Object.values(variants).join("")}]`, "g");

/**
 * Text in the form that searches compare: as foldName() returns it, with plain punctuation. Several
 * hyphens count as one, because phones turn two into a dash. @throws never
 */
export function foldForSearch(text: string): string {
  return foldPunctuation(text).replace(/--+/g, "-");
}

/** Like foldForSearch(), but keeps repeated hyphens. @throws never */
export function foldPunctuation(text: string): string {
  return foldName(text)
    .replace(anyVariant, (one) => one === "…" ? "..." : plainForms.get(one) ?? one);
}

/**
 * Splits folded text where folding may have changed its length: at hyphens and between dots. If a
 * name matches the text, its indexed form contains one of the spellings of each piece.
 */
export function fixedLengthPiecesOf(folded: string): string[] {
  const pieces = folded.replaceAll("-", "--").split(/(?<=-)(?=-)|(?<=\.)(?=\.)/);
  const selective = pieces.filter((piece) => piece.length > 1 || !"-.".includes(piece));
  return selective.length > 0 ? selective : pieces.slice(0, 1);
}

/** Every way to write a few folded characters. Their number grows exponentially with the length. */
export function spellingsOf(characters: string): string[] {
  return [...characters].reduce(
    (starts, plain) =>
      starts.flatMap((start) => [plain, ...variants[plain] ?? ""].map((one) => start + one)),
    [""],
  );
}
