// Reads what byte_writer.ts wrote. The bytes may come from a peer: each length has a limit, and the
// reader never goes beyond the end.

import { toString } from "uint8arrays/to-string";

/**
 * The last texts by a number made of their ends. Most are ids of nodes: each message repeats some,
 * and making one text takes twenty times as long as comparing it.
 */
const lastTexts: string[] = new Array(256).fill("");
const lastTextBytesMax = 64;
/** For longer texts, the platform's decoder is faster than a loop. */
const loopedBytesMax = 96;
/** A reusable list of character codes for each length of a text. */
const codeLists: number[][] = [];

/** Reads values in the order in which they were written. Methods throw RangeError on bad bytes. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  /** Reads from `start` up to `end`; by default everything. */
  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** Whether everything was read. */
  get atEnd(): boolean {
    return this.#at === this.#end;
  }

  byte(): number {
    if (this.#at >= this.#end) throw new RangeError("it ends too early");
    return this.#bytes[this.#at++] as number;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new RangeError(`${value} is not a valid boolean`);
    return value === 1;
  }

  /** A whole number of at most `most`. */
  whole(most: number = Number.MAX_SAFE_INTEGER): number {
    let value = 0;
    for (let unit = 1;; unit *= 128) {
      const byte = this.byte();
      value += (byte & 127) * unit;
      if (value > most) throw new RangeError(`a number is over ${most}`);
      if (byte < 128) return value;
      if (unit > 2 ** 48) throw new RangeError("a number is too long");
    }
  }

  /** A view of the next bytes. */
  bytes(lengthMax: number): Uint8Array {
    const start = this.#pass(lengthMax);
    return this.#bytes.subarray(start, this.#at);
  }

  text(bytesMax: number): string {
    const start = this.#pass(bytesMax);
    return textOf(this.#bytes, start, this.#at);
  }

  /** Reads a list of at most `countMax` items. */
  list<Item>(countMax: number, read: () => Item): Item[] {
    const items: Item[] = [];
    for (let left = this.whole(countMax); left > 0; left--) items.push(read());
    return items;
  }

  /** Reads a length, and moves behind so many bytes. @returns where they begin */
  #pass(lengthMax: number): number {
    const length = this.whole(lengthMax);
    if (this.#at + length > this.#end) throw new RangeError("it ends too early");
    this.#at += length;
    return this.#at - length;
  }
}

/** The text of the bytes from `start` up to `end`, in UTF-8. @throws never */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length < 2 || length > lastTextBytesMax) return toString(bytes.subarray(start, end), "utf8");
  const place = ((bytes[end - 1] ?? 0) + 31 * (bytes[end - 2] ?? 0) + 7 * length) & 255;
  const last = lastTexts[place] ?? "";
  if (last.length === length && isText(bytes, start, last)) return last;
  return lastTexts[place] = toString(bytes.subarray(start, end), "utf8");
}

/** The text in a range of bytes; undefined unless it is short and ASCII. @throws never */
export function asciiOf(bytes: Uint8Array, start: number, end: number): string | undefined {
  const length = end - start;
  if (length > loopedBytesMax || end > bytes.length) return undefined;
  const codes = codeLists[length] ??= Array.from({ length }, () => 0);
  for (let at = 0; at < length; at++) {
    if ((codes[at] = bytes[start + at] as number) > 0x7f) return undefined;
  }
  return String.fromCharCode.apply(null, codes);
}

/** Whether this text begins at `start`. It is false for all texts beyond ASCII. */
function isText(bytes: Uint8Array, start: number, text: string): boolean {
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (bytes[start + at] !== code || code > 0x7f) return false;
  }
  return true;
}
