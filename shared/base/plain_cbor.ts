// Encodes and decodes the CBOR items that records consist of: whole numbers, texts, lists, and maps
// with ASCII keys. Every change of a name does both several times, and the library allocates a
// token for each item and a string for each character. It still handles all other items.
//
// Invariant: bytes and values are exactly those of the library's encode() and decode().
// Source: RFC 8949, 3.1 and 4.2.3

import { decodeFirst, encode } from "cborg";
import { asciiOf } from "./byte_reader.ts";
import { ByteWriter } from "./byte_writer.ts";

const majorType = { whole: 0x00, text: 0x60, list: 0x80, map: 0xa0 } as const;
const simple = { false: 0xf4, true: 0xf5, null: 0xf6 } as const;
/** A smaller number is stored in an item's first byte. Others follow it in 1, 2, 4 or 8 bytes. */
const inlineLimit = 24;
const majorTypeMask = 0xe0;
const ordinaryProperty = { configurable: true, enumerable: true, writable: true } as const;

interface Cursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** @param capacity the expected length @throws {Error} for a value that CBOR cannot represent */
export function encodePlain(item: unknown, capacity = 128): Uint8Array {
  const out = new ByteWriter(capacity);
  writeItem(out, item);
  return out.done();
}

/** @throws {Error} unless the bytes are exactly one item */
export function decodePlain(bytes: Uint8Array): unknown {
  const cursor = { bytes, at: 0 };
  const item = readItem(cursor);
  if (cursor.at !== bytes.length) throw new RangeError("Cannot decode CBOR: bytes follow its end");
  return item;
}

function writeItem(out: ByteWriter, item: unknown): void {
  if (typeof item === "string") return out.text(item, writeTextHead);
  if (typeof item === "number" && item >= 0 && Number.isSafeInteger(item)) {
    return writeHead(out, majorType.whole, item);
  }
  if (typeof item === "boolean") return out.byte(item ? simple.true : simple.false);
  if (item === null) return out.byte(simple.null);
  if (Array.isArray(item)) {
    writeHead(out, majorType.list, item.length);
    for (let at = 0; at < item.length; at++) writeItem(out, item[at]);
    return;
  }
  const keys = plainKeysOf(item);
  if (keys === undefined) return out.append(encode(item));
  writeHead(out, majorType.map, keys.length);
  for (const key of keys) {
    out.text(key, writeTextHead);
    writeItem(out, (item as Readonly<Record<string, unknown>>)[key]);
  }
}

/** The keys of a plain object in canonical order, if all of them are ASCII. */
function plainKeysOf(item: unknown): readonly string[] | undefined {
  if (typeof item !== "object" || Object.getPrototypeOf(item) !== Object.prototype) return;
  const keys = Object.keys(item as object);
  if (keys.some((key) => /\P{ASCII}/u.test(key))) return;
  return keys.sort((one, other) => one.length - other.length || (one < other ? -1 : 1));
}

function writeTextHead(out: ByteWriter, length: number): void {
  writeHead(out, majorType.text, length);
}

function writeHead(out: ByteWriter, type: number, count: number): void {
  if (count < inlineLimit) return out.byte(type | count);
  const size = count < 2 ** 8 ? 0 : count < 2 ** 16 ? 1 : count < 2 ** 32 ? 2 : 3;
  out.byte(type | inlineLimit + size);
  for (let at = (1 << size) - 1; at >= 0; at--) {
    out.byte(at < 4 ? count >>> 8 * at & 255 : count / 2 ** 32 >>> 8 * (at - 4) & 255);
  }
}

function readItem(cursor: Cursor): unknown {
  const { bytes, at: start } = cursor;
  const plain = readPlain(cursor);
  if (plain !== undefined) return plain;
  const [item, rest] = decodeFirst(bytes.subarray(start));
  cursor.at = bytes.length - rest.length;
  return item;
}

/** @returns undefined for an item that only the library can decode or refuse */
function readPlain(cursor: Cursor): unknown {
  const first = cursor.bytes[cursor.at++];
  if (first === undefined) return;
  if (first === simple.null) return null;
  if (first === simple.true || first === simple.false) return first === simple.true;
  const count = readCount(cursor, first & ~majorTypeMask);
  if (count === undefined) return;
  switch (first & majorTypeMask) {
    case majorType.whole:
      return count;
    case majorType.text:
      return asciiOf(cursor.bytes, cursor.at, cursor.at += count);
    case majorType.list: {
      const items: unknown[] = [];
      while (items.length < count) items.push(readItem(cursor));
      return items;
    }
    case majorType.map:
      return readMap(cursor, count);
  }
}

function readCount(cursor: Cursor, minor: number): number | undefined {
  if (minor < inlineLimit) return minor;
  const end = cursor.at + 2 ** (minor - inlineLimit);
  if (minor > inlineLimit + 3 || end > cursor.bytes.length) return;
  let count = 0;
  while (cursor.at < end) count = count * 256 + (cursor.bytes[cursor.at++] as number);
  return Number.isSafeInteger(count) ? count : undefined;
}

function readMap(cursor: Cursor, count: number): Record<string, unknown> {
  const map: Record<string, unknown> = {};
  for (let left = count; left > 0; left--) {
    const key = readItem(cursor);
    if (typeof key !== "string") throw new TypeError("Cannot decode CBOR: a key is not a text");
    const value = readItem(cursor);
    // An assignment to this key would change the object's prototype.
    if (key !== "__proto__") map[key] = value;
    else Object.defineProperty(map, key, { value, ...ordinaryProperty });
  }
  return map;
}
