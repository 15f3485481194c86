import assert from "node:assert/strict";
import { decode, encode } from "cborg";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import {
  decodeCurrent,
  decodeEntry,
  encodeEntry,
  pinDates,
} from "../../../../shared/files/file_entry.ts";
import { fileKey, type FileRecord } from "../../../../shared/files/file_record.ts";
import { factsOfPage } from "../../../../shared/files/kept_list.ts";
import { featuresOfRecord } from "../../../../shared/files/record_features.ts";
import { contentsOf, pastContentsOf } from "../../../../shared/upkeep/replication/contents.ts";
import { recordBody } from "../../../record_bytes.ts";

const cidOf = (byte: number) => cidOfDigest(new Uint8Array(32).fill(byte), "raw");
const key = fileKey("a");
const content = { cid: cidOf(0), size: 1 << 20, blocks: 1, chunkBytes: 1 << 20, replicas: 3 };
const copied: FileRecord = { ...content, writer: "n" };
const earlier = { ...content, cid: cidOf(1), writtenAt: 1, replacedAt: 2 };
const kept = { ...copied, cid: cidOf(2), kind: "file", writtenAt: 1, versionId: "v" } as const;
const page = {
  ...factsOfPage([kept], 3),
  cid: cidOf(3),
  size: 9,
  list: { cid: cidOf(3), size: 9 },
};
const part = { cid: cidOf(4), size: 1 << 20, replicas: 2, need: 5 };

Deno.test("a record names the code of each content, and an edit keeps them all", () => {
  const items = [{ ...kept, need: 3 }, { ...page, coded: [part] }];
  const first = recordBody(
    { ...copied, need: 4 },
    [{ ...earlier, need: 2 }],
    items,
  );
  const { body } = encodeEntry(pinDates(decodeEntry({ body: first, stamp: [5, 0] })));
  assert.deepEqual(decodeEntry({ body }).expiring, [{ ...earlier, need: 2 }]);
  assert.deepEqual(decodeEntry({ body }).objectVersions, items);
  const entry = { key, value: { body } };
  assert.deepEqual(
    [...contentsOf(entry), ...pastContentsOf(entry, 0)].map(({ cid, need }) => [cid, need]),
    [[cidOf(0), 4], [cidOf(2), 3], [cidOf(3), undefined], [cidOf(4), 5], [cidOf(1), 2]],
  );
});

Deno.test("a record of copies has the fields of earlier releases, and needs no new feature", () => {
  const body = recordBody(copied, [earlier], [kept, page]);
  const wire = decode(body);
  assert.deepEqual(Object.keys(wire), ["!", "b", "c", "k", "o", "r", "s", "v", "w"]);
  assert.deepEqual([wire.o[0].length, wire.v[1].length], [9, 11]);
  assert.deepEqual(featuresOfRecord(key, { body }), []);
});

Deno.test("a code anywhere in a record needs the feature erasure", () => {
  const bodies = [
    recordBody({ ...copied, need: 4 }),
    recordBody(copied, [{ ...earlier, need: 4 }]),
    recordBody(copied, [], [{ ...kept, need: 4 }]),
    recordBody(undefined, [], [{ ...page, coded: [part] }]),
  ];
  for (const body of bodies) assert.ok(featuresOfRecord(key, { body }).includes("erasure"));
});

Deno.test("a record with a k out of range is none", () => {
  const wire = decode(recordBody(copied));
  for (const n of [0, 1, 9, 2.5, "4"]) {
    assert.equal(decodeCurrent(encode({ ...wire, n })), undefined);
  }
});
