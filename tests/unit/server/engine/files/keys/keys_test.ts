// Where values lie, and what is said of values that are lost or old.

import assert from "node:assert/strict";
import { registerContentBytesMax, valueBytesMax } from "../../../../../../shared/base/limits.ts";
import { decodeKeyRecord } from "../../../../../../shared/names/key_record.ts";
import { testBytes } from "../../blocks/test_pool.ts";
import { createKeyPool, type KeyPool } from "./key_pool.ts";

const type = "application/octet-stream";
const recordOf = ({ registers }: KeyPool, key: string) => {
  const value = registers.get(`key\0${key}`);
  return { record: value && decodeKeyRecord(value.body), content: value?.content };
};

Deno.test("put() keeps a small value in the register, and a larger one as blocks", async () => {
  const pool = createKeyPool();
  for (const size of [0, registerContentBytesMax, registerContentBytesMax + 1, valueBytesMax]) {
    const bytes = testBytes(size);
    await pool.keys.put({ key: "k", bytes, type });
    assert.deepEqual((await pool.keys.get("k")).bytes, bytes);
    const { record, content } = recordOf(pool, "k");
    const isSmall = size <= registerContentBytesMax;
    assert.equal(content !== undefined, isSmall);
    assert.equal(record?.blocks === undefined, isSmall);
    if (record?.blocks !== undefined) {
      assert.equal(pool.blocks.holdersOf(record.blocks.root).length, 3);
    }
  }
  const put = pool.keys.put({ key: "k", bytes: testBytes(valueBytesMax + 1), type });
  await assert.rejects(put, { code: "too_large" });
});

Deno.test("put() makes blocks of small values while one node decides alone", async () => {
  const pool = createKeyPool();
  pool.members = 2;
  await pool.keys.put({ key: "k", bytes: testBytes(9), type });
  assert.ok(recordOf(pool, "k").record?.blocks !== undefined);
  assert.deepEqual((await pool.keys.get("k")).bytes, testBytes(9));
});

Deno.test("get() says that a value was lost when only its record is known", async () => {
  const pool = createKeyPool();
  await pool.keys.put({ key: "k", bytes: testBytes(9), type });
  const value = pool.registers.get("key\0k");
  assert.ok(value !== undefined);
  const { content: _, ...head } = value;
  pool.registers.set("key\0k", head);
  await assert.rejects(pool.keys.get("k"), { code: "unavailable" });
  assert.deepEqual(
    (await pool.keys.list({ prefix: "", after: undefined, limit: 9 })).items.length,
    1,
  );
});

Deno.test("put() answers a repeated request with the version that it made", async () => {
  const pool = createKeyPool();
  const put = { key: "k", bytes: testBytes(9), type, request: "r" };
  const first = await pool.keys.put(put);
  const again = await pool.keys.put(put);
  assert.equal(again.info.version, first.info.version);
  await pool.keys.put({ key: "k", bytes: testBytes(8), type });
  assert.equal((await pool.keys.put(put)).info.version, undefined, "another value followed");
  assert.equal((await pool.keys.get("k")).bytes.length, 8);
});
