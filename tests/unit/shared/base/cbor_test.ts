// The short ways to bytes must give what the libraries give: marks and rows depend on each bit.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { decode, encode } from "cborg";
import { fc } from "../../../property.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { decodePlain, encodePlain } from "../../../../shared/base/plain_cbor.ts";
import { sha256, toHex } from "../../../../shared/base/hash.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { markOf } from "../../../../shared/names/catalog_entry.ts";

const edge = fc.constantFrom(24, 2 ** 8, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53 - 2);
const whole = fc.oneof(fc.maxSafeNat(), fc.nat(300), edge, edge.map((number) => number - 1));
const text = fc.oneof(fc.string({ maxLength: 600, size: "max" }), fc.string({ unit: "binary" }));
const digestOf = (bytes: Uint8Array | string) => createHash("sha256").update(bytes).digest();

const oddText = fc.constantFrom("\ufeffa", "\ud800", "__proto__", "é", "10", "9");
const rare = fc.oneof(fc.double(), fc.maxSafeInteger(), fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n));
const constant = fc.constantFrom(true, false, null, undefined, -0, new Map([["a", 1]]));
const leaf = fc.oneof(whole, text, oddText, rare, constant, fc.uint8Array());
const { item } = fc.letrec<{ item: unknown }>((tie) => ({
  item: fc.oneof(
    { maxDepth: 2 },
    leaf,
    fc.array(tie("item"), { maxLength: 30 }),
    fc.dictionary(fc.oneof(fc.string({ maxLength: 3 }), oddText), tie("item")),
  ),
}));

Deno.test("encodePlain() gives the bytes of the CBOR library", () => {
  const same = (one: unknown) => assert.equal(toHex(encodePlain(one)), toHex(encode(one)));
  fc.assert(fc.property(item, same), { numRuns: 1_000 });
});

Deno.test("decodePlain() gives what the CBOR library gives, also for damaged bytes", () => {
  const outcome = (read: typeof decodePlain, bytes: Uint8Array) => {
    try {
      return { item: read(bytes) };
    } catch {
      return "refused";
    }
  };
  const same = (one: unknown, place: number, byte: number) => {
    const bytes = new Uint8Array(encode(one));
    const at = place % bytes.length;
    for (const tried of [bytes, bytes.with(at, byte), bytes.subarray(0, at), bytes.subarray(at)]) {
      assert.deepEqual(outcome(decodePlain, tried), outcome(decode, tried));
    }
  };
  fc.assert(fc.property(item, fc.nat(), fc.nat(255), same), { numRuns: 2_000 });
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
