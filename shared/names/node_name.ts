// The names that an operator may give a node or a zone.

import { utf8Of } from "../base/bytes.ts";

/** The limit of a DNS label. */
export const labelBytesMax = 63;
const labelPattern = /^[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}._-]*[\p{L}\p{M}\p{N}])?$/u;

/** What readLabel() accepts, for messages. */
export const labelRule = "letters, digits, '.', '_' or '-', with a letter or digit at both ends, " +
  `and at most ${labelBytesMax} bytes`;

/** The name in NFC; undefined if it is not allowed. */
export function readLabel(text: string): string | undefined {
  const name = text.normalize("NFC");
  const fits = utf8Of(name).length <= labelBytesMax;
  return labelPattern.test(name) && fits ? name : undefined;
}
