// The client library's primitives from node:crypto. Its scrypt frees its 256 MiB at once, without
// waiting for a garbage collection, and its ChaCha20 is three times as fast.

import nodeCrypto from "node:crypto";
import type { Primitives } from "../../web/client/primitives.ts";

const tagBytes = 16;

/** For `ClientOptions.primitives`. */
export const nativePrimitives: Primitives = {
  scrypt: (passphrase, { salt, N, keyBytes }) =>
    new Promise((resolve, reject) => {
      const cost = { N, r: 8, p: 1, maxmem: 2 * N * 1024 + 2 ** 20 };
      nodeCrypto.scrypt(passphrase, salt, keyBytes, cost, (error, key) => {
        if (error) reject(error);
        else resolve(key);
      });
    }),
  decrypt(sealed, { key, nonce }) {
    const options = { authTagLength: tagBytes };
    const decipher = nodeCrypto.createDecipheriv("chacha20-poly1305", key, nonce, options);
    decipher.setAuthTag(sealed.subarray(-tagBytes));
    const plain = decipher.update(sealed.subarray(0, -tagBytes));
    decipher.final();
    return plain;
  },
};
