import assert from "node:assert/strict";
import { cidBytes, cidToBytes } from "../../../../shared/blocks/cid.ts";
import { parseBlockId } from "../../../../shared/blocks/shard_id.ts";
import { fc } from "../../../property.ts";
import { asCid, type Cid } from "../../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../../shared/base/limits.ts";
import {
  decodeCredit,
  decodeHave,
  decodeHeld,
  decodePutHeader,
  decodeStored,
  encodeCredit,
  encodeHave,
  encodeHeld,
  encodePutHeader,
  encodeStored,
} from "../../../../shared/peer/block_message.ts";

const cidArbitrary = fc.tuple(
  fc.constantFrom(0x55, 0x70),
  fc.uint8Array({ minLength: 32, maxLength: 32 }),
).map(([codec, digest]): Cid => {
  const cid = parseBlockId(new Uint8Array([1, codec, 0x12, 32, ...digest]));
  assert.ok(cid !== undefined);
  return cid;
});

Deno.test("every message decodes to what was encoded", () => {
  fc.assert(fc.property(
    fc.array(cidArbitrary, { maxLength: 20 }),
    fc.boolean(),
    fc.array(fc.boolean(), { maxLength: 70 }),
    fc.integer({ min: 0, max: 2 ** 32 - 1 }),
    (cids, lease, held, credit) => {
      for (const cid of cids) assert.equal(parseBlockId(cidToBytes(cid)), cid);
      assert.deepEqual(decodeHave(encodeHave({ lease, cids })), { lease, cids });
      assert.deepEqual(decodeHeld(encodeHeld(held), held.length), held);
      assert.equal(decodeCredit(encodeCredit(credit)), credit);
      const [cid] = cids;
      if (cid === undefined) return;
      const put = decodePutHeader(encodePutHeader({ kind: "inner", cid }));
      assert.equal(put?.cid, cid);
      assert.equal(put?.kind, "inner");
    },
  ));
  for (const outcome of ["ok", "full", "busy", "refused"] as const) {
    assert.equal(decodeStored(encodeStored(outcome)), outcome);
  }
});

Deno.test("no decoder throws on any bytes", () => {
  fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
    parseBlockId(bytes);
    decodeHave(bytes);
    decodeHeld(bytes, 9);
    decodePutHeader(bytes);
    decodeStored(bytes);
    decodeCredit(bytes);
  }));
});

Deno.test("parseBlockId() refuses other versions, codecs, hashes and lengths", () => {
  const good = [1, 0x55, 0x12, 32, ...new Uint8Array(32)];
  assert.ok(parseBlockId(new Uint8Array(good)) !== undefined);
  for (const [index, value] of [[0, 0], [1, 0x71], [2, 0x11], [3, 31]] as const) {
    assert.equal(parseBlockId(new Uint8Array(good.with(index, value))), undefined);
  }
  assert.equal(parseBlockId(new Uint8Array(good.slice(1))), undefined);
  assert.equal(parseBlockId(new Uint8Array([...good, 0])), undefined);
});

Deno.test("decodeHave() refuses more CIDs than the limit", () => {
  const payload = new Uint8Array(1 + cidBytes * (haveCidsMax + 1));
  for (let index = 0; index <= haveCidsMax; index++) {
    payload.set([1, 0x55, 0x12, 32], 1 + index * cidBytes);
  }
  assert.equal(decodeHave(payload), undefined);
  assert.equal(decodeHave(payload.subarray(0, payload.length - cidBytes))?.cids.length, 1_024);
});

Deno.test("cidToBytes() refuses a CIDv0", () => {
  const cid = asCid("QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWnPbdG");
  assert.throws(() => cidToBytes(cid));
});
