import assert from "node:assert/strict";
import { toString } from "uint8arrays/to-string";
import {
  providerRecordLifeMs,
  recordsOfMembers,
  recordsOfStrangers,
} from "../../../../../../shared/base/connection_limits.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { createProviderRecords } from "../../../../../../server/platform/net/host/provider_records.ts";

type Records = ReturnType<typeof createProviderRecords>;
type Key = Parameters<Records["put"]>[0];

/** The multihash of an invented block, as the DHT writes it. */
function rootOf(seed: number): { readonly text: string; readonly digest: Uint8Array } {
  const digest = new Uint8Array(32);
  new DataView(digest.buffer).setUint32(0, seed);
  return { digest, text: toString(new Uint8Array([0x12, 32, ...digest]), "base32") };
}

function makeRecords(held: readonly Cid[] = []) {
  const clock = { now: 1 };
  const records = createProviderRecords({
    self: "self",
    holds: (cid) => held.includes(cid),
    isMember: (peer) => peer.startsWith("member"),
    isKnown: (peer) => Promise.resolve(!peer.endsWith("Gone")),
    now: () => clock.now,
  });
  const announce = (peer: string, seed: number) =>
    records.put(`/dht/provider/${rootOf(seed).text}/${peer}` as unknown as Key, new Uint8Array());
  const providersOf = async (seed: number) => {
    const ids: string[] = [];
    for await (const { key } of records.query({ prefix: `/dht/provider/${rootOf(seed).text}` })) {
      ids.push(key.toString().split("/").at(-1) ?? "");
    }
    return ids;
  };
  return { clock, records, announce, providersOf };
}

Deno.test("a node provides what it holds without a record, as bytes and as an inner node", async () => {
  const held = [cidOfDigest(rootOf(1).digest, "raw"), cidOfDigest(rootOf(2).digest, "dag-pb")];
  const { providersOf, announce } = makeRecords(held);
  assert.deepEqual(await providersOf(1), ["self"]);
  assert.deepEqual(await providersOf(2), ["self"]);
  announce("self", 3);
  assert.deepEqual(await providersOf(3), []);
});

Deno.test("one stranger's records end at its limit, and cost nobody else's", async () => {
  const { announce, providersOf } = makeRecords();
  announce("member1", 0);
  announce("stranger1", 1);
  for (let seed = 2; seed < 3 * recordsOfStrangers.each; seed++) announce("stranger2", seed);
  assert.deepEqual(await providersOf(0), ["member1"]);
  assert.deepEqual(await providersOf(1), ["stranger1"]);
  assert.deepEqual(await providersOf(2), [], "its oldest went");
  assert.deepEqual(await providersOf(3 * recordsOfStrangers.each - 1), ["stranger2"]);
});

Deno.test("all strangers together have one limit, under however many ids", async () => {
  const { announce, providersOf } = makeRecords();
  const count = 2 * recordsOfStrangers.all;
  for (let seed = 0; seed < count; seed++) announce(`stranger${seed % 5_000}`, seed);
  let kept = 0;
  for (let seed = 0; seed < count; seed++) kept += (await providersOf(seed)).length;
  assert.equal(kept, recordsOfStrangers.all);
  assert.ok(recordsOfMembers.all > recordsOfStrangers.all);
});

Deno.test("records of peers without an address, and old ones, are not told", async () => {
  const { announce, providersOf, clock } = makeRecords();
  for (const peer of ["member1", "stranger1", "strangerGone"]) announce(peer, 1);
  assert.deepEqual(await providersOf(1), ["member1", "stranger1"]);
  clock.now += providerRecordLifeMs;
  assert.deepEqual(await providersOf(1), []);
});

Deno.test("nothing but providers is kept", () => {
  const { records } = makeRecords();
  for (const key of ["/dht/record/abc", "/dht/provider", "/dht/provider/0/x", "/pk/1"]) {
    assert.throws(() => records.put(key as unknown as Key, new Uint8Array(9)), key);
    assert.throws(() => records.get(key as unknown as Key), { name: "NotFoundError" });
  }
});
