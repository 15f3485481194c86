// CBOR that came from a disk or a peer, and plain lists as CBOR.

import { decode } from "cborg";
import * as v from "valibot";
import { ByteWriter } from "./byte_writer.ts";
import { SkyringError } from "./errors.ts";

/** What the bytes hold; undefined when they are not CBOR, which no schema takes. @throws never */
export function decodeCbor(bytes: Uint8Array): unknown {
  try {
    return decode(bytes);
  } catch {
    return undefined; // the schema refuses it
  }
}

/** Whether a decoded item is a whole number in a range. @throws never */
export function isWhole(
  read: unknown,
  least: number,
  most: number = Number.MAX_SAFE_INTEGER,
): read is number {
  return Number.isSafeInteger(read) && (read as number) >= least && (read as number) <= most;
}

/** Whether a decoded item is a text of at most this length. @throws never */
export function isText(read: unknown, lengthMax: number): read is string {
  return typeof read === "string" && read.length <= lengthMax;
}

/** The schema of a byte string with exactly this length. */
export function bytesOf(length: number): v.GenericSchema<Uint8Array> {
  return v.custom((value) => value instanceof Uint8Array && value.length === length);
}

/** The message in a peer's bytes. @throws {SkyringError} bad_message */
export function readMessage<Schema extends v.GenericSchema>(
  schema: Schema,
  bytes: Uint8Array,
  what: string,
): v.InferOutput<Schema> {
  const parsed = v.safeParse(schema, decodeCbor(bytes));
  if (parsed.success) return parsed.output;
  const text = `Cannot read ${what}: ${parsed.issues[0].message}`;
  throw new SkyringError("bad_message", text);
}

/** A whole number from 0 to 2^53 - 1, a text, or a list of such items. */
export type PlainItem = number | string | readonly PlainItem[];

/**
 * The same bytes as the library's encode(), in a fifth of its time: each node needs three of these
 * for each name that changes. Source: RFC 8949, 3.1 and 4.2.1 @throws never
 */
export function encodePlain(item: PlainItem): Uint8Array {
  const out = new ByteWriter(128);
  writePlain(out, item);
  return out.done();
}

const majorType = { whole: 0x00, text: 0x60, list: 0x80 } as const;

function writePlain(out: ByteWriter, item: PlainItem): void {
  if (typeof item === "number") return writeHead(out, majorType.whole, item);
  if (typeof item === "string") return out.text(item, writeTextHead);
  writeHead(out, majorType.list, item.length);
  for (let at = 0; at < item.length; at++) writePlain(out, item[at] as PlainItem);
}

function writeTextHead(out: ByteWriter, length: number): void {
  writeHead(out, majorType.text, length);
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
