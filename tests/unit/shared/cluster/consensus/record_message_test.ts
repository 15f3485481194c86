// The codec of record messages reads back what it wrote, and never throws on other bytes.

import assert from "node:assert/strict";
import { encode } from "cborg";
import { fc } from "../../../../property.ts";
import { asLineage, asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { recordMessageBytesMax, valueBytesMax } from "../../../../../shared/base/limits.ts";
import type { ConsensusMessage } from "../../../../../shared/cluster/consensus/consensus_port.ts";
import type { RecordBody } from "../../../../../shared/cluster/consensus/register_message.ts";
import type { Ballot, Value } from "../../../../../shared/cluster/consensus/value.ts";
import {
  decodeRecordMessages,
  RecordBatch,
} from "../../../../../shared/cluster/consensus/record_message.ts";
import { decodeValue, encodeValue } from "../../../../../shared/cluster/consensus/value_codec.ts";

const ballot: Ballot = [3, 2, asNodeId("12D3KooWA"), 7];
const value: Value = {
  version: ballot,
  n: 2,
  stamp: [1_700_000_000_000, 3],
  deleted: false,
  recent: [ballot, ballot],
  body: new Uint8Array([1, 2, 3]),
};
const key = "file\0a name";
const row = { key, accepted: ballot, value };
const ask = 5 * 2 ** 32 + 9;

const bodies: readonly RecordBody[] = [
  { kind: "get", ask, key },
  { kind: "have", ask, key, sole: false, accepted: null, value: null },
  { kind: "have", ask, key, sole: false, accepted: ballot, value },
  { kind: "prepare", key, ballot },
  { kind: "promise", key, ballot, sole: true, accepted: ballot, value: null },
  { kind: "accept", key, ballot, sole: false, value },
  { kind: "accepted", key, ballot },
  { kind: "no", key, ballot, promised: ballot, held: true },
  { kind: "arriving", key },
  { kind: "slot-read", ask, slots: [{ slot: asSlot(16_383), last: 4, after: key }] },
  {
    kind: "slot-rows",
    ask,
    slots: [{ slot: asSlot(1), last: 4, after: "", yes: true, rows: [row], next: key }],
  },
  { kind: "settled?", ask, slots: [asSlot(0), asSlot(9)] },
  { kind: "settled", ask, slots: [] },
  { kind: "tomb?", key, ballot },
  { kind: "tomb", key, ballot },
  { kind: "drop", key, ballot },
];

function message(body: RecordBody): ConsensusMessage {
  return { lineage: asLineage("a".repeat(64)), epoch: 4, body };
}

function encoded(messages: readonly ConsensusMessage[]): Uint8Array {
  const batch = new RecordBatch();
  for (const each of messages) batch.add(each);
  return batch.done();
}

Deno.test("decodeRecordMessages() reads back every kind of message", () => {
  const messages = bodies.map(message);
  const other = { ...message({ kind: "arriving", key: "file\0Zürich" }), epoch: 5 };
  for (const sent of [...messages.map((each) => [each]), [...messages, other]]) {
    assert.deepEqual(decodeRecordMessages(encoded(sent)), { ok: true, messages: sent });
  }
});

Deno.test("decodeRecordMessages() takes the largest value, and refuses a larger one", () => {
  const sized = (bytes: number) =>
    decodeRecordMessages(encoded([message({
      kind: "accept",
      key,
      ballot,
      sole: false,
      value: { ...value, body: new Uint8Array(bytes) },
    })]));
  assert.equal(sized(valueBytesMax).ok, true);
  assert.equal(sized(valueBytesMax + 1).ok, false);
  assert.equal(sized(recordMessageBytesMax).ok, false);
});

Deno.test("decodeRecordMessages() refuses what no peer may send", () => {
  const foreign = (part: Partial<ConsensusMessage>) => ({
    ...message({ kind: "arriving", key }),
    ...part,
  });
  const refused: readonly ConsensusMessage[] = [
    foreign({ lineage: asLineage("x") }),
    message({ kind: "settled?", ask: 1, slots: [asSlot(16_384)] }),
    message({ kind: "prepare", key, ballot: [1, 1, asNodeId(""), 1] }),
    message({ kind: "get", ask: 1, key: "k".repeat(9_000) }),
    message({
      kind: "accept",
      key,
      ballot,
      sole: true,
      value: { ...value, recent: Array(9).fill(ballot) },
    }),
    message({
      kind: "accept",
      key,
      ballot,
      sole: true,
      value: { ...value, content: new Uint8Array(4_097) },
    }),
    foreign({ body: { kind: "installed" } as unknown as RecordBody }),
  ];
  for (const bad of refused) assert.equal(decodeRecordMessages(encoded([bad])).ok, false);
  assert.equal(decodeRecordMessages(new Uint8Array(0)).ok, false);
});

Deno.test("decodeRecordMessages() never throws on random bytes", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
      assert.equal(typeof decodeRecordMessages(bytes).ok, "boolean");
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("decodeRecordMessages() never throws on damaged messages", () => {
  const written = bodies.map((body) => encoded([message(body)]));
  const damage = fc.tuple(fc.constantFrom(...written), fc.nat(), fc.nat(255), fc.nat());
  fc.assert(
    fc.property(damage, ([bytes, at, byte, cut]) => {
      const damaged = bytes.slice(0, bytes.length - (cut % 3 === 0 ? cut % bytes.length : 0));
      if (damaged.length > 0) damaged[at % damaged.length] = byte;
      assert.equal(typeof decodeRecordMessages(damaged).ok, "boolean");
    }),
    { numRuns: 2_000 },
  );
});

Deno.test("decodeRecordMessages() refuses nesting without end", () => {
  const deep = new Uint8Array(200_000).fill(0x81);
  assert.equal(decodeRecordMessages(deep).ok, false);
});

Deno.test("decodeValue() reads back what encodeValue() wrote, and older values in CBOR", () => {
  const whole = { ...value, requests: ["a", "b"], content: new Uint8Array([4]) };
  for (const stored of [value, whole]) {
    assert.deepEqual(decodeValue(encodeValue(stored)), stored);
    assert.deepEqual(decodeValue(encode(stored)), stored);
  }
  assert.throws(() => decodeValue(encodeValue(value).subarray(0, 30)));
});
