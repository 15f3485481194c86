// Which earlier versions a record lists.

import assert from "node:assert/strict";
import { sha256 } from "../../../../shared/base/hash.ts";
import { asNodeId, type Cid } from "../../../../shared/base/ids.ts";
import { fileVersionsMax } from "../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import type { Value } from "../../../../shared/cluster/consensus/value.ts";
import { decodeCurrent, decodeEntry } from "../../../../shared/files/file_entry.ts";
import { expiringAfter } from "../../../../shared/files/file_versions.ts";
import { recordBody } from "../../../record_bytes.ts";

const minute = 60_000;
const day = 24 * 60 * minute;
const cidOf = (seed: number) => cidOfDigest(sha256(new TextEncoder().encode(`${seed}`)), "raw");

/** One name that is written and deleted at times in ms. */
function createName() {
  let value: Value | undefined;
  const write = (next: Cid | undefined, now: number) => {
    const versions = expiringAfter(decodeEntry(value), { next, now, since: now - 30 * day });
    const cid = next ?? decodeCurrent(value?.body ?? new Uint8Array(0))?.cid ?? cidOf(0);
    const file = { cid, size: 1, blocks: 1, chunkBytes: 262_144, replicas: 3, writer: "a" };
    const version = [1, 1, asNodeId("a"), 1] as const;
    const body = recordBody(file, versions);
    const deleted = next === undefined;
    value = { version, n: 1, stamp: [now, 0], deleted, recent: [version], body };
  };
  return {
    write: (seed: number, now: number) => write(cidOf(seed), now),
    remove: (now: number) => write(undefined, now),
    versions: () => decodeEntry(value).expiring,
  };
}

Deno.test("expiringAfter() lists what was replaced, once, and not what is there again", () => {
  const name = createName();
  const listed = () =>
    name.versions().map(({ cid, writtenAt, replacedAt }) => {
      return [[1, 2, 3].find((seed) => cidOf(seed) === cid), writtenAt, replacedAt];
    });
  name.write(1, 10);
  name.write(1, 20);
  assert.deepEqual(listed(), [], "the same content replaces nothing");
  name.write(2, 30);
  name.write(3, 40);
  assert.deepEqual(listed(), [[2, 30, 40], [1, 20, 30]]);
  name.write(1, 50);
  assert.deepEqual(listed(), [[3, 40, 50], [2, 30, 40]], "version 1 is the file again");
  name.remove(60);
  assert.deepEqual(listed(), [[1, 50, 60], [3, 40, 50], [2, 30, 40]], "the deleted file is first");
  name.write(3, 70);
  assert.deepEqual(listed(), [[1, 50, 60], [2, 30, 40]]);
  name.write(2, 40 * day);
  assert.deepEqual(listed(), [[3, 70, 40 * day]], "others are older than 30 days");
});

Deno.test("expiringAfter() keeps versions of the last minutes, hours and weeks", () => {
  const name = createName();
  const end = 29 * day;
  for (let now = 0; now <= end; now += 10 * minute) name.write(now, now);
  const ages = name.versions().map(({ replacedAt }) => end - replacedAt);
  assert.equal(ages.length, fileVersionsMax);
  assert.equal(ages[0], 0);
  for (const [from, to] of [[0, day / 12], [day / 12, day], [day, 7 * day], [7 * day, 30 * day]]) {
    const count = ages.filter((age) => age >= (from ?? 0) && age < (to ?? 0)).length;
    assert.ok(count >= 2, `${count} versions with an age of ${from} to ${to} ms`);
  }
});

Deno.test("decodeEntry() reads nothing from other bytes", () => {
  assert.deepEqual(decodeEntry({ body: new Uint8Array(0) }).expiring, []);
  assert.deepEqual(
    decodeEntry({ body: new Uint8Array([0xa1, 0x61, 0x6f, 0x81, 0x80]) }).expiring,
    [],
  );
});
