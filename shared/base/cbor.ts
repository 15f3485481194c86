// Checks CBOR that came from a disk or a peer.

import * as v from "valibot";
import { SkyringError } from "./errors.ts";
import { decodePlain } from "./plain_cbor.ts";

/** What the bytes hold; undefined when they are not CBOR, which no schema takes. @throws never */
export function decodeCbor(bytes: Uint8Array): unknown {
  try {
    return decodePlain(bytes);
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
