// Cryptographically secure random values. All of them come from crypto.getRandomValues(), so the
// simulator has a single source to seed.

import { Buffer } from "node:buffer";

/** The limit of one getRandomValues() call. */
const callBytesMax = 65_536;

/** Returns `count` random bytes. */
export function randomBytes(count: number): Buffer<ArrayBuffer> {
  const bytes = Buffer.alloc(count);
  for (let at = 0; at < count; at += callBytesMax) {
    crypto.getRandomValues(bytes.subarray(at, at + callBytesMax));
  }
  return bytes;
}

/** Returns `length` characters, each drawn uniformly from an alphabet of at most 256. */
export function randomText(alphabet: string, length: number): string {
  // Larger bytes would favor the start of the alphabet.
  const byteLimit = 256 - 256 % alphabet.length;
  let text = "";
  while (text.length < length) {
    for (const byte of randomBytes(length - text.length)) {
      if (byte < byteLimit) text += alphabet[byte % alphabet.length];
    }
  }
  return text;
}

/** Returns random bytes as base64url. It never starts with "-", which would look like a flag. */
export function randomWord(bytes: number): string {
  for (;;) {
    const word = randomBytes(bytes).toString("base64url");
    if (!word.startsWith("-")) return word;
  }
}
