// Slots and tokens: the text of a CID, its digest and the hash must give the same result.

import { ok, strictEqual, throws } from "node:assert/strict";
import { createHash } from "node:crypto";
import { fc } from "../../../../property.ts";
import { CID } from "multiformats/cid";
import { create } from "multiformats/hashes/digest";
import { asCid, asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { GiB, MiB } from "../../../../../shared/base/limits.ts";
import {
  clockwise,
  ringLength,
  slotOfCid,
  slotOfDigest,
  slotOfKey,
  startOf,
} from "../../../../../shared/cluster/ring/slot.ts";
import { tokenCount, tokenPositions } from "../../../../../shared/cluster/ring/token.ts";

Deno.test("slotOfCid() is the top 14 bits of the digest inside the CID", () => {
  const digests = fc.uint8Array({ minLength: 32, maxLength: 32 });
  fc.assert(fc.property(digests, fc.constantFrom(0x55, 0x70), (digest, codec) => {
    const cid = asCid(CID.createV1(codec, create(0x12, digest)).toString());
    const top = Number.parseInt(
      [...digest.subarray(0, 2)]
        .map((byte) => byte.toString(2).padStart(8, "0")).join("").slice(0, 14),
      2,
    );
    strictEqual(slotOfCid(cid), top);
    strictEqual(slotOfDigest(digest), top);
  }));
});

Deno.test("slotOfCid() refuses what is not the CID of a block", () => {
  throws(() => slotOfCid(asCid("QmdfTbBqBPQ7VNxZEYEj14VmRuZBkqFbiwReogJgS1zR1n")));
  throws(() => slotOfCid(asCid("")));
});

Deno.test("slotOfKey() hashes kind NUL name", () => {
  const digest = createHash("sha256").update("file\0photos/ä.jpg").digest();
  strictEqual(slotOfKey({ kind: "file", name: "photos/ä.jpg" }), digest.readUInt16BE() >> 2);
});

Deno.test("clockwise() goes round the ring", () => {
  strictEqual(clockwise({ from: ringLength - 1, to: 1 }), 2);
  strictEqual(clockwise({ from: startOf(asSlot(2)), to: startOf(asSlot(2)) }), 0);
});

Deno.test("tokenCount() follows capacity inside its bounds", () => {
  strictEqual(tokenCount(10 * GiB), 512);
  strictEqual(tokenCount(15 * GiB), 768);
  strictEqual(tokenCount(1 * MiB), 16);
  strictEqual(tokenCount(10_000 * GiB), 8_192);
});

Deno.test("tokenPositions() reads five positions from each digest", () => {
  const id = asNodeId("12D3KooWToken");
  const positions = tokenPositions(id, 7);
  const digest = createHash("sha256").update(`${id}/1`).digest();
  const expected = (digest.readUInt16BE(6) >> 2) * 2 ** 30 + (digest.readUInt32BE(8) >>> 2);
  strictEqual(positions[6], expected);
  strictEqual(tokenPositions(id, 500)[6], expected);
  ok(positions.every((position) => position >= 0 && position < ringLength));
});
