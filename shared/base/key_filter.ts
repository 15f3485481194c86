// Knows most keys that a table lacks, so that nobody has to ask the table. To find nothing on a
// disk takes as long as to find something, and each new key begins with that. Source: Bloom,
// Space/Time Trade-offs in Hash Coding with Allowable Errors (1970).

/** 1 MiB. With a million keys, it takes one in fifty of the others for known. */
const wordsMin = 2 ** 18;
/** 32 MiB. */
const wordsMax = 2 ** 23;
const keysPerWord = 4;
const bitsPerKey = 4;
/**
 * The bits of one key lie in one line of the processor's cache.
 * Source: Putze, Sanders, Singler, Cache-, Hash- and Space-Efficient Bloom Filters (2007)
 */
const lineWords = 16;

/** A set of keys that only grows. No method throws. */
export class KeyFilter {
  readonly #words: Uint32Array;

  /** @param keys how many it is made for: it takes a byte or two for each, up to 32 MiB */
  constructor(keys = 0) {
    const words = 2 ** Math.ceil(Math.log2(Math.max(wordsMin, keys / keysPerWord)));
    this.#words = new Uint32Array(Math.min(wordsMax, words));
  }

  /** With more keys, it takes most others for known. */
  get keysMax(): number {
    return 3 * keysPerWord * this.#words.length;
  }

  add(key: string): void {
    this.#visit(key, true);
  }

  /** Whether a key may have been added. It is false only for keys that were not. */
  mayHave(key: string): boolean {
    return this.#visit(key, false);
  }

  /** Looks at the bits of a key, and sets them if `adds`. @returns whether all were set */
  #visit(key: string, adds: boolean): boolean {
    // One hash chooses the line, and the other one the bits in it.
    let place = 0x811c9dc5;
    let step = 0x9747b28c;
    for (let at = 0; at < key.length; at++) {
      place = Math.imul(place ^ key.charCodeAt(at), 0x01000193);
      step = Math.imul(step ^ place >>> 15, 0x5bd1e995);
    }
    const line = (place ^ place >>> 14) * lineWords & this.#words.length - 1;
    let isKnown = true;
    for (let count = 0; count < bitsPerKey; count++) {
      step = Math.imul(step ^ step >>> 15, 0x5bd1e995);
      const at = line + (step >>> 28);
      const word = this.#words[at] ?? 0;
      const bit = 1 << (step >>> 23 & 31);
      isKnown &&= (word & bit) !== 0;
      if (adds) this.#words[at] = word | bit;
    }
    return isKnown;
  }
}
