// Stored keys of the key-value store, and file sets.

import assert from "node:assert/strict";
import { ask, assertAbsent, assertBody, get, put, remove } from "../requests.ts";
import { contentOf, type Kind } from "./kind.ts";

const members = ["first member", "second member"] as const;

export const keys: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    const node = pool.node(0);
    await put(node, "/api/kv/old/small", "on", { "content-type": "text/plain" });
    await put(node, "/api/kv/old/large", contentOf(5, 500_000));
    await put(node, "/api/kv/old/deleted", "x");
    await remove(node, "/api/kv/old/deleted");
    return (await ask(node, "/api/kv/old/small")).headers.get("etag");
  },
  async check({ pool }, etag) {
    const node = pool.node(1);
    const small = await ask(node, "/api/kv/old/small");
    assert.deepEqual([await small.text(), small.headers.get("content-type")], ["on", "text/plain"]);
    await put(node, "/api/kv/old/small", "off", { "if-match": etag });
    await assertBody(node, "/api/kv/old/large", contentOf(5, 500_000));
    await assertAbsent(node, "/api/kv/old/deleted");
    const { items } = await get(node, "/api/kv?prefix=old/");
    assert.deepEqual(items.map(({ key }) => key), ["old/large", "old/small"]);
  },
};

export const sets: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    for (const [id, index] of [["whole", 0], ["whole", 1], ["half", 0]] as const) {
      await put(pool.node(0), `/api/sets/${id}/files/${index}?count=2`, members[index]);
    }
    return (await get(pool.node(0), "/api/sets/whole")).root;
  },
  async check({ pool, cli }, root) {
    assert.equal(await cli("set", "get", "--root", root, "whole", "1"), members[1]);
    await put(pool.node(1), "/api/sets/half/files/1?count=2", members[1]);
    assert.equal((await get(pool.node(2), "/api/sets/half")).root, root);
  },
};
