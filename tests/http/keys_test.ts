// /api/kv as programs use it.

import assert from "node:assert/strict";
import { valueBytesMax } from "../../shared/base/limits.ts";
import { createKeyPool } from "../unit/server/engine/files/keys/key_pool.ts";
import { createFixture, type Fixture } from "./app_fixture.ts";

function fixture() {
  const pool = createKeyPool();
  return { pool, ask: createFixture({}, { keys: pool.keys }).ask };
}

interface KeyRow {
  readonly key: string;
  readonly size: number;
  readonly etag: string;
}

const codeOf = async (answer: Response) => [answer.status, (await answer.json()).code];

async function put(ask: Fixture["ask"], path: string, body: string, headers = {}) {
  return await ask(`/api/kv/${path}`, { method: "PUT", body, headers });
}

Deno.test("PUT, GET and DELETE of a key keep its bytes, type and version", async () => {
  const { ask } = fixture();
  const json = { "content-type": "application/json" };
  const created = await put(ask, "a%2Fb", "[1]", json);
  assert.equal(created.status, 201);
  assert.equal(created.headers.get("location"), "/api/kv/a%2Fb");
  const tag = created.headers.get("etag") ?? "";
  const read = await ask("/api/kv/a/b");
  assert.deepEqual([await read.text(), read.headers.get("etag")], ["[1]", tag]);
  assert.equal(read.headers.get("content-type"), "application/json");
  const cached = await ask("/api/kv/a/b", { headers: { "if-none-match": tag } });
  assert.equal(cached.status, 304);
  const changed = await put(ask, "a/b", "[2]", { "if-match": tag });
  assert.equal(changed.status, 200);
  assert.notEqual(changed.headers.get("etag"), tag);
  const old = { "if-match": tag };
  assert.deepEqual(await codeOf(await put(ask, "a/b", "[3]", old)), [412, "precondition_failed"]);
  const none = { "if-none-match": "*" };
  assert.deepEqual(await codeOf(await put(ask, "a/b", "[3]", none)), [412, "precondition_failed"]);
  const refused = await ask("/api/kv/a/b", { method: "DELETE", headers: old });
  assert.equal(refused.status, 412);
  assert.equal((await ask("/api/kv/a/b", { method: "DELETE" })).status, 204);
  assert.deepEqual(await codeOf(await ask("/api/kv/a/b")), [404, "not_found"]);
  assert.equal((await ask("/api/kv/a/b", { method: "DELETE" })).status, 404);
});

Deno.test("POST /api/kv creates a text, and answers 409 when the key exists", async () => {
  const { ask } = fixture();
  const create = () =>
    ask("/api/kv", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ key: "greeting", value: "grüezi" }),
    });
  assert.equal((await create()).status, 201);
  assert.deepEqual(await codeOf(await create()), [409, "conflict"]);
  assert.equal(await (await ask("/api/kv/greeting")).text(), "grüezi");
});

Deno.test("GET /api/kv lists keys by prefix in pages", async () => {
  const { ask } = fixture();
  for (const key of ["b/2", "a", "b/1", "b/3"]) await put(ask, key, key);
  const keys: string[] = [];
  for (let cursor: string | null = ""; cursor !== null;) {
    const answer: Response = await ask(`/api/kv?prefix=b/&limit=2${cursor}`);
    const { items, next }: { items: KeyRow[]; next: string | null } = await answer.json();
    for (const { key, size, etag } of items) {
      keys.push(key);
      assert.equal(size, 3);
      assert.equal((await ask(`/api/kv/${key}`)).headers.get("etag"), etag);
    }
    cursor = next === null ? null : `&cursor=${next}`;
  }
  assert.deepEqual(keys, ["b/1", "b/2", "b/3"]);
});

Deno.test("Without a majority a key is read only with stale=1, and the answer says so", async () => {
  const { ask, pool } = fixture();
  await put(ask, "k", "v");
  pool.isCut = true;
  assert.deepEqual(await codeOf(await ask("/api/kv/k")), [503, "no_quorum"]);
  assert.deepEqual(await codeOf(await put(ask, "k", "w")), [503, "no_quorum"]);
  const old = await ask("/api/kv/k?stale=1");
  assert.deepEqual([await old.text(), old.headers.get("skyring-stale")], ["v", "1"]);
});

Deno.test("Keys and values beyond the limits are refused", async () => {
  const { ask } = fixture();
  const large = await put(ask, "k", "x".repeat(valueBytesMax + 1));
  assert.deepEqual(await codeOf(large), [413, "too_large"]);
  for (const key of ["a%0Ab", "x".repeat(1025)]) {
    assert.deepEqual(await codeOf(await put(ask, key, "")), [422, "bad_name"]);
  }
  assert.equal((await put(ask, "", "")).status, 422);
});
