// SHA-256 for slots of keys, tokens of nodes, and lineages. For such short inputs it is faster than
// the platform's, which blocks use (node:crypto, crypto.subtle).

import { sha256 as nobleSha256 } from "@noble/hashes/sha2.js";
import { toString } from "uint8arrays/to-string";
import { utf8Of } from "./bytes.ts";

/** All calls share these, since a new state takes twice as long as hashing a name. */
const [fresh, state] = [nobleSha256.create(), nobleSha256.create()];
const digest = new Uint8Array(32);

/** SHA-256 of bytes. @returns 32 bytes. Source: FIPS 180-4 */
export function sha256(bytes: Uint8Array): Uint8Array {
  fresh._cloneInto(state).update(bytes).digestInto(digest);
  return digest.slice();
}

/** SHA-256 of the UTF-8 form of a text. @returns 32 bytes */
export function sha256Text(text: string): Uint8Array {
  return sha256(utf8Of(text));
}

/** Bytes as lower-case hex. @throws never */
export function toHex(bytes: Uint8Array): string {
  return toString(bytes, "hex");
}
