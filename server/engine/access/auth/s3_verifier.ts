// Checks a key's S3 signatures without storing its secret. Both signature versions begin with an
// HMAC under the secret, and HMAC needs only the two hash states that follow its padded key.
//
// These states suffice to sign S3 requests, but do not reveal the secret, which the API and
// WebDAV require. A revocation therefore drops the verifier, and the key keeps working elsewhere.
//
// Source: RFC 2104, section 4

import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { sha1 } from "@noble/hashes/legacy.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { assert } from "../../../../shared/base/assert.ts";

/** Begins a verifier. No secret may contain a control character. */
const verifierMark = "\n";
const blockBytes = 64;
const innerPad = 0x36;
const outerPad = 0x5c;
const versions = {
  v2: { algorithm: "sha1", hash: sha1, keyPrefix: "" },
  v4: { algorithm: "sha256", hash: sha256, keyPrefix: "AWS4" },
} as const;

type Version = keyof typeof versions;
/** Two hash states, as big-endian words in base64. */
type KeyStates = Readonly<Record<"inner" | "outer", string>>;

/** The library declares get() and set() as protected, so a test compares with `node:crypto`. */
interface ResumableHash {
  get(): number[] | Int32Array;
  /** Only SHA-1 has it. For SHA-256, get() returns the state itself rather than a copy. */
  set?(...state: number[]): void;
  update(data: Uint8Array): ResumableHash;
  digest(): Uint8Array;
}

/** Returns a text that keyedHash() accepts in place of `secret`. */
export function verifierOf(secret: string): string {
  return verifierMark + JSON.stringify({ v2: statesOf(secret, "v2"), v4: statesOf(secret, "v4") });
}

/** The first HMAC of a signature, computed from a secret or from its verifier. */
export function keyedHash(
  secret: string,
  { version, data }: { readonly version: Version; readonly data: Uint8Array },
): Buffer {
  const { algorithm, keyPrefix } = versions[version];
  if (!secret.startsWith(verifierMark)) {
    return createHmac(algorithm, keyPrefix + secret).update(data).digest();
  }
  const { inner, outer } = (JSON.parse(secret) as Record<Version, KeyStates>)[version];
  const innerDigest = resume(version, inner).update(data).digest();
  return Buffer.from(resume(version, outer).update(innerDigest).digest());
}

function statesOf(secret: string, version: Version): KeyStates {
  const key = Buffer.from(versions[version].keyPrefix + secret);
  assert(key.length <= blockBytes, "a user's key fits into one block of the hash");
  const stateAfter = (pad: number): string => {
    const block = Uint8Array.from({ length: blockBytes }, (_, index) => (key[index] ?? 0) ^ pad);
    const words = createHash(version).update(block).get();
    const bytes = Buffer.alloc(4 * words.length);
    words.forEach((word, index) => bytes.writeInt32BE(word | 0, 4 * index));
    return bytes.toString("base64");
  };
  return { inner: stateAfter(innerPad), outer: stateAfter(outerPad) };
}

function resume(version: Version, state: string): ResumableHash {
  // The digest includes the length of the input, so one block stands in for the key.
  const hash = createHash(version).update(new Uint8Array(blockBytes));
  const bytes = Buffer.from(state, "base64");
  const words = hash.get();
  for (const index of words.keys()) words[index] = bytes.readInt32BE(4 * index);
  hash.set?.(...words);
  return hash;
}

function createHash(version: Version): ResumableHash {
  return versions[version].hash.create() as unknown as ResumableHash;
}
