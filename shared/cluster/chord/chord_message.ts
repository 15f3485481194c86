// Messages of the protocol `/skyring/<group>/chord/1.0.0`, as CBOR. Positions follow from peer ids,
// so no message carries them, and nobody can claim another place. Every list has a limit.
//
//   neighbours {from}        -> neighbours {self, predecessor, successors, missed}, or absent
//   route      {key}         -> route {owns, before, after, predecessor, owners}, or absent
//   fingers    {}            -> fingers {fingers}, each node once, or absent
//   follows    {from}        notice: the sender has the receiver as its successor
//   look       {at}          notice: something changed next to the receiver, perhaps at this node

import { encode } from "cborg";
import * as v from "valibot";
import { readMessage } from "../../base/cbor.ts";
import type { NodeId } from "../../base/ids.ts";
import { chordSuccessors } from "../../base/chord_limits.ts";
import { addressesMax, replicasMax, rosterMembersMax } from "../../base/limits.ts";
import { nodeIdText } from "../consensus/register_value.ts";
import type { Contact, Neighbours } from "./member.ts";
import { positionOf } from "./position.ts";
import { type Route, routeNodesMax } from "./route.ts";

const contact = v.pipe(
  v.strictObject({
    peer: nodeIdText,
    addresses: v.pipe(v.array(v.pipe(v.string(), v.maxLength(256))), v.maxLength(addressesMax)),
  }),
  v.transform(({ peer, addresses }): Contact => ({ position: positionOf(peer), peer, addresses })),
);
const key = v.pipe(
  v.string(),
  v.regex(/^[0-9a-f]{64}$/),
  v.transform((digits) => BigInt(`0x${digits}`)),
);

const request = v.variant("kind", [
  v.strictObject({ kind: v.literal("neighbours"), from: v.nullable(contact) }),
  v.strictObject({ kind: v.literal("route"), key }),
  v.strictObject({ kind: v.literal("fingers") }),
  v.strictObject({ kind: v.literal("follows"), from: contact }),
  v.strictObject({ kind: v.literal("look"), at: v.nullable(contact) }),
]);

const reply = v.variant("kind", [
  v.strictObject({
    kind: v.literal("neighbours"),
    self: contact,
    predecessor: contact,
    successors: v.pipe(v.array(contact), v.maxLength(chordSuccessors)),
    missed: v.nullable(contact),
  }),
  v.strictObject({
    kind: v.literal("route"),
    owns: v.boolean(),
    predecessor: contact,
    before: v.pipe(v.array(contact), v.maxLength(routeNodesMax)),
    after: v.pipe(v.array(contact), v.maxLength(routeNodesMax)),
    owners: v.pipe(v.array(nodeIdText), v.maxLength(replicasMax)),
  }),
  v.strictObject({
    kind: v.literal("fingers"),
    fingers: v.pipe(v.array(nodeIdText), v.maxLength(rosterMembersMax)),
  }),
  v.strictObject({ kind: v.literal("absent") }),
]);

export type ChordRequest = v.InferOutput<typeof request>;

/** `missed`: a node between the asker and the one that answers, if that one knows any. */
export type ChordReply =
  | { readonly kind: "neighbours"; readonly missed: Contact | null } & Neighbours
  /** `owners`: who keeps the content there, by the answering node's roster, if it lies near. */
  | { readonly kind: "route"; readonly owners: readonly NodeId[] } & Route
  | { readonly kind: "fingers"; readonly fingers: readonly NodeId[] }
  /** The node is not on the ring. */
  | { readonly kind: "absent" };

/** Encodes a request, a reply or a notice. Placeholders are left out. @throws never */
export function encodeChord(message: ChordRequest | ChordReply): Uint8Array {
  return encode(plain(message));
}

/** @throws {SkyringError} bad_message */
export function decodeChordRequest(bytes: Uint8Array): ChordRequest {
  return readMessage(request, bytes, "message of the ring");
}

/** @throws {SkyringError} bad_message */
export function decodeChordReply(bytes: Uint8Array): ChordReply {
  return readMessage(reply, bytes, "message of the ring");
}

/** A position is sent only as a key, in 64 hex digits. */
function plain(value: unknown): unknown {
  if (typeof value === "bigint") return value.toString(16).padStart(64, "0");
  if (Array.isArray(value)) return value.filter((one) => one?.peer !== null).map(plain);
  if (value === null || typeof value !== "object") return value;
  const fields = Object.entries(value).filter(([name]) => name !== "position");
  return Object.fromEntries(fields.map(([name, field]) => [name, plain(field)]));
}
