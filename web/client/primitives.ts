// The two primitives that dominate the cost of encrypted files, in JavaScript for any runtime.
// The command line replaces them with native ones.

import { chacha20poly1305 } from "@noble/ciphers/chacha.js";
import { scryptAsync } from "@noble/hashes/scrypt.js";

/** The inputs of scrypt other than the passphrase. It needs `N` KiB of memory. */
export interface Derivation {
  readonly salt: Uint8Array;
  readonly N: number;
  readonly keyBytes: number;
}

/** Implementations of standard algorithms. */
export interface Primitives {
  /** scrypt with r = 8 and p = 1. Source: RFC 7914 */
  scrypt(passphrase: string, derivation: Derivation): Promise<Uint8Array>;
  /** ChaCha20-Poly1305. @throws if the tag is wrong. Source: RFC 8439 */
  decrypt(sealed: Uint8Array, secret: Record<"key" | "nonce", Uint8Array>): Uint8Array;
}

/** The default implementations. */
export const portablePrimitives: Primitives = {
  scrypt: (passphrase, { salt, N, keyBytes }) =>
    scryptAsync(passphrase, salt, { N, r: 8, p: 1, dkLen: keyBytes }),
  decrypt: (sealed, { key, nonce }) => chacha20poly1305(key, nonce).decrypt(sealed),
};
