// Values and ballots as bytes, in messages and in rows on disk. A head is a value without its
// content, as catalogs have it.

import { decode } from "cborg";
import * as v from "valibot";
import { ByteReader } from "../../base/byte_reader.ts";
import type { Mutable } from "../../base/mutable.ts";
import { ByteWriter } from "../../base/byte_writer.ts";
import { asNodeId } from "../../base/ids.ts";
import {
  recentVersionsMax,
  registerContentBytesMax,
  requestMarkCharactersMax,
  requestMarksMax,
  valueBytesMax,
} from "../../base/limits.ts";
import { registerValue } from "../../formats/v0_0/register_value.ts";
import { strictCbor } from "./roster_codec.ts";
import type { Ballot, Value } from "./value.ts";

/** The base58 text of a peer id has 52 characters. */
const nodeIdBytesMax = 128;
/** First byte of a stored value. Older ones are CBOR maps, which begin with another byte. */
const storedFormat = 1;

/** Appends a ballot. @throws never */
export function writeBallot(out: ByteWriter, ballot: Ballot): void {
  out.whole(ballot[0]);
  out.whole(ballot[1]);
  out.text(ballot[2]);
  out.whole(ballot[3]);
}

/** @throws {RangeError} on other bytes */
export function readBallot(from: ByteReader): Ballot {
  const epoch = from.whole();
  const round = from.whole();
  const node = from.text(nodeIdBytesMax);
  if (node === "") throw new RangeError("a ballot names no node");
  return [epoch, round, asNodeId(node), from.whole()];
}

/** Appends a value, without its content if `head`. @throws never */
export function writeValue(
  out: ByteWriter,
  value: Value,
  { head }: { readonly head: boolean } = { head: false },
): void {
  const { version, n, stamp, deleted, recent, requests, body, content } = value;
  writeBallot(out, version);
  out.whole(n);
  out.whole(stamp[0]);
  out.whole(stamp[1]);
  out.flag(deleted);
  out.whole(recent.length);
  for (const each of recent) writeBallot(out, each);
  out.flag(requests !== undefined);
  if (requests !== undefined) {
    out.whole(requests.length);
    for (const each of requests) out.text(each);
  }
  out.bytes(body);
  const carried = head ? undefined : content;
  out.flag(carried !== undefined);
  if (carried !== undefined) out.bytes(carried);
}

/** The first fields of a value. */
export type ValueStart = Pick<Value, "version" | "n" | "stamp" | "deleted">;

function readStart(from: ByteReader): ValueStart {
  const version = readBallot(from);
  const n = from.whole();
  const stamp = [from.whole(), from.whole()] as const;
  return { version, n, stamp, deleted: from.flag() };
}

/** @throws {RangeError} on other bytes */
export function readValue(from: ByteReader): Value {
  const { version, n, stamp, deleted } = readStart(from);
  const recent = from.list(recentVersionsMax, () => readBallot(from));
  const requests = from.flag()
    ? from.list(requestMarksMax, () => from.text(requestMarkCharactersMax))
    : undefined;
  const body = from.bytes(valueBytesMax);
  const value: Mutable<Value> = { version, n, stamp, deleted, recent, body };
  if (from.flag()) value.content = from.bytes(registerContentBytesMax);
  if (requests !== undefined) value.requests = requests;
  return value;
}

/** A value as stored in a row. @throws never */
export function encodeValue(stored: Value): Uint8Array {
  const bytes = stored.body.length + (stored.content?.length ?? 0);
  const out = new ByteWriter(bytes + 96 + 72 * stored.recent.length);
  out.byte(storedFormat);
  writeValue(out, stored);
  return out.done();
}

/** @throws {Error} when the bytes are no value: the database is corrupt */
export function decodeValue(bytes: Uint8Array): Value {
  if (bytes[0] !== storedFormat) return v.parse(registerValue, decode(bytes, strictCbor));
  const from = new ByteReader(bytes);
  from.byte();
  return readValue(from);
}

/** The start of a stored value. @throws as decodeValue() */
export function decodeValueStart(bytes: Uint8Array): ValueStart {
  if (bytes[0] !== storedFormat) return decodeValue(bytes);
  const from = new ByteReader(bytes);
  from.byte();
  return readStart(from);
}

/** Appends an item that may be missing. @throws never */
export function writeNullable<Item>(
  out: ByteWriter,
  item: Item | null,
  write: (out: ByteWriter, item: Item) => void,
): void {
  out.flag(item !== null);
  if (item !== null) write(out, item);
}

/** @throws {RangeError} on other bytes */
export function readNullable<Item>(
  from: ByteReader,
  read: (from: ByteReader) => Item,
): Item | null {
  return from.flag() ? read(from) : null;
}
