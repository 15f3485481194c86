// The bounds of the names that share a prefix, in the order of their UTF-8 bytes.
//
// Names may contain U+10FFFF, the last code point, so appending it once is not enough. Incrementing
// the prefix gives a bound that may itself be a name, which a cursor would then skip. The bounds
// here are longer than any name, so each serves both as a limit and as an exclusive cursor.

import { objectNameBytesMax } from "../base/limits.ts";

/** U+10FFFF takes four bytes. */
const beyondEveryName = "\u{10FFFF}".repeat(objectNameBytesMax / 4 + 1);

/** A text that follows every name with this prefix, and precedes every later name. */
export function afterPrefix(prefix: string): string {
  return prefix + beyondEveryName;
}

/** A text that precedes every name with this prefix, and no earlier name. */
export function beforePrefix(prefix: string): string {
  const characters = [...prefix];
  const last = characters.pop()?.codePointAt(0) ?? 0;
  if (last === 0) return characters.join("");
  // The code points between U+D7FF and U+E000 are surrogates, which UTF-8 cannot encode.
  const previous = last === 0xe000 ? 0xd7ff : last - 1;
  return afterPrefix(characters.join("") + String.fromCodePoint(previous));
}
