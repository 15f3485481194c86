// Records with so many fields that their CBOR map would need a longer header.

import assert from "node:assert/strict";
import { encode } from "cborg";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { hasVersions } from "../../../../shared/cluster/consensus/value.ts";
import { decodeEntry, encodeEntry, markIn } from "../../../../shared/files/file_entry.ts";
import { wireOfFile } from "../../../../shared/files/file_record.ts";
import { emptyCid, statesMax } from "../../../../shared/files/timeline.ts";

const content = { cid: emptyCid, size: 0, blocks: 1, chunkBytes: 1, replicas: 2, writtenAt: 1 };
const current = {
  ...content,
  writer: "n0",
  need: 2,
  sha256: "0".repeat(64),
  mtime: 1,
  mode: 0o644,
  etag: "e",
  headers: { a: "b" },
  versionId: "v2",
  fileId: "f",
  retention: { mode: "COMPLIANCE", until: 9 },
  legalHold: true,
  by: "anna",
  author: "bob",
  choice: { despite: 0, need: 2 },
  isRenamed: true,
  storedAt: 1,
  copyOf: { name: "b", fileId: "g", targetId: "h" },
} as const;

Deno.test("a record with every field keeps its flag of kept versions at the usual offset", () => {
  const entry = {
    current,
    gone: undefined,
    objectVersions: [{ kind: "marker", versionId: "v1", writtenAt: 1 }],
    expiring: [{ ...content, replacedAt: 2, fate: "replaced", linkedUntil: 3 }],
    timeline: Array.from({ length: statesMax + 1 }, (_, from) => ({ from, content: "" })),
    mark: { id: "1", to: "c", at: 1 },
    receipt: { id: "2", from: "a", version: [1, 1, asNodeId("a"), 1] },
    changedAt: 0,
  } as const;
  const encoded = encodeEntry(entry);
  assert.deepEqual([...encoded.body.subarray(1, 4)], [0x61, 0x21, 0xf5]);
  assert.deepEqual(markIn(encoded.body), entry.mark);
  assert.deepEqual(decodeEntry(encoded), entry);
});

Deno.test("a record that 0.7.0 wrote with over 23 fields keeps its versions", () => {
  const body = encode({ "!": true, ...wireOfFile(current), v: [{ a: 1, i: "v1" }] });
  assert.deepEqual([body[0], hasVersions(body)], [0xb8, true]);
  assert.equal(decodeEntry({ body }).objectVersions.length, 1);
});
