// Natural name order for databases, which can only compare bytes: "9.jpg" sorts before "10.jpg",
// punctuation before digits and letters, and case and accents only break ties.

import { foldName } from "../base/name.ts";

/** ASCII punctuation in the order of the Unicode root collation. */
const punctuation = " _-,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~$";

/** A string whose byte order is the natural order of names. Different names get different keys. */
export function sortKeyOf(name: string): string {
  const folded = foldName(name);
  let isLossy = folded !== name;
  const key = folded.replace(/(\d+)|[^a-z]/g, (part: string, digits: string | undefined) => {
    if (digits !== undefined) {
      const number = digits.replace(/^0+(?=\d)/, "");
      isLossy ||= number !== digits;
      return `0${String.fromCharCode(48 + number.length)}${number}`;
    }
    const rank = punctuation.indexOf(part);
    if (rank >= 0) return String.fromCharCode(2 + rank);
    isLossy ||= part < " ";
    return part;
  });
  return isLossy ? `${key}\x01${name}` : key;
}
