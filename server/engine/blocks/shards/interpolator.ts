// Reed-Solomon by interpolation. Rows of bytes are the values of a polynomial over GF(256) at some
// points, and as many values as its degree plus one give all others. So one function encodes,
// decodes and repairs, and no matrix is inverted. The field's polynomial is 0x11d.
//
// Rows pass through the kernel (mix.wat) in strips that stay in the processor's cache. Its memory:
//
//   tables of the weights | a strip of each known row | a strip of up to three new rows

import { Buffer } from "node:buffer";
import { assert } from "../../../../shared/base/assert.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { mixWasm } from "./mix_wasm.ts";

/** Two tables of 16 bytes: the products of a weight with each low and each high nibble. */
const tableBytes = 32;
const stripBytes = 16 * KiB;
const knownMax = 20;
const rowsAt = 16 * KiB;
const outAt = rowsAt + knownMax * stripBytes;

/** The value of a polynomial at a point. Bytes that a row lacks at its end count as zeros. */
export interface Row {
  readonly point: number;
  readonly bytes: Uint8Array;
}

/** One call of the kernel for each strip. */
interface Pass {
  readonly rows: readonly Row[];
  readonly sums: 2 | 3;
  readonly tablesAt: number;
}

type Mix = (out: number, rows: number, rowBytes: number, tables: number, count: number) => void;

/** The kernel with its tables. It keeps nothing from one call to the next. */
export class Interpolator {
  readonly #powers = new Uint8Array(510);
  readonly #logs = new Uint8Array(256);
  readonly #tables = new Uint8Array(256 * tableBytes);
  readonly #memory: Uint8Array;
  readonly #mix: Readonly<Record<2 | 3, Mix>>;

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

  /** Fills the `wanted` rows from the `known` ones, whose points are distinct. */
  fill(wanted: readonly Row[], known: readonly Row[]): void {
    const points = known.map(({ point }) => point);
    assert(points.length <= knownMax && new Set(points).size === points.length, "distinct points");
    for (const { point, bytes } of wanted) {
      const same = known[points.indexOf(point)]?.bytes.subarray(0, bytes.length);
      if (same !== undefined) bytes.fill(0, same.length).set(same);
    }
    const unknown = wanted.filter(({ point }) => !points.includes(point));
    const passes = this.#passesOf(unknown, points);
    const rowBytes = Math.max(0, ...unknown.map(({ bytes }) => bytes.length));
    const memory = this.#memory;
    for (let from = 0; from < rowBytes; from += stripBytes) {
      for (const [index, { bytes }] of known.entries()) {
        const [strip, at] = [bytes.subarray(from, from + stripBytes), rowsAt + index * stripBytes];
        memory.set(strip, at);
        if (strip.length < stripBytes) memory.fill(0, at + strip.length, at + stripBytes);
      }
      for (const { rows, sums, tablesAt } of passes) {
        this.#mix[sums](outAt, rowsAt, stripBytes, tablesAt, known.length);
        for (const [index, { bytes }] of rows.entries()) {
          const [length, at] = [
            Math.min(stripBytes, bytes.length - from),
            outAt + index * stripBytes,
          ];
          if (length > 0) bytes.set(memory.subarray(at, at + length), from);
        }
      }
    }
  }

  /** Groups the rows for the kernel, and writes the tables of their weights. */
  #passesOf(unknown: readonly Row[], points: readonly number[]): Pass[] {
    const passes: Pass[] = [];
    for (let [left, tablesAt] = [[...unknown], 0]; left.length > 0;) {
      // A single sum costs as much as two, so four are made as two and two.
      const sums = left.length < 3 || left.length === 4 ? 2 : 3;
      const rows = left.splice(0, sums);
      passes.push({ rows, sums, tablesAt });
      for (const own of points.slice(1)) {
        assert(tablesAt + sums * tableBytes <= rowsAt, "the tables fit the memory");
        for (const [sum, { point }] of rows.entries()) {
          const from = this.#weightOf({ own, to: point }, points) * tableBytes;
          const table = this.#tables.subarray(from, from + tableBytes);
          this.#memory.set(table, tablesAt + sum * tableBytes);
        }
        tablesAt += sums * tableBytes;
      }
    }
    return passes;
  }

  /** Lagrange's weight of the value at `own` in the value at `to`, which is none of the points. */
  #weightOf(
    { own, to }: { readonly own: number; readonly to: number },
    points: readonly number[],
  ): number {
    let log = 0;
    for (const other of points) {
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
