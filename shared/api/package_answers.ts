// The description of the program that a node serves, which `skyring update` checks before it
// installs anything.

import * as v from "valibot";
import { utf8Of } from "../base/bytes.ts";
import { answer, text } from "./fields.ts";

/** Lowercase hexadecimal text for this many bytes. */
export function hexOfBytes(count: number) {
  return v.pipe(text, v.regex(new RegExp(`^[0-9a-f]{${2 * count}}$`)));
}

/** The response to a request for the package's description. */
export const packageAnswer = answer(
  "Package",
  v.object({
    version: v.pipe(text, v.regex(/^\d+\.\d+\.\d+$/)),
    publicKey: v.pipe(hexOfBytes(32), v.description("The pool's Ed25519 key for packages")),
    archive: v.pipe(
      v.optional(v.object({
        path: v.pipe(text, v.regex(/^\/api\/package\/[\w-]+\/skyring\.tgz$/)),
        sha256: v.pipe(hexOfBytes(32), v.description("The digest of the decompressed archive")),
        signature: hexOfBytes(64),
      })),
      v.description("Omitted if the request has no nonce"),
    ),
  }),
);

/** The bytes that the pool signs. The nonce keeps an old signature from being replayed. */
export function packageClaim(
  { version, sha256, nonce }: Readonly<Record<"version" | "sha256" | "nonce", string>>,
): Uint8Array {
  return utf8Of(`skyring package\n${version}\n${sha256}\n${nonce}`);
}
