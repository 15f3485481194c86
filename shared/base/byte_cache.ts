// A cache of small byte strings, which lie one after another in a ring of large buffers. Objects
// would take several times the memory, and the garbage collector would copy and mark each of them.
//
// When the ring is full, its oldest buffer goes with all its entries. An entry that is read shortly
// before that moves to the newest buffer. Source: Corbató, A Paging Experiment with the Multics
// System (1968), the second chance
//
// Invariant: bytes never change once they are in a buffer, so a reader may keep views of them.

import { ByteReader } from "./byte_reader.ts";

const bufferBytes = 256 * 1024;
/** Larger entries are not kept. Their length fits two bytes. */
const entryBytesMax = 2 ** 16 - 1;
/** What a key takes in the index besides its characters. An entry leaves as much room unused. */
const keyBytes = 80;

interface Filled {
  readonly bytes: Uint8Array;
  readonly keys: string[];
}

/** Byte strings by key. No method throws. */
export class ByteCache {
  readonly #buffersMax: number;
  #ring: Filled[] = [];
  /** Where each entry begins, counted over the whole ring. */
  readonly #places = new Map<string, number>();
  #newest = -1;
  #end = bufferBytes;

  /** @param bytesMax of all entries and their keys, up to 1 GiB */
  constructor(bytesMax: number) {
    this.#buffersMax = Math.max(2, Math.floor(bytesMax / bufferBytes));
  }

  has(key: string): boolean {
    return this.#places.has(key);
  }

  /** A reader of the entry under a key, which counts as used now. */
  get(key: string): ByteReader | undefined {
    const place = this.#places.get(key);
    if (place === undefined) return undefined;
    const index = Math.floor(place / bufferBytes);
    const { bytes } = this.#ring[index] as Filled;
    const start = place % bufferBytes + 2;
    const end = start + (bytes[start - 2] ?? 0) * 256 + (bytes[start - 1] ?? 0);
    const age = (this.#newest - index + this.#buffersMax) % this.#buffersMax;
    if (age * 8 >= this.#buffersMax * 7) this.set(key, bytes.subarray(start, end));
    return new ByteReader(bytes, start, end);
  }

  /** Keeps a copy of the bytes in the place of the key's present entry. */
  set(key: string, entry: Uint8Array): void {
    const { length } = entry;
    if (length > entryBytesMax) return this.delete(key);
    if (this.#end + 2 + length > bufferBytes) this.#turn();
    const { bytes, keys } = this.#ring[this.#newest] as Filled;
    bytes[this.#end] = length >> 8;
    bytes[this.#end + 1] = length & 255;
    bytes.set(entry, this.#end + 2);
    keys.push(key);
    this.#places.set(key, this.#newest * bufferBytes + this.#end);
    this.#end += 2 + length + key.length + keyBytes;
  }

  delete(key: string): void {
    this.#places.delete(key);
  }

  clear(): void {
    this.#places.clear();
    this.#ring = [];
    this.#newest = -1;
    this.#end = bufferBytes;
  }

  /** Begins a new buffer in the place of the oldest one. */
  #turn(): void {
    const index = (this.#newest + 1) % this.#buffersMax;
    for (const key of this.#ring[index]?.keys ?? []) {
      const place = this.#places.get(key);
      if (place !== undefined && Math.floor(place / bufferBytes) === index) this.delete(key);
    }
    this.#ring[index] = { bytes: new Uint8Array(bufferBytes), keys: [] };
    this.#newest = index;
    this.#end = 0;
  }
}
