// Ballots as bytes that sort like ballots:
//
//   epoch u32 | round u32 | node, UTF-8 | 00 | boot u32
//
// Nodes that compete for keys can use up 32 bits of rounds within days. Then the round's place is
// full of ones, and 48 bits of it follow.

import { Buffer } from "node:buffer";
import { textOf } from "../../../../shared/base/byte_reader.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import type { Ballot } from "../../../../shared/cluster/consensus/value.ts";

const roundBefore = 2 ** 32 - 1;
const longRoundBytes = 6;
/** Most ballots in a row name the same node. */
let last: { readonly node: string; readonly name: Uint8Array } = {
  node: "",
  name: new Uint8Array(0),
};

/** A ballot as bytes. @throws {RangeError} beyond 32 bits, or 48 for the round */
export function ballotBytes([epoch, round, node, boot]: Ballot): Uint8Array {
  const nameAt = round < roundBefore ? 8 : 8 + longRoundBytes;
  if (node !== last.node) last = { node, name: utf8Of(node) };
  const { name } = last;
  const nameEnd = nameAt + name.length;
  const bytes = Buffer.allocUnsafe(nameEnd + 5);
  bytes.writeUInt32BE(epoch, 0);
  bytes.writeUInt32BE(Math.min(round, roundBefore), 4);
  if (round >= roundBefore) bytes.writeUIntBE(round, 8, longRoundBytes);
  bytes.set(name, nameAt);
  bytes.writeUInt8(0, nameEnd);
  bytes.writeUInt32BE(boot, nameEnd + 1);
  return bytes;
}

/** The ballot of such bytes. @throws {RangeError} on fewer than 13 bytes */
export function ballotOf(bytes: Uint8Array): Ballot {
  const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const end = all.length - 5;
  const short = all.readUInt32BE(4);
  const isShort = short < roundBefore;
  const round = isShort ? short : all.readUIntBE(8, longRoundBytes);
  const node = asNodeId(textOf(bytes, isShort ? 8 : 8 + longRoundBytes, end));
  return [all.readUInt32BE(0), round, node, all.readUInt32BE(end + 1)];
}
