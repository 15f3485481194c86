// Reed-Solomon by interpolation. Rows of bytes are the values of a polynomial over GF(256) at some
// points, and as many values as its degree plus one give all others. So one function encodes,
// decodes and repairs, and no matrix is inverted. The field's polynomial is 0x11d.
//
// The kernel (mix.wat) has one memory:   tables of the weights | rows | the value that was asked for

import { Buffer } from "node:buffer";
import { assert } from "../../../../shared/base/assert.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { mixWasm } from "./mix_wasm.ts";

/** Two tables of 16 bytes: the products of a weight with each low and each high nibble. */
const tableBytes = 32;
const rowsAt = 1024;
/** Rows are padded, so together they may be a little longer than a block. */
const outAt = rowsAt + blockBytesMax + 4096;

type Mix = (out: number, rows: number, rowBytes: number, tables: number, count: number) => void;

/** One polynomial at a time. Nothing may wait between load() and the last valueAt(). */
export class Polynomial {
  readonly #powers = new Uint8Array(510);
  readonly #logs = new Uint8Array(256);
  readonly #tables = new Uint8Array(256 * tableBytes);
  readonly #memory: Uint8Array;
  readonly #mix: Mix;
  #points: readonly number[] = [];
  #rowBytes = 0;

  constructor() {
    const module = new WebAssembly.Module(Buffer.from(mixWasm, "base64"));
    const { exports } = new WebAssembly.Instance(module);
    this.#memory = new Uint8Array((exports.memory as WebAssembly.Memory).buffer);
    this.#mix = exports.mix as Mix;
    for (let at = 0, value = 1; at < 255; at++, value = (value << 1) ^ (value & 0x80 ? 0x11d : 0)) {
      this.#powers[at] = this.#powers[at + 255] = value;
      this.#logs[value] = at;
    }
    for (let at = 0; at < this.#tables.length; at++) {
      this.#tables[at] = this.#times(at >> 5, at & 16 ? (at & 15) << 4 : at & 15);
    }
  }

  /**
   * Takes the values at distinct `points`, each of `rowBytes`, a multiple of 64. The pieces are
   * laid end to end and padded with zeros, so one leaf gives all rows.
   */
  load(
    pieces: readonly Uint8Array[],
    { points, rowBytes }: { readonly points: readonly number[]; readonly rowBytes: number },
  ): void {
    const end = rowsAt + points.length * rowBytes;
    assert(end <= outAt && outAt + rowBytes <= this.#memory.length, "the rows fit the memory");
    assert(new Set(points).size === points.length, "the points are distinct");
    [this.#points, this.#rowBytes] = [points, rowBytes];
    let at = rowsAt;
    for (const piece of pieces) {
      this.#memory.set(piece, at);
      at += piece.length;
    }
    this.#memory.fill(0, at, end);
  }

  /** The value at a point, as a view that is valid until the next call. */
  valueAt(point: number): Uint8Array {
    const [points, rowBytes] = [this.#points, this.#rowBytes];
    const known = points.indexOf(point);
    const start = known >= 0 ? rowsAt + known * rowBytes : outAt;
    if (known < 0) {
      for (const [index, own] of points.entries()) {
        const table = this.#weightOf(own, point) * tableBytes;
        this.#memory.set(this.#tables.subarray(table, table + tableBytes), index * tableBytes);
      }
      this.#mix(outAt, rowsAt, rowBytes, 0, points.length);
    }
    return this.#memory.subarray(start, start + rowBytes);
  }

  /** Lagrange's weight of the value at `own` in the value at `to`, which is no known point. */
  #weightOf(own: number, to: number): number {
    let log = 0;
    for (const other of this.#points) {
      if (other !== own) log += 255 + this.#log(to ^ other) - this.#log(own ^ other);
    }
    return this.#powers[log % 255] as number;
  }

  #times(one: number, other: number): number {
    return one && other && this.#powers[this.#log(one) + this.#log(other)] as number;
  }

  #log(value: number): number {
    return this.#logs[value] as number;
  }
}
