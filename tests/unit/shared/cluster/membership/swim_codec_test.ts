// Liveness messages as bytes: they are read back unchanged, and other bytes are refused.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import { encode } from "cborg";
import { fc } from "../../../../property.ts";
import { hasCode } from "../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { controlMessageBytesMax, profileBytesMax } from "../../../../../shared/base/limits.ts";
import {
  type NodeReport,
  reportedNodesMax,
  reportedVersionMax,
} from "../../../../../shared/cluster/membership/node_report.ts";
import type { Profile } from "../../../../../shared/cluster/membership/profile.ts";
import type {
  SwimBody,
  SwimMessage,
} from "../../../../../shared/cluster/membership/swim_message.ts";
import { updateBytes } from "../../../../../shared/cluster/membership/swim_core.ts";
import {
  decodeProfile,
  decodeSwimMessage,
  encodeProfile,
  encodeSwimMessage,
} from "../../../../../shared/cluster/membership/swim_codec.ts";

const id = fc.string({ minLength: 1, maxLength: 60 }).map(asNodeId);
const count = fc.nat().map((small) => small * 2 ** 20);
const state = fc.constantFrom("alive", "suspect", "dead", "left");
const update = fc.record({ id, incarnation: count, state, by: id }, { noNullPrototype: true });
const known = fc.record(
  { id, incarnation: count, state, boot: count, version: count },
  { noNullPrototype: true },
);
const profile = fc.record(
  { id, boot: count, version: count, body: fc.uint8Array({ maxLength: 300 }) },
  { noNullPrototype: true },
);
const body: fc.Arbitrary<SwimBody> = fc.oneof(
  fc.record(
    { kind: fc.constantFrom("ping", "ack", "nack"), seq: count },
    { noNullPrototype: true },
  ),
  fc.record({ kind: fc.constant("ask"), seq: count, target: id }, { noNullPrototype: true }),
  fc.constant({ kind: "gossip" }),
  fc.record(
    { kind: fc.constant("exchange"), round: fc.constantFrom(0, 1, 2), known: fc.array(known) },
    { noNullPrototype: true },
  ),
) as fc.Arbitrary<SwimBody>;
const message = fc.record(
  { body, updates: fc.array(update), profiles: fc.array(profile) },
  { noNullPrototype: true },
) as fc.Arbitrary<SwimMessage>;

const facts: Profile = {
  name: "node-1",
  zone: "here",
  bootId: "b",
  version: "1",
  http: null,
  line: null,
  addresses: [],
  phase: { phase: "joining", since: 5, because: "asked to join" },
  capacity: 1,
  used: 2,
  metadata: 3,
  blocks: { held: 4, wanted: 5, surplus: 6 },
  epoch: 7,
  arriving: 8,
  ready: false,
};

function refused(run: () => unknown): void {
  throws(run, (thrown) => hasCode(thrown, "bad_message"));
}

Deno.test("decodeSwimMessage() gives back what encodeSwimMessage() took", () => {
  fc.assert(fc.property(message, (said) => {
    deepStrictEqual(decodeSwimMessage(encodeSwimMessage(said)), said);
  }));
});

Deno.test("decodeSwimMessage() refuses or reads any bytes, and throws nothing else", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      try {
        decodeSwimMessage(bytes);
      } catch (thrown) {
        ok(hasCode(thrown, "bad_message"));
      }
    }),
    { numRuns: 2_000 },
  );
  fc.assert(fc.property(message, fc.nat(), fc.nat(255), (said, place, flip) => {
    const bytes = encodeSwimMessage(said);
    bytes[place % bytes.length] = flip;
    try {
      decodeSwimMessage(bytes);
    } catch (thrown) {
      ok(hasCode(thrown, "bad_message"));
    }
  }));
});

Deno.test("decodeSwimMessage() refuses kinds, rounds, states and sizes out of range", () => {
  refused(() => decodeSwimMessage(encode([6, 0, null, [], []])));
  refused(() => decodeSwimMessage(encode([5, 3, [], [], []])));
  refused(() => decodeSwimMessage(encode([0, 1, "x", [], []])));
  refused(() => decodeSwimMessage(encode([0, -1, null, [], []])));
  refused(() => decodeSwimMessage(encode([0, 1, null, [["a", 1, 4, "b"]], []])));
  refused(() => decodeSwimMessage(encode([0, 1, null, [["a", 2 ** 60, 0, "b"]], []])));
  refused(() => decodeSwimMessage(encode([0, 1, null, [], [["a", 1, 1, new Uint8Array(9_999)]]])));
  refused(() => decodeSwimMessage(encode([0, 1, null, [], [], []])));
  refused(() => decodeSwimMessage(new Uint8Array(controlMessageBytesMax + 1)));
});

Deno.test("updateBytes is no less than an update takes between real peer ids", () => {
  const peer = asNodeId("1".repeat(52));
  const fact = { id: peer, incarnation: 2 ** 52, state: "suspect" as const, by: peer };
  const say = (updates: SwimMessage["updates"]) =>
    encodeSwimMessage({ body: { kind: "gossip" }, updates, profiles: [] }).length;
  ok(say([fact, fact]) - say([fact]) <= updateBytes);
});

Deno.test("encodeProfile() drops addresses that do not fit, decodeProfile() reads the rest", () => {
  deepStrictEqual(decodeProfile(encodeProfile(facts)), facts);
  const addresses = Array.from({ length: 30 }, (_, index) => `/dns4/${"h".repeat(200)}${index}`);
  const bytes = encodeProfile({ ...facts, addresses });
  ok(bytes.length <= profileBytesMax);
  const kept = decodeProfile(bytes).addresses;
  ok(kept.length >= 5);
  deepStrictEqual(kept, addresses.slice(0, kept.length));
  strictEqual(decodeProfile(bytes).name, "node-1");
});

Deno.test("encodeProfile() keeps every fault of a node that has all faults at once", () => {
  const time = 1_800_000_000_000;
  const others = Array.from({ length: reportedNodesMax }, (_, index) => `ending-${index}`);
  const report: Required<NodeReport> = {
    badBlocks: { found: 1e6, unrepaired: 1e6, lastAt: time },
    scrub: { lastAt: time, isOverdue: true, periodDays: 500 },
    overdue: Array(3).fill({ name: "references", completedAt: time, reason: "r".repeat(120) }),
    slowDisk: { syncMs: 20_000 },
    diskFull: true,
    diskCapacity: 2 ** 44,
    clock: { aheadMs: -time },
    metadataMax: 2 ** 40,
    collectorWaits: { since: time, reason: "r".repeat(160) },
    handoverStuck: { since: time },
    keysOfOldSecret: { count: 1_000, ids: Array(3).fill("k".repeat(40)) },
    refused: others.map((node) => ({ node, version: "v".repeat(reportedVersionMax) })),
    unreached: others,
    links: { relayed: others, direct: others },
    noRelay: true,
    needsDns: true,
    mdns: { port: 65_535, state: "answering", name: "n".repeat(69) },
    awaited: others.map((node) => ({ node, name: "n".repeat(64) })),
    awaitedEpoch: 1_000,
    stoppedWorkers: others,
    accepted: { version: 100, lineage: "l".repeat(12), epoch: 1_000, members: "m".repeat(12) },
    notify: { target: "t".repeat(6), posted: "p".repeat(144), isFailing: true },
  };
  const address = `/ip6/${"abcd:".repeat(7)}abcd/tcp/65000/p2p/${"i".repeat(52)}`;
  const told = decodeProfile(encodeProfile({
    ...facts,
    report: { ...report, staleReads: false },
    name: "n".repeat(64),
    zone: "z".repeat(64),
    addresses: Array(16).fill(address),
    copies: { basis: "b".repeat(12), blocks: [0, 0, 1e6, 1e6], short: 1e6, ticks: "a".repeat(256) },
  }));
  const kept = Object.entries(told.report ?? {}).filter(([, value]) => value !== undefined);
  deepStrictEqual(kept.map(([field]) => field).sort(), Object.keys(report).sort());
  deepStrictEqual(told.report?.awaited?.map(({ node }) => node), others);
  strictEqual(told.addresses[0], address);
});

Deno.test("decodeProfile() passes over unknown fields, refuses wrong and missing ones", () => {
  deepStrictEqual(decodeProfile(encode({ ...facts, more: 1 })), facts);
  refused(() => decodeProfile(encode({ ...facts, used: -1 })));
  refused(() => decodeProfile(encode({ name: "node-1" })));
  refused(() => decodeProfile(encode({ ...facts, phase: { ...facts.phase, phase: "idle" } })));
});
