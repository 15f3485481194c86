// Remembers what recently decoded bytes contain. It finds them by content, because the same record
// arrives as different arrays: from the database, from each cache, and from other nodes.
//
// Invariant: the bytes never change after they were decoded.

import { equals } from "uint8arrays/equals";
import { RecentMap } from "./recent_map.ts";

/** The results of a pure decoder. get() throws as the decoder does. */
export class DecodeCache<Decoded> {
  readonly #decode: (bytes: Uint8Array) => Decoded;
  readonly #byHash: RecentMap<number, { readonly bytes: Uint8Array; readonly decoded: Decoded }>;

  /** @param bytesMax the total length of the bytes whose results are kept */
  constructor(decode: (bytes: Uint8Array) => Decoded, bytesMax: number) {
    this.#decode = decode;
    this.#byHash = new RecentMap(bytesMax);
  }

  get(bytes: Uint8Array): Decoded {
    const hash = hashOf(bytes);
    const known = this.#byHash.get(hash);
    if (known !== undefined && equals(known.bytes, bytes)) return known.decoded;
    const decoded = this.#decode(bytes);
    this.#byHash.set(hash, { bytes, decoded }, bytes.length);
    return decoded;
  }
}

/**
 * FNV-1a of the length and every third byte, cut to the 30 bits that V8 stores without an
 * allocation. Records contain hashes and random IDs, and a collision only costs a decoding.
 */
function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5 ^ bytes.length;
  for (let at = 0; at < bytes.length; at += 3) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193);
  }
  return hash >>> 2;
}
