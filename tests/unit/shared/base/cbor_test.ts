// The short ways to bytes must give what the libraries give: marks and rows depend on each bit.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { encode } from "cborg";
import { fc } from "../../../property.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { encodePlain, type PlainItem } from "../../../../shared/base/cbor.ts";
import { sha256, toHex } from "../../../../shared/base/hash.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { markOf } from "../../../../shared/names/catalog_entry.ts";

const edge = fc.constantFrom(24, 2 ** 8, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53 - 2);
const whole = fc.oneof(fc.maxSafeNat(), fc.nat(300), edge, edge.map((number) => number - 1));
const text = fc.oneof(fc.string({ maxLength: 600, size: "max" }), fc.string({ unit: "binary" }));
const digestOf = (bytes: Uint8Array | string) => createHash("sha256").update(bytes).digest();

Deno.test("encodePlain() gives the bytes of the CBOR library", () => {
  const { item } = fc.letrec<{ item: PlainItem }>((tie) => ({
    item: fc.oneof({ maxDepth: 2 }, whole, text, fc.array(tie("item"), { maxLength: 30 })),
  }));
  const same = (one: PlainItem) => assert.equal(toHex(encodePlain(one)), toHex(encode(one)));
  fc.assert(fc.property(item, same), { numRuns: 500 });
});

Deno.test("utf8Of() gives the bytes of the platform", () => {
  fc.assert(fc.property(text, (one) => {
    assert.equal(toHex(utf8Of(one)), toHex(new TextEncoder().encode(one)));
  }));
});

Deno.test("sha256() gives digests of their own, one call after another", () => {
  fc.assert(fc.property(fc.array(fc.uint8Array({ maxLength: 200, size: "max" })), (inputs) => {
    assert.deepEqual(inputs.map(sha256).map(toHex), inputs.map(digestOf).map(toHex));
  }));
});

Deno.test("markOf() gives the marks that catalogs have stored", () => {
  fc.assert(fc.property(text, whole, (name, round) => {
    const version = [3, round, asNodeId("node"), 1] as const;
    const body = new Uint8Array(0);
    const value = { version, n: 1, stamp: [1, 0] as const, deleted: false, recent: [], body };
    const { point, id } = markOf({ key: { kind: "file", name }, value });
    assert.equal(point, digestOf(`file\0${name}`).readUIntBE(0, 6));
    assert.equal(toHex(id), toHex(digestOf(encode(["file", name, version])).subarray(0, 16)));
  }));
});
