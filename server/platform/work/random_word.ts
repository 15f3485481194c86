// Generates secrets and IDs that people pass to other programs as command-line arguments.

import { randomBytes } from "node:crypto";

/** Returns random bytes as base64url. It never starts with "-", which would look like a flag. */
export function randomWord(bytes: number): string {
  for (;;) {
    const word = randomBytes(bytes).toString("base64url");
    if (!word.startsWith("-")) return word;
  }
}
