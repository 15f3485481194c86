// CBOR for the items that records consist of: whole numbers, ASCII text, bytes, lists and objects.
// Each change of a name encodes and decodes several records, and the library allocates a token for
// every item. Other items are rare, and go to the library.
//
// Invariant: bytes and results are exactly those of the library's encode() and decode().
// Source: RFC 8949, 3.1 and 4.2.3

import { decodeFirst, encode } from "cborg";
import { textOf } from "./byte_reader.ts";
import { ByteWriter } from "./byte_writer.ts";

const major = { whole: 0x00, bytes: 0x40, text: 0x60, list: 0x80, map: 0xa0 } as const;
/** Items that are one byte each, starting at `firstConstant`. */
const constants: readonly unknown[] = [false, true, null];
const firstConstant = 0xf4;
const ordinaryProperty = { configurable: true, enumerable: true, writable: true };
const ascii = /^[\0-\x7f]*$/;

/** Encodes an item without cycles. The result may share its buffer with other data. */
export function encodePlain(item: unknown): Uint8Array {
  const out = new ByteWriter(256);
  write(out, item);
  return out.done();
}

function write(out: ByteWriter, item: unknown): void {
  if (typeof item === "string") return out.text(item, writeTextHead);
  if (Number.isSafeInteger(item) && (item as number) >= 0) {
    return writeHead(out, major.whole, item as number);
  }
  if (constants.includes(item)) return out.byte(firstConstant + constants.indexOf(item));
  if (item instanceof Uint8Array) {
    writeHead(out, major.bytes, item.length);
    return out.append(item);
  }
  if (Array.isArray(item)) {
    writeHead(out, major.list, item.length);
    for (let at = 0; at < item.length; at++) write(out, item[at]);
    return;
  }
  const keys = item && Object.getPrototypeOf(item) === Object.prototype && Object.keys(item);
  if (!Array.isArray(keys) || !ascii.test(keys.join(""))) return out.append(encode(item));
  writeHead(out, major.map, keys.length);
  for (const key of keys.sort(shortestFirst)) {
    write(out, key);
    write(out, (item as Record<string, unknown>)[key]);
  }
}

function shortestFirst(one: string, other: string): number {
  return one.length - other.length || (one < other ? -1 : 1);
}

function writeTextHead(out: ByteWriter, length: number): void {
  writeHead(out, major.text, length);
}

/** A number below 24 lies in the first byte. Others follow it in 1, 2, 4 or 8 bytes. */
function writeHead(out: ByteWriter, type: number, count: number): void {
  if (count < 24) return out.byte(type | count);
  const size = count < 2 ** 8 ? 0 : count < 2 ** 16 ? 1 : count < 2 ** 32 ? 2 : 3;
  out.byte(type | 24 + size);
  for (let at = (1 << size) - 1; at >= 0; at--) {
    out.byte(at < 4 ? count >>> 8 * at & 255 : count / 2 ** 32 >>> 8 * (at - 4) & 255);
  }
}

interface Cursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** Decodes exactly one item from untrusted bytes. @throws {Error} if they are not CBOR */
export function decodePlain(bytes: Uint8Array): unknown {
  const from = { bytes, at: 0 };
  const item = read(from);
  if (from.at !== bytes.length) throw new RangeError("it does not end after one item");
  return item;
}

function read(from: Cursor): unknown {
  const { bytes, at: start } = from;
  const first = bytes[from.at++];
  if (first === undefined) throw new RangeError("it ends too early");
  if (first >= firstConstant && first < firstConstant + constants.length) {
    return constants[first - firstConstant];
  }
  const count = readCount(from, first & 0x1f);
  const type = Number.isSafeInteger(count) ? first & 0xe0 : undefined;
  if (type === major.whole) return count;
  if (type === major.list) return readList(from, count);
  if (type === major.map) return readMap(from, count);
  if (type === major.bytes) return new Uint8Array(bytes.subarray(from.at, from.at += count));
  if (type === major.text && from.at + count <= bytes.length) {
    const text = count === 1
      ? String.fromCharCode(bytes[from.at++] as number)
      : textOf(bytes, from.at, from.at += count);
    if (ascii.test(text) && text.length === count) return text;
  }
  const [item, rest] = decodeFirst(bytes.subarray(start));
  from.at = bytes.length - rest.length;
  return item;
}

/** The reverse of writeHead(). @returns NaN if the item has no count, or is cut off */
function readCount(from: Cursor, low: number): number {
  if (low < 24) return low;
  if (low > 27) return NaN;
  let count = 0;
  for (let left = 1 << low - 24; left > 0; left--) {
    count = count * 256 + (from.bytes[from.at++] ?? NaN);
  }
  return count;
}

function readList(from: Cursor, count: number): unknown[] {
  const list: unknown[] = [];
  while (list.length < count) list.push(read(from));
  return list;
}

function readMap(from: Cursor, count: number): Record<string, unknown> {
  const map: Record<string, unknown> = {};
  for (let left = count; left > 0; left--) {
    const key = read(from);
    if (typeof key !== "string") throw new TypeError("a key is not text");
    const value = read(from);
    if (key !== "__proto__") map[key] = value;
    else Object.defineProperty(map, key, { value, ...ordinaryProperty });
  }
  return map;
}
