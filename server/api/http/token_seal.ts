// Seals made with the admin token: everyone who has the token can make and check them. Each seal is
// valid for one purpose only.

import { sign } from "../../engine/access/auth/signing.ts";

/** What a seal proves. */
export type SealPurpose = "session" | "gateway" | "host";

/** The seal of a text: hex. @throws never */
export function sealOf(
  text: string,
  { purpose, token }: { readonly purpose: SealPurpose; readonly token: string },
): string {
  return sign(`skyring ${purpose}\n${text}`, token, "hex");
}
