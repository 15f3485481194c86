// SHA-256 for slots of keys, tokens of nodes, and lineages. For such short inputs it is faster than
// the platform's, which blocks use (node:crypto, crypto.subtle).

import { sha256 as nobleSha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { utf8Of } from "./bytes.ts";

/** SHA-256 of bytes. @returns 32 bytes. Source: FIPS 180-4 */
export function sha256(bytes: Uint8Array): Uint8Array {
  return nobleSha256(bytes);
}

/** SHA-256 of the UTF-8 form of a text. @returns 32 bytes */
export function sha256Text(text: string): Uint8Array {
  return sha256(utf8Of(text));
}

/** Bytes as lower-case hex. @throws never */
export function toHex(bytes: Uint8Array): string {
  return bytesToHex(bytes);
}
