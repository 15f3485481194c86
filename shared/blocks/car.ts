// CAR files, version 1: a header, then blocks with their CIDs.
//
//   varint n | CBOR { version: 1, roots: [CID] } | ( varint n | CID | block )*
//
// Source: ipld.io/specs/transport/car/carv1.

import { fromString } from "uint8arrays/from-string";
import type { Cid } from "../base/ids.ts";
import { cidBytes, cidToBytes } from "./cid.ts";
import { varintOf } from "./dag_node.ts";

const text = (word: string) => [0x60 + word.length, ...fromString(word)];
/** A CBOR map of two, up to the first root: tag 42, then bytes that begin with a zero. */
const beforeRoot = [0xa2, ...text("roots"), 0x81, 0xd8, 42];
const afterRoot = [...text("version"), 1];

/** The first bytes of a CAR with one root. @throws never */
export function encodeCarHeader(root: Cid): Uint8Array {
  return headerOf(cidToBytes(root));
}

/** A CAR without blocks whose root is the empty identity CID: the answer to a probe. */
export function encodeCarProbe(): Uint8Array {
  return headerOf(Uint8Array.of(1, 0x55, 0, 0));
}

/** What comes before the bytes of a block. @throws never */
export function encodeCarSection(cid: Cid, blockBytes: number): Uint8Array {
  return Uint8Array.of(...varintOf(cidBytes + blockBytes), ...cidToBytes(cid));
}

function headerOf(root: Uint8Array): Uint8Array {
  const length = root.length + 1;
  const bytes = length < 24 ? [0x40 + length] : [0x58, length];
  const map = [...beforeRoot, ...bytes, 0, ...root, ...afterRoot];
  return Uint8Array.of(...varintOf(map.length), ...map);
}
