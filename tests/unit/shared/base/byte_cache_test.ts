import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import { ByteCache } from "../../../../shared/base/byte_cache.ts";
import { ByteWriter } from "../../../../shared/base/byte_writer.ts";
import { KiB, MiB } from "../../../../shared/base/limits.ts";

function entryOf(fill: number, length: number): Uint8Array {
  const out = new ByteWriter();
  out.bytes(new Uint8Array(length).fill(fill));
  return out.done();
}

const read = (cache: ByteCache, key: string) => cache.get(key)?.bytes(MiB);

Deno.test("ByteCache gives the last bytes of a key or nothing, and never older ones", () => {
  const step = fc.record({
    key: fc.nat(30).map(String),
    does: fc.constantFrom("set", "set", "get", "get", "delete"),
    length: fc.oneof(fc.nat(100), fc.nat(70 * KiB)),
  });
  fc.assert(
    fc.property(fc.array(step, { minLength: 200, maxLength: 250 }), (steps) => {
      const cache = new ByteCache(512 * KiB);
      const last = new Map<string, Uint8Array>();
      for (const [at, { key, does, length }] of steps.entries()) {
        if (does === "set") {
          cache.set(key, entryOf(at, length));
          last.set(key, new Uint8Array(length).fill(at));
        } else if (does === "delete") {
          cache.delete(key);
          last.delete(key);
        }
        const found = read(cache, key);
        if (does === "set" && length < 60 * KiB) assert.ok(found !== undefined);
        if (found !== undefined) assert.deepEqual(new Uint8Array(found), last.get(key));
      }
    }),
    { numRuns: 30 },
  );
});

Deno.test("ByteCache drops the oldest entries, but not one that is read", () => {
  const cache = new ByteCache(4 * MiB);
  cache.set("used", entryOf(1, KiB));
  const view = read(cache, "used");
  for (let at = 0; at < 10_000; at++) {
    cache.set(`key ${at}`, entryOf(2, KiB));
    if (at % 100 === 0) assert.equal(read(cache, "used")?.[0], 1);
  }
  assert.equal(read(cache, "key 5500"), undefined);
  assert.equal(read(cache, "key 7000")?.length, KiB);
  assert.ok(view?.every((byte) => byte === 1), "the bytes of a view have changed");
  cache.clear();
  assert.equal(read(cache, "key 9999"), undefined);
});

Deno.test("ByteCache lets no reader go on into the next entry", () => {
  const cache = new ByteCache(MiB);
  cache.set("one", Uint8Array.of(7));
  cache.set("two", Uint8Array.of(8));
  const from = cache.get("one");
  assert.equal(from?.byte(), 7);
  assert.throws(() => from?.byte(), RangeError);
});

Deno.test("ByteCache counts long keys against its limit", () => {
  const cache = new ByteCache(MiB);
  const keys = Array.from({ length: 2_000 }, (_, at) => String(at).padEnd(KiB, "x"));
  for (const key of keys) cache.set(key, entryOf(1, 10));
  assert.ok(keys.filter((key) => cache.get(key) !== undefined).length < 1_024);
});
