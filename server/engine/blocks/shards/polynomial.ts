// Reed-Solomon by interpolation. Rows of bytes are the values of a polynomial over GF(256) at some
// points, and as many values as its degree plus one give all others. So one function encodes,
// decodes and repairs, and no matrix is inverted. The field's polynomial is 0x11d.
//
// The kernel (mix.wat) has one memory:   tables of the weights | rows | up to three values that it has computed

import { Buffer } from "node:buffer";
import { assert } from "../../../../shared/base/assert.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { mixWasm } from "./mix_wasm.ts";

/** Two tables of 16 bytes: the products of a weight with each low and each high nibble. */
const tableBytes = 32;
const rowsAt = 4096;
/** Rows are padded, so together they may be a little longer than a block. */
const outAt = rowsAt + blockBytesMax + 4096;

type Mix = (out: number, rows: number, rowBytes: number, tables: number, count: number) => void;

/** One polynomial at a time. Nothing may wait between load() and valuesAt(). */
export class Polynomial {
  readonly #powers = new Uint8Array(510);
  readonly #logs = new Uint8Array(256);
  readonly #tables = new Uint8Array(256 * tableBytes);
  readonly #memory: Uint8Array;
  readonly #mix: Readonly<Record<2 | 3, Mix>>;
  #points: readonly number[] = [];
  #rowBytes = 0;

  constructor() {
    const module = new WebAssembly.Module(Buffer.from(mixWasm, "base64"));
    const { exports } = new WebAssembly.Instance(module);
    this.#memory = new Uint8Array((exports.memory as WebAssembly.Memory).buffer);
    this.#mix = { 2: exports.mix2 as Mix, 3: exports.mix3 as Mix };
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
    assert(end <= outAt && outAt + 3 * rowBytes <= this.#memory.length, "the rows fit the memory");
    assert(new Set(points).size === points.length, "the points are distinct");
    [this.#points, this.#rowBytes] = [points, rowBytes];
    let at = rowsAt;
    for (const piece of pieces) {
      this.#memory.set(piece, at);
      at += piece.length;
    }
    this.#memory.fill(0, at, end);
  }

  /** Gives `take` the value at each point, in any order, as a view that is valid during the call. */
  valuesAt(points: readonly number[], take: (value: Uint8Array, index: number) => void): void {
    const rowBytes = this.#rowBytes;
    const rowAt = (start: number, row: number) =>
      this.#memory.subarray(start + row * rowBytes, start + (row + 1) * rowBytes);
    const unknown: number[] = [];
    for (const [index, point] of points.entries()) {
      const known = this.#points.indexOf(point);
      if (known >= 0) take(rowAt(rowsAt, known), index);
      else unknown.push(index);
    }
    while (unknown.length > 0) {
      // A single sum costs as much as two, so four are made as two and two.
      const sums = unknown.length < 3 || unknown.length === 4 ? 2 : 3;
      const some = unknown.splice(0, sums);
      for (const [sum, index] of some.entries()) {
        this.#setWeights(points[index] as number, { sum, sums });
      }
      this.#mix[sums](outAt, rowsAt, rowBytes, 0, this.#points.length);
      for (const [sum, index] of some.entries()) take(rowAt(outAt, sum), index);
    }
  }

  /** Makes one of the kernel's sums the value at a point. */
  #setWeights(point: number, { sum, sums }: { readonly sum: number; readonly sums: number }): void {
    for (const [row, own] of this.#points.slice(1).entries()) {
      const from = this.#weightOf(own, point) * tableBytes;
      const to = (row * sums + sum) * tableBytes;
      this.#memory.set(this.#tables.subarray(from, from + tableBytes), to);
    }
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
