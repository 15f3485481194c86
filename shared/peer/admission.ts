// Admission: two connected peers prove that they know the group secret, over
// `/skyring/<group>/admission/1.0.0`, one message per frame, the dialler first:
//
//   dialler -> hello      { nonce, boot, role, speaks, start?, ticket? }
//           <- challenge  { nonce, boot, speaks, start? }
//           -> proof      { macs }         one per secret it knows, newest first
//           <- welcome    { macs }         or refused { reason }
//           -> done       {}               or refused { reason }
//
// A proof is an HMAC over the roles, protocol, group, peer ids (which noise has checked), nonces
// and boot ids. So it is worthless on another connection, for another peer, or sent back. Versions
// are compared before any proof, and both sides log both. This file is pure:
// server/platform/net/admission/admission.ts has keys and nonces.

import { decode, encode } from "cborg";
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import * as v from "valibot";
import { assert } from "../base/assert.ts";
import { bytesOf } from "../base/cbor.ts";
import { admissionMessageBytesMax } from "../base/limits.ts";
import { speaksShape } from "./speech.ts";
import { bootShape, proofShape, startShape } from "./start_proof.ts";

/** Bytes of a nonce, of a key and of a proof. */
export const nonceBytes = 32;
export const groupKeyBytes = 32;
const macBytes = 32;
/** A node may have two secrets at once: the new one and the one that it replaces. */
export const secretsMax = 2;

/** Why a peer was not admitted. Both sides log it. */
export const refusalReasons = [
  "no_secret", // this node has a secret, and the peer proved none
  "wrong_secret", // no proof matches
  "not_loopback", // the same, to a peer on another machine
  "bad_ticket",
  "expired_ticket",
  "other_version", // its protocols or features do not fit (speech.ts)
  "copied_identity", // the same peer id is connected under another boot id
  "restored_disk", // a later start of this peer id is known, so it lost its later votes
  "too_many_connections",
  "penalty", // a tab misbehaved and is blocked for a while
  "other_group", // the peer does not speak this group's admission
  "bad_message",
  "timeout",
] as const;
export type RefusalReason = typeof refusalReasons[number];

/** The reasons that mean that two nodes have no secret in common. */
export const secretRefusals: readonly RefusalReason[] = [
  "no_secret",
  "wrong_secret",
];

const macs = v.pipe(v.array(bytesOf(macBytes)), v.maxLength(secretsMax));

const ticketShape = v.strictObject({
  expiresAt: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  mac: bytesOf(macBytes),
});

const messageShape = v.variant("t", [
  v.object({
    t: v.literal("hello"),
    nonce: bytesOf(nonceBytes),
    boot: bootShape,
    role: v.picklist(["member", "tab"]),
    speaks: v.optional(speaksShape),
    start: v.optional(startShape),
    ticket: v.optional(ticketShape),
  }),
  v.object({
    t: v.literal("challenge"),
    nonce: bytesOf(nonceBytes),
    boot: bootShape,
    speaks: v.optional(speaksShape),
    start: v.optional(startShape),
  }),
  v.strictObject({ t: v.literal("proof"), macs }),
  v.strictObject({ t: v.literal("welcome"), macs }),
  v.strictObject({ t: v.literal("done") }),
  v.strictObject({
    t: v.literal("refused"),
    reason: v.picklist(refusalReasons),
    // The protocol of the refusing side, with other_version.
    speaks: v.optional(speaksShape),
    // With copied_identity and restored_disk: a node believes only its own signature.
    proof: v.optional(proofShape),
  }),
]);

/** One message of the exchange. */
export type AdmissionMessage = v.InferOutput<typeof messageShape>;
/** A tab's permit, made by a node for one peer id. `expiresAt` is ms since the epoch. */
export type Ticket = v.InferOutput<typeof ticketShape>;

/** What both sides know after hello and challenge. */
export interface Transcript {
  readonly group: string;
  readonly role: "member" | "tab";
  readonly diallerId: string;
  readonly acceptorId: string;
  readonly diallerNonce: Uint8Array;
  readonly acceptorNonce: Uint8Array;
  readonly diallerBoot: string;
  readonly acceptorBoot: string;
}

/** Compares in constant time; nodes use node:crypto. */
export type Equal = (left: Uint8Array, right: Uint8Array) => boolean;

/** The name of the admission protocol of a group. */
export function admissionProtocol(group: string): string {
  return `/skyring/${group}/admission/1.0.0`;
}

/** A message as bytes. */
export function encodeAdmission(message: AdmissionMessage): Uint8Array {
  const bytes = encode(message);
  assert(bytes.length <= admissionMessageBytesMax, "an admission message must fit its limit");
  return bytes;
}

/** Reads a message; undefined when it is not valid. @throws never */
export function decodeAdmission(bytes: Uint8Array): AdmissionMessage | undefined {
  if (bytes.length > admissionMessageBytesMax) return undefined;
  try {
    const decoded: unknown = decode(bytes, { strict: true, rejectDuplicateMapKeys: true });
    const parsed = v.safeParse(messageShape, decoded);
    return parsed.success ? parsed.output : undefined;
  } catch (thrown) {
    // cborg throws an Error for malformed input. Anything else is a bug of ours.
    if (thrown instanceof Error) return undefined;
    throw thrown;
  }
}

/** The proof of one side under one key. @returns Uint8Array[32]. Source: RFC 2104, RFC 8949 4.2 */
export function proofOf(
  transcript: Transcript,
  options: { readonly key: Uint8Array; readonly side: "dialler" | "acceptor" },
): Uint8Array {
  const said = encode([
    "skyring proof",
    options.side,
    transcript.role,
    admissionProtocol(transcript.group),
    transcript.group,
    transcript.diallerId,
    transcript.acceptorId,
    transcript.diallerNonce,
    transcript.acceptorNonce,
    transcript.diallerBoot,
    transcript.acceptorBoot,
  ]);
  return hmac(sha256, options.key, said);
}

/** The key of ours that made one of the peer's proofs. Every pair is compared. */
export function provenKey(
  transcript: Transcript,
  options: {
    readonly keys: readonly Uint8Array[];
    readonly macs: readonly Uint8Array[];
    readonly side: "dialler" | "acceptor";
    readonly equal: Equal;
  },
): Uint8Array | undefined {
  let proven: Uint8Array | undefined;
  for (const key of options.keys) {
    const expected = proofOf(transcript, { key, side: options.side });
    for (const mac of options.macs) {
      if (options.equal(expected, mac)) proven ??= key;
    }
  }
  return proven;
}

/** Makes a ticket for a tab's peer id. Never fails. */
export function makeTicket(
  key: Uint8Array,
  permit: { readonly group: string; readonly peerId: string; readonly expiresAt: number },
): Ticket {
  return { expiresAt: permit.expiresAt, mac: ticketMac(key, permit) };
}

/** Whether one of `keys` made this ticket for this peer id, and it has not expired. */
export function judgeTicket(
  ticket: Ticket,
  options: {
    readonly keys: readonly Uint8Array[];
    readonly group: string;
    readonly peerId: string;
    readonly now: number;
    readonly equal: Equal;
  },
): "good" | "bad_ticket" | "expired_ticket" {
  const permit = { ...options, expiresAt: ticket.expiresAt };
  const matches = options.keys.map((key) => options.equal(ticketMac(key, permit), ticket.mac));
  if (!matches.includes(true)) return "bad_ticket";
  return ticket.expiresAt > options.now ? "good" : "expired_ticket";
}

function ticketMac(
  key: Uint8Array,
  permit: { readonly group: string; readonly peerId: string; readonly expiresAt: number },
): Uint8Array {
  const said = encode(["skyring ticket", permit.group, permit.peerId, permit.expiresAt]);
  return hmac(sha256, key, said);
}
