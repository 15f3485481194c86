// The records of sets: their bytes come back as they were, and other bytes are refused.

import assert from "node:assert/strict";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import {
  isFullPage,
  isPage,
  leafIn,
  membersIn,
  membersOf,
  missingIn,
  pageOf,
  replicasOfPage,
  withPage,
} from "../../../../../shared/files/sets/member_page.ts";
import {
  checkSetId,
  decodeSetRecord,
  encodeSetRecord,
  ownerOfPage,
  pageKey,
} from "../../../../../shared/files/sets/set_record.ts";

const digest = (byte: number) => new Uint8Array(32).fill(byte);
const member = (index: number, byte = index % 256) => ({
  index,
  cid: cidOfDigest(digest(byte), byte % 2 === 0 ? "raw" : "dag-pb"),
  leaf: digest(byte + 1),
  size: byte * 2 ** 40,
});

Deno.test("a set's record comes back, filling and complete, and other bytes do not", () => {
  const filling = { count: 13, replicas: 3, life: "k3v9x0a2" };
  const list = { root: digest(7), cid: cidOfDigest(digest(8), "dag-pb"), size: 2 ** 45 };
  for (const record of [filling, { ...filling, list }]) {
    assert.deepEqual(decodeSetRecord(encodeSetRecord(record)), record);
  }
  const wrong = [{ ...filling, count: 0 }, { ...filling, life: "x/y" }];
  for (const record of wrong) assert.equal(decodeSetRecord(encodeSetRecord(record)), undefined);
  assert.equal(decodeSetRecord(Uint8Array.of(1, 2, 3)), undefined);
});

Deno.test("a page keeps the members that it has, and names those that are missing", () => {
  const first = pageOf([member(130), member(130, 9)], 3);
  const more = pageOf([member(191), member(129), member(130, 5)], 9);
  const body = withPage(first, more) ?? assert.fail();
  assert.equal(withPage(body, more), undefined);
  assert.ok(isPage(body) && withPage(undefined, more) === more);
  for (const bad of [[], [3], [3, ...Array(74).fill(99)], [0, ...body.subarray(1)]]) {
    assert.ok(!isPage(Uint8Array.from(bad)));
  }
  assert.deepEqual(membersOf(body, 2), [member(129), member(130), member(191)]);
  assert.deepEqual([leafIn(body, 130), leafIn(body, 131)], [member(130).leaf, undefined]);
  assert.equal(replicasOfPage(body), 3);
  assert.equal(membersIn({ pages: 2, bytes: first.length + body.length }), 4);
  assert.equal(missingIn(body, { page: 2, count: 1_000 }).length, 61);
  assert.deepEqual(missingIn(body, { page: 2, count: 132 }), [128, 131]);
  assert.deepEqual(missingIn(undefined, { page: 0, count: 2 }), [0, 1]);
  assert.ok(isFullPage(first, { page: 2, count: 129 }));
  assert.ok(!isFullPage(body, { page: 2, count: 1_000 }));
});

Deno.test("set ids are one segment, and a page's name says whose it is", () => {
  for (const id of ["", "a/b", "..", "x".repeat(257), "a\nb"]) assert.ok(!checkSetId(id).ok, id);
  const id = "Größe 7";
  assert.ok(checkSetId(id).ok);
  const { name } = pageKey(id, "k3v9x0a2", 7);
  assert.deepEqual(ownerOfPage(name), { id, life: "k3v9x0a2" });
  assert.equal(ownerOfPage("holiday/x/1"), undefined);
});
