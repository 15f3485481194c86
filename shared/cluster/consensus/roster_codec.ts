// Messages of the roster protocol `/skyring/<group>/roster/1.0.0`, and rosters as they are stored.
// A message is one CBOR map: {lineage, epoch, body: {kind, ...}}. Answers are messages of their
// own, because any message may be lost, doubled or late.

import { decode, encode } from "cborg";
import * as v from "valibot";
import { featureName, featuresMax } from "../../base/feature_name.ts";
import { controlMessageBytesMax, councilMax, rosterMembersMax } from "../../base/limits.ts";
import { forcesKept, rosterLostMax, rostersPerMessageMax } from "../../base/limits.ts";
import type { ConsensusMessage } from "./consensus_port.ts";
import { hasPoints, pointCount } from "../ring/points.ts";
import type { Roster } from "../ring/roster.ts";
import type { CouncilBallot, CouncilState, RosterBody } from "./roster_message.ts";
import { lineageText, nodeIdText, whole } from "./register_value.ts";

/** A decoded message, or why the bytes are not one. */
export type DecodedMessage =
  | { readonly ok: true; readonly message: ConsensusMessage }
  | { readonly ok: false; readonly reason: string };

const zoneText = v.pipe(v.string(), v.maxLength(256));
const point = v.pipe(whole, v.maxValue(pointCount - 1));
const member = v.strictObject({
  id: nodeIdText,
  since: whole,
  capacity: whole,
  zone: zoneText,
  leaving: v.exactOptional(v.literal(true)),
  offers: v.exactOptional(v.literal(true)),
  point: v.exactOptional(point),
});

const place = v.strictObject({ lineage: lineageText, epoch: whole });

const feature = v.strictObject({ name: featureName, since: whole });

const voterCount = v.picklist([3, 5]);

const revocation = v.strictObject({
  generation: v.pipe(whole, v.minValue(1)),
  publicKey: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
  survivors: v.pipe(
    v.array(v.strictObject({ id: nodeIdText, sealedKey: v.pipe(v.string(), v.maxLength(64)) })),
    v.maxLength(rosterMembersMax),
  ),
  contents: v.pipe(v.string(), v.maxLength(4_096)),
});

const lostNodes = v.pipe(v.array(nodeIdText), v.maxLength(rosterLostMax));

const rosterObject = v.pipe(
  v.strictObject({
    lineage: lineageText,
    epoch: v.pipe(whole, v.minValue(1)),
    // Old rosters name no rule, since there was only one.
    placement: v.optional(v.picklist([1, 2, 3]), 1),
    members: v.pipe(v.array(member), v.minLength(1), v.maxLength(rosterMembersMax)),
    council: v.pipe(v.array(nodeIdText), v.minLength(1), v.maxLength(councilMax)),
    lost: lostNodes,
    foundedAt: whole,
    founder: nodeIdText,
    salt: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
    into: v.exactOptional(lineageText),
    parent: v.exactOptional(place),
    older: v.exactOptional(v.pipe(v.array(place), v.maxLength(forcesKept))),
    features: v.exactOptional(v.pipe(v.array(feature), v.maxLength(featuresMax))),
    voters: v.exactOptional(v.strictObject({ count: voterCount, since: whole })),
    revocation: v.exactOptional(v.strictObject({ ...revocation.entries, since: whole })),
  }),
  v.transform((roster): Roster => roster),
  v.check(isSound, "the roster's list of nodes is inconsistent"),
  v.check(hasSoundPoints, "the roster does not assign shards to its nodes correctly"),
);

const ballot = v.pipe(
  v.strictTuple([whole, nodeIdText, whole]),
  v.transform(([round, node, boot]): CouncilBallot => [round, node, boot]),
);
const accepted = v.nullable(v.strictObject({ ballot, roster: rosterObject }));

const change = v.variant("kind", [
  v.strictObject({
    kind: v.literal("join"),
    id: nodeIdText,
    at: whole,
    capacity: whole,
    zone: zoneText,
    offers: v.exactOptional(v.literal(true)),
    point: v.exactOptional(point),
  }),
  v.strictObject({ kind: v.picklist(["leave", "expel", "offered"]), id: nodeIdText, since: whole }),
  v.strictObject({
    kind: v.literal("turn"),
    id: nodeIdText,
    since: whole,
    leaving: v.boolean(),
  }),
  v.strictObject({ kind: v.literal("resize"), id: nodeIdText, since: whole, capacity: whole }),
  v.strictObject({ kind: v.literal("lost"), id: nodeIdText }),
  v.strictObject({ kind: v.literal("feature"), name: featureName, at: whole }),
  v.strictObject({ kind: v.literal("voters"), count: voterCount, at: whole }),
  v.strictObject({ kind: v.literal("renew"), at: whole }),
  v.strictObject({ kind: v.literal("revoke"), lost: lostNodes, revocation }),
]);

const rosterBody = v.pipe(
  v.variant("kind", [
    v.strictObject({ kind: v.literal("hello"), founds: v.exactOptional(v.literal(true)) }),
    v.strictObject({
      kind: v.literal("rosters"),
      rosters: v.pipe(v.array(rosterObject), v.maxLength(rostersPerMessageMax)),
      oldest: whole,
    }),
    v.strictObject({ kind: v.literal("r-prepare"), ballot }),
    v.strictObject({ kind: v.literal("r-accept"), ballot, roster: rosterObject }),
    v.strictObject({
      kind: v.literal("r-promise"),
      ballot,
      accepted,
      better: v.nullable(lineageText),
    }),
    v.strictObject({ kind: v.literal("r-accepted"), ballot }),
    v.strictObject({
      kind: v.literal("r-voted"),
      roster: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
    }),
    v.strictObject({ kind: v.literal("r-no"), ballot, promised: ballot }),
    v.strictObject({ kind: v.literal("r-force?"), ask: whole, at: whole }),
    v.strictObject({ kind: v.literal("r-force"), ask: whole }),
    v.strictObject({ kind: v.literal("want"), change }),
    v.strictObject({ kind: v.literal("meet"), roster: rosterObject, bare: v.boolean() }),
  ]),
  v.transform((body): RosterBody => body),
);

const envelope = v.strictObject({ lineage: lineageText, epoch: whole, body: rosterBody });
const councilState = v.pipe(
  v.strictObject({ promised: ballot, accepted }),
  v.transform((state): CouncilState => state),
);

/** Decoding options of both protocols: only canonical CBOR, without tags. */
export const strictCbor = {
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: false,
  allowInfinity: false,
  allowNaN: false,
  rejectDuplicateMapKeys: true,
} as const;

/** A roster message as bytes. Its body is a RosterBody. @throws never */
export function encodeRosterMessage(message: ConsensusMessage): Uint8Array {
  return encode(message);
}

/** A roster message from any bytes. It never throws. */
export function decodeRosterMessage(bytes: Uint8Array): DecodedMessage {
  return decodeMessage(bytes, { schema: envelope, bytesMax: controlMessageBytesMax });
}

/** Decodes bytes by a schema, within a limit. It never throws. */
export function decodeMessage(
  bytes: Uint8Array,
  { schema, bytesMax }: {
    readonly schema: v.GenericSchema<unknown, ConsensusMessage>;
    readonly bytesMax: number;
  },
): DecodedMessage {
  if (bytes.byteLength > bytesMax) {
    return { ok: false, reason: `${bytes.byteLength} bytes, at most ${bytesMax} allowed` };
  }
  let decoded: unknown;
  try {
    decoded = decode(bytes, strictCbor);
  } catch (thrown) {
    // Deep nesting ends in a RangeError, other bad input in the decoder's own errors.
    return { ok: false, reason: thrown instanceof Error ? thrown.message : "not CBOR" };
  }
  const parsed = v.safeParse(schema, decoded, { abortEarly: true });
  return parsed.success
    ? { ok: true, message: parsed.output }
    : { ok: false, reason: parsed.issues[0].message };
}

/** A roster as stored. @throws never */
export function encodeRoster(roster: Roster): Uint8Array {
  return encode(roster);
}

/** @throws {Error} when the bytes are no roster: the database is corrupt */
export function decodeRoster(bytes: Uint8Array): Roster {
  return v.parse(rosterObject, decode(bytes, strictCbor));
}

/** Council state as stored. @throws never */
export function encodeCouncilState(state: CouncilState): Uint8Array {
  return encode(state);
}

/** @throws {Error} when the bytes are no council state: the database is corrupt */
export function decodeCouncilState(bytes: Uint8Array): CouncilState {
  return v.parse(councilState, decode(bytes, strictCbor));
}

/** Whether members and council are distinct, and the council is an odd number of members. */
function isSound(roster: Roster): boolean {
  const ids = new Set(roster.members.map(({ id }) => id));
  return ids.size === roster.members.length && roster.council.length % 2 === 1 &&
    new Set(roster.council).size === roster.council.length &&
    roster.council.every((id) => ids.has(id));
}

/** R10: each member has a point of its own, or none has one. */
function hasSoundPoints(roster: Roster): boolean {
  const points = new Set(roster.members.flatMap(({ point }) => point ?? []));
  return points.size === (hasPoints(roster) ? roster.members.length : 0);
}
