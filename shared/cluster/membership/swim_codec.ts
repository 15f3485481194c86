// Liveness messages and profiles as bytes. They are CBOR arrays, which are short.
//
//   message   [kind, seq or round, target or rows, updates, profiles]
//   update    [id, incarnation, state, by]
//   row       [id, incarnation, state, boot, version]
//   profile   [id, boot, version, body]
//
// Every message is checked against strict shapes and limits. If one part is wrong, the whole
// message is refused.

import { encode } from "cborg";
import * as v from "valibot";
import { readMessage } from "../../base/cbor.ts";
import { SkyringError } from "../../base/errors.ts";
import { featureNames } from "../../base/feature_name.ts";
import { asNodeId } from "../../base/ids.ts";
import { profileBytesMax, rosterMembersMax } from "../../base/limits.ts";
import { briefReport, nodeReportShape } from "./node_report.ts";
import type { Profile } from "./profile.ts";
import { tabMarksMax } from "./tab_count.ts";
import type { SwimBody, SwimMessage } from "./swim_message.ts";
import type { Phase } from "./phase.ts";
import type { Liveness } from "./status.ts";

const states = ["alive", "suspect", "dead", "left"] as const satisfies readonly Liveness[];
const kinds = ["ping", "ack", "ask", "nack", "gossip", "exchange"] as const;
const phases = [
  "looking for peers",
  "joining",
  "fetching metadata",
  "picking blocks",
  "fetching blocks",
  "seeding",
  "full",
  "leaving",
  "read-only",
] as const satisfies readonly Phase[];
/** More facts than the piggyback limit allows. */
const factsMax = 1_024;

const id = v.pipe(v.string(), v.minLength(1), v.maxLength(128), v.transform(asNodeId));
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const state = v.pipe(
  v.number(),
  v.safeInteger(),
  v.minValue(0),
  v.maxValue(states.length - 1),
  v.transform((index) => states[index] ?? "alive"),
);
const update = v.pipe(
  v.strictTuple([id, count, state, id]),
  v.transform(([about, incarnation, is, by]) => ({ id: about, incarnation, state: is, by })),
);
const row = v.pipe(
  v.strictTuple([id, count, state, count, count]),
  v.transform(([about, incarnation, is, boot, version]) => ({
    id: about,
    incarnation,
    state: is,
    boot,
    version,
  })),
);
const body = v.pipe(
  v.instance(Uint8Array),
  v.check((bytes) => bytes.length <= profileBytesMax, "profile too long"),
);
const profile = v.pipe(
  v.strictTuple([id, count, count, body]),
  v.transform(([about, boot, version, bytes]) => ({ id: about, boot, version, body: bytes })),
);
const updates = v.pipe(v.array(update), v.maxLength(factsMax));
const profiles = v.pipe(v.array(profile), v.maxLength(rosterMembersMax));
const rows = v.pipe(v.array(row), v.maxLength(rosterMembersMax + 1));
const message = v.pipe(
  v.strictTuple([
    v.pipe(v.number(), v.safeInteger(), v.minValue(0), v.maxValue(kinds.length - 1)),
    count,
    v.union([v.null(), id, rows]),
    updates,
    profiles,
  ]),
  v.rawTransform(({ dataset: { value }, addIssue, NEVER }): SwimMessage => {
    const [kind, number, subject, facts, entries] = value;
    const said = bodyOf(kinds[kind], { number, subject });
    if (said !== undefined) return { body: said, updates: facts, profiles: entries };
    addIssue({ message: "the message type does not match its subject" });
    return NEVER;
  }),
);

/** A message as bytes, at most controlMessageBytesMax. @throws never */
export function encodeSwimMessage(said: SwimMessage): Uint8Array {
  const [number, subject] = subjectOf(said.body);
  return encode([
    kinds.indexOf(said.body.kind),
    number,
    subject,
    said.updates.map((fact) => [fact.id, fact.incarnation, states.indexOf(fact.state), fact.by]),
    said.profiles.map((entry) => [entry.id, entry.boot, entry.version, entry.body]),
  ]);
}

/** A message from bytes. @throws {SkyringError} bad_message */
export function decodeSwimMessage(bytes: Uint8Array): SwimMessage {
  return readMessage(message, bytes, "liveness message");
}

function subjectOf(said: SwimBody): [number, unknown] {
  switch (said.kind) {
    case "ping":
    case "ack":
    case "nack":
      return [said.seq, null];
    case "ask":
      return [said.seq, said.target];
    case "gossip":
      return [0, null];
    case "exchange":
      return [
        said.round,
        said.known.map((one) => [
          one.id,
          one.incarnation,
          states.indexOf(one.state),
          one.boot,
          one.version,
        ]),
      ];
    default:
      return said satisfies never;
  }
}

function bodyOf(
  kind: SwimBody["kind"] | undefined,
  { number, subject }: {
    readonly number: number;
    readonly subject: null | string | v.InferOutput<typeof rows>;
  },
): SwimBody | undefined {
  if (kind === "exchange" && Array.isArray(subject)) {
    const isRound = number === 0 || number === 1 || number === 2;
    return isRound ? { kind, round: number, known: subject } : undefined;
  }
  if (kind === "ask" && typeof subject === "string") {
    return { kind, seq: number, target: asNodeId(subject) };
  }
  if (subject !== null) return undefined;
  if (kind === "gossip" && number === 0) return { kind };
  return kind === "ping" || kind === "ack" || kind === "nack" ? { kind, seq: number } : undefined;
}

const text = (most: number) => v.pipe(v.string(), v.maxLength(most));
const address = v.nullable(text(256));
const mark = v.pipe(count, v.maxValue(2 ** 32 - 1));
/** Unknown fields are ignored: a newer version may send more. */
const profileShape = v.object({
  name: text(128),
  zone: text(128),
  bootId: text(64),
  version: text(64),
  features: v.exactOptional(featureNames),
  http: address,
  line: address,
  addresses: v.pipe(v.array(text(256)), v.maxLength(16)),
  phase: v.object({ phase: v.picklist(phases), since: v.number(), because: text(256) }),
  capacity: count,
  used: count,
  metadata: count,
  blocks: v.object({ held: count, wanted: count, surplus: count, unused: v.exactOptional(count) }),
  epoch: count,
  arriving: count,
  ready: v.boolean(),
  report: v.exactOptional(nodeReportShape),
  tabs: v.exactOptional(v.object({
    count,
    marks: v.pipe(v.array(mark), v.maxLength(tabMarksMax)),
  })),
  copies: v.exactOptional(v.object({
    basis: text(32),
    blocks: v.strictTuple([count, count, count, count]),
    short: count,
    ticks: v.pipe(v.string(), v.regex(/^(?:[0-9a-f]{256})?$/)),
    narrow: v.exactOptional(v.object({ blocks: count, nodes: count })),
    foreign: v.exactOptional(count),
    confined: v.exactOptional(v.object({ blocks: count, lastLeaves: count, files: count })),
    full: v.exactOptional(v.pipe(v.string(), v.maxLength(12))),
    zoneBacklog: v.exactOptional(count),
  })),
});

/** The texts of a report may take the place of all addresses but these. */
const addressesMin = 4;

/**
 * A profile as bytes. If it is too long, its start command is omitted, then its last addresses and
 * the details of its report. The rest of the report goes before the first address does, since
 * nobody could dial the member without one.
 * @throws {SkyringError} too_large
 */
export function encodeProfile(facts: Profile): Uint8Array {
  const { report, ...plain } = facts;
  const { start: _start, ...health } = report ?? {};
  const forms: [Profile, number][] = report === undefined ? [] : [
    [facts, Infinity],
    [{ ...plain, report: health }, addressesMin],
    [{ ...plain, report: briefReport(health) }, 1],
  ];
  const all = Math.min(16, facts.addresses.length);
  for (const [told, least] of [...forms, [plain, 0] as const]) {
    for (let kept = all; kept >= Math.min(all, least); kept--) {
      const bytes = encode({ ...told, addresses: facts.addresses.slice(0, kept) });
      if (bytes.length <= profileBytesMax) return bytes;
    }
  }
  const message = "Cannot publish this node's status to the pool: the message is too large";
  throw new SkyringError("too_large", message, { data: { limit: profileBytesMax } });
}

/** A profile from bytes. @throws {SkyringError} bad_message */
export function decodeProfile(bytes: Uint8Array): Profile {
  return readMessage(profileShape, bytes, "profile");
}
