// Names that only holders of a secret can read. Each segment is encrypted alone, so folders remain
// folders and one name always gives the same hidden name. Nodes see how deep a name is, and which
// files share a folder.
// Source: RFC 5297 (AES-SIV); RFC 7914 (scrypt), as strong as age uses it for passphrases

import { aessiv } from "@noble/ciphers/aes.js";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import { portablePrimitives, type Primitives } from "./primitives.ts";

/** Names are filled up to a multiple of this, to hide their length. Bytes. */
const stepBytes = 16;

/** Hides names, and shows them again. */
export interface NameCipher {
  /** The name for nodes. */
  hide(name: string): string;
  /** The name behind a hidden one; undefined when another secret or none hides it. */
  show(hidden: string): string | undefined;
}

/** A cipher for names. It takes about a second, on purpose. @throws never */
export async function createNameCipher(
  secret: string,
  primitives: Primitives = portablePrimitives,
): Promise<NameCipher> {
  const salt = fromString("skyring hidden names v1");
  const key = await primitives.scrypt(secret.normalize("NFC"), { salt, N: 2 ** 18, keyBytes: 64 });
  /** The folder goes into the cipher, so equal names in two folders look different. */
  const cipherIn = (folder: string) => aessiv(key, fromString(folder, "utf8"));
  return {
    hide: (name) => {
      const segments = name.split("/");
      return segments.map((segment, depth) => {
        if (segment === "") return ""; // the mark of a folder ends in a slash
        const bytes = fromString(segment, "utf8");
        const filled = new Uint8Array(Math.ceil(bytes.length / stepBytes) * stepBytes);
        filled.set(bytes);
        return toString(cipherIn(segments.slice(0, depth).join("/")).encrypt(filled), "base64url");
      }).join("/");
    },
    show: (hidden) => {
      const shown: string[] = [];
      try {
        for (const segment of hidden.split("/")) {
          if (segment === "") {
            shown.push("");
            continue;
          }
          const filled = cipherIn(shown.join("/")).decrypt(fromString(segment, "base64url"));
          const end = filled.indexOf(0);
          shown.push(toString(end === -1 ? filled : filled.subarray(0, end), "utf8"));
        }
        return shown.join("/");
      } catch {
        return undefined; // not hidden by this secret
      }
    },
  };
}
