// The messages with which a node that receives an upload tells an owner to fetch a leaf from
// another owner.
//
//   order   cid[36] | the source's node ID in ASCII        reply   u8: 1 if the leaf is stored

import { joined } from "../base/bytes.ts";
import { asNodeId, type Cid, type NodeId } from "../base/ids.ts";
import { cidBytes, cidToBytes, parseCidBytes } from "../blocks/cid.ts";

/** An order to fetch the leaf `cid` from `source`, and to store it. */
export interface CopyOrder {
  readonly cid: Cid;
  readonly source: NodeId;
}

/** The bytes of an order. */
export function encodeCopyOrder({ cid, source }: CopyOrder): Uint8Array {
  return joined([cidToBytes(cid), new TextEncoder().encode(source)]);
}

/** Reads an order, whose source may be any text. Undefined unless it names a whole leaf. */
export function decodeCopyOrder(bytes: Uint8Array): CopyOrder | undefined {
  const parsed = parseCidBytes(bytes.subarray(0, cidBytes));
  if (!parsed.ok || parsed.codec !== "raw") return undefined;
  return { cid: parsed.cid, source: asNodeId(new TextDecoder().decode(bytes.subarray(cidBytes))) };
}

/** The bytes of the reply to an order. */
export function encodeCopyReply(isStored: boolean): Uint8Array {
  return Uint8Array.of(isStored ? 1 : 0);
}

/** Whether a reply confirms the copy. */
export function decodeCopyReply(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 1;
}
