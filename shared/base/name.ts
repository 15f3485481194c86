// File names are UTF-8 in NFC, with `/` between folders, and have at most nameBytesMax bytes. The
// check refuses what a file system could misread: `.`, `..`, empty segments and lone surrogates. It
// also refuses control characters, and characters that turn the direction of text. Old files may
// have names that a newer rule refuses. They can still be read and removed. The mark
// of a folder keeps an empty one: its name ends in one `/`.

import { utf8Of } from "./bytes.ts";
import { SkyringError } from "./errors.ts";
import { nameBytesMax } from "./limits.ts";
import { controlCharacter, turningCharacter } from "./visible.ts";

/** Why a name was refused. */
export type NameFault = "empty" | "too_long" | "bad_segment" | "control_character" | "not_unicode";

/** A checked name, or a sentence that says what is wrong. */
export type NameCheck =
  | { readonly ok: true; readonly name: string }
  | { readonly ok: false; readonly fault: NameFault; readonly message: string };

/** Checks the name of a new file and brings it to NFC. @throws never */
export function checkName(text: string): NameCheck {
  const check = checkOldName(text.normalize("NFC"));
  if (check.ok && check.name.endsWith("/")) {
    return refuse("bad_segment", `Cannot use name "${text}": it ends in a slash`);
  }
  const turning = check.ok ? turningCharacter(check.name) : undefined;
  if (turning === undefined) return check;
  return refuse(
    "control_character",
    `Cannot use name: it contains ${turning}, which changes the direction of text`,
  );
}

/** The same for the mark of a folder, whose name gets its slash if it has none. @throws never */
export function checkMark(text: string): NameCheck {
  const check = checkName(text.replace(/(?<=[^/])\/$/, ""));
  return check.ok ? { ok: true, name: `${check.name}/` } : check;
}

/**
 * Checks a name by the older rules, which existing files may follow, and keeps its form.
 * @throws never
 */
export function checkOldName(name: string): NameCheck {
  if (name === "") return refuse("empty", "Cannot use name: it is empty");
  if (!name.isWellFormed()) return refuse("not_unicode", "Cannot use name: it is not Unicode text");
  const bytes = utf8Of(name).length;
  if (bytes > nameBytesMax) {
    return refuse(
      "too_long",
      `Cannot use name: it is ${bytes} bytes long; the limit is ${nameBytesMax}`,
    );
  }
  const control = controlCharacter(name);
  if (control !== undefined) {
    return refuse(
      "control_character",
      `Cannot use name: it contains the control character ${control}`,
    );
  }
  const bad = name.replace(/(?<=[^/])\/$/, "").split("/").find((segment) =>
    ["", ".", ".."].includes(segment)
  );
  if (bad !== undefined) {
    const what = bad === "" ? "an empty segment" : `the segment "${bad}"`;
    return refuse("bad_segment", `Cannot use name "${name}": it has ${what}`);
  }
  return { ok: true, name };
}

/** The name that a check allows. @throws {SkyringError} bad_name */
export function allowed(check: NameCheck): string {
  if (check.ok) return check.name;
  throw new SkyringError("bad_name", check.message, { data: { fault: check.fault } });
}

/** Refuses a name that a list would show as nothing. @throws {SkyringError} bad_name */
export function assertNotBlank(segment: string): void {
  if (segment.trim() === "") allowed(refuse("empty", "Cannot use name: it has only spaces"));
}

function refuse(fault: NameFault, message: string): NameCheck {
  return { ok: false, fault, message };
}

/** Letters that Unicode does not decompose into a base and an accent, and the final sigma. */
const baseLetters: Readonly<Record<string, string>> = {
  æ: "ae",
  œ: "oe",
  ø: "o",
  ł: "l",
  ŀ: "l",
  đ: "d",
  ð: "d",
  ħ: "h",
  ŧ: "t",
  ς: "σ",
};

/**
 * A name case-folded and without accents. Lists are sorted by this form and the file index stores
 * it, so a change needs a new index version. Searches use foldForSearch(). @throws never
 */
export function foldName(name: string): string {
  const lower = name.toLowerCase();
  if (/^[\0-\x7f]*$/.test(lower)) return lower;
  // The round trip through upper case folds ß to ss, ﬁ to fi, and the Turkish ı to i.
  return lower.normalize("NFD").replace(/\p{M}+/gu, "").toUpperCase().toLowerCase()
    .replace(/[æ-ς]/g, (letter) => baseLetters[letter] ?? letter);
}

/** A name as a URL path: each segment percent-encoded, `/` kept. @throws never */
export function encodeName(name: string): string {
  return name.split("/").map(encodeURIComponent).join("/");
}
