import assert from "node:assert/strict";
import { DecodeCache } from "../../../../shared/base/decode_cache.ts";

function textCache(bytesMax: number) {
  const decoded: string[] = [];
  const decode = (bytes: Uint8Array) => decoded[decoded.push(new TextDecoder().decode(bytes)) - 1];
  const cache = new DecodeCache(decode, bytesMax);
  return { decoded, get: (text: string) => cache.get(new TextEncoder().encode(text)) };
}

Deno.test("DecodeCache decodes equal bytes once, until others displace them", () => {
  const { decoded, get } = textCache(6);
  const texts = ["one", "two", "one", "six", "one", "two"];
  assert.deepEqual(texts.map(get), texts);
  assert.deepEqual(decoded, ["one", "two", "six", "two"]);
});

Deno.test("DecodeCache tells apart bytes with the same hash", () => {
  const { decoded, get } = textCache(100);
  const colliding = ["cart", "colt", "cart"];
  assert.deepEqual(colliding.map(get), colliding);
  assert.deepEqual(decoded, colliding);
});
