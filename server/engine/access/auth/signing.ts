// Signs and compares the secrets of keys, sessions and links.

import { createHmac } from "node:crypto";

/** HMAC-SHA256 of a text. Each use begins its text with its purpose, or has a key of its own. */
export function sign(
  text: string,
  key: string | Uint8Array,
  encoding: "hex" | "base64url" = "base64url",
): string {
  return createHmac("sha256", key).update(text).digest(encoding);
}

/** Compares two texts in a time that tells at most their lengths. @throws never */
export function isSame(given: string, wanted: string): boolean {
  if (given.length !== wanted.length) return false;
  // Every character is read, whatever the others were.
  let differences = 0;
  for (let at = 0; at < given.length; at++) {
    differences |= given.charCodeAt(at) ^ wanted.charCodeAt(at);
  }
  return differences === 0;
}
