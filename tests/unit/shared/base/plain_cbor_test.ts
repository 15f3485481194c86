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

const { item } = fc.letrec((tie) => ({
  item: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(whole, fc.maxSafeInteger(), fc.double(), fc.bigUint64Array({ maxLength: 1 })),
    fc.oneof(text, fc.string({ unit: fc.constantFrom("a", "\ud800", "\ufeff") })),
    fc.constantFrom(true, false, null, undefined, -0, 2n ** 60n, new Uint8Array([1, 2])),
    fc.array(tie("item"), { maxLength: 26, size: "max" }),
    fc.dictionary(
      fc.oneof(fc.string({ maxLength: 3 }), fc.constantFrom("__proto__", "é", "10", "9")),
      tie("item"),
      { maxKeys: 26, size: "max" },
    ),
  ),
}));

Deno.test("encodePlain() gives the bytes of the CBOR library", () => {
  const same = (one: unknown) => assert.equal(toHex(encodePlain(one)), toHex(encode(one)));
  fc.assert(fc.property(item, same), { numRuns: 200 });
});

Deno.test("decodePlain() reads and refuses what the CBOR library does", () => {
  const outcome = (read: () => unknown) => {
    try {
      return { value: read() };
    } catch {
      return "refused";
    }
  };
  const seen = new Set();
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 });
  const end = fc.constantFrom(undefined, undefined, -1, 1);
  const same = fc.property(item, damage, end, (one, changes, end) => {
    const bytes = Uint8Array.from(encode(one)).subarray(0, end);
    for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
    const expected = outcome(() => decode(bytes));
    assert.deepEqual(outcome(() => decodePlain(bytes)), expected);
    seen.add(expected === "refused");
  });
  fc.assert(same, { numRuns: 400 });
  assert.equal(seen.size, 2);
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
