// Writes numbers, texts and bytes one after another into an array that grows. byte_reader.ts reads
// them in the same order. Messages and rows that are written thousands of times a second use it:
// CBOR with a schema takes about ten times as long.

import { allocUnsafe } from "uint8arrays/alloc";
import { fromString } from "uint8arrays/from-string";

/** A byte has seven bits of a whole number. The eighth bit says that more follow. */
const more = 128;

type WriteLength = (out: ByteWriter, length: number) => void;
const writeWhole: WriteLength = (out, length) => out.whole(length);

/** Appends values. Call done() at the end. @throws never */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(capacity = 512) {
    this.#bytes = allocUnsafe(capacity);
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  flag(value: boolean): void {
    this.byte(value ? 1 : 0);
  }

  /** A whole number from 0 to 2^53 - 1, in 1 to 8 bytes, low bits first. */
  whole(value: number): void {
    this.#reserve(8);
    let rest = value;
    while (rest >= more) {
      this.#bytes[this.#length++] = rest & 127 | more;
      rest = Math.floor(rest / more);
    }
    this.#bytes[this.#length++] = rest;
  }

  bytes(value: Uint8Array): void {
    this.whole(value.length);
    this.append(value);
  }

  /** Bytes without their length. */
  append(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** A text in UTF-8, after its length. `writeLength` may give that another form. */
  text(value: string, writeLength: WriteLength = writeWhole): void {
    const { length } = value;
    const start = this.#length;
    writeLength(this, length);
    this.#reserve(length);
    const bytes = this.#bytes;
    const first = this.#length;
    for (let at = 0; at < length; at++) {
      const code = value.charCodeAt(at);
      if (code > 0x7f) {
        const encoded = fromString(value, "utf8");
        this.#length = start;
        writeLength(this, encoded.length);
        return this.append(encoded);
      }
      bytes[first + at] = code;
    }
    this.#length += length;
  }

  /** All that was written. */
  done(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Begins again in the same memory, which overwrites what done() gave. */
  reset(): this {
    this.#length = 0;
    return this;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = allocUnsafe(Math.max(needed, 2 * this.#bytes.length));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}
