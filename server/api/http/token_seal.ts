// Seals made with the admin token: everyone who has the token can make and check them. Each seal is
// valid for one purpose only.

import { createHmac } from "node:crypto";

/** What a seal proves. */
export type SealPurpose = "session" | "gateway" | "host";

/** The seal of a text: hex. @throws never */
export function sealOf(
  text: string,
  { purpose, token }: { readonly purpose: SealPurpose; readonly token: string },
): string {
  return createHmac("sha256", token).update(`skyring ${purpose}\n${text}`).digest("hex");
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
