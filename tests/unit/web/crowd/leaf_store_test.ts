// The browser's temporary copy of a crowd link's file.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { LeafStore, StorageFailure } from "../../../../web/crowd/leaf_store.ts";

const hash = (bytes) => new Uint8Array(createHash("sha256").update(bytes).digest());

Deno.test("a link that claims another file's CID cannot replace its bytes", async () => {
  const kept = new Map();
  const values = {
    get: (key) => Promise.resolve(kept.get(key)),
    setMany: (pairs) => Promise.resolve(pairs.forEach(([key, value]) => kept.set(key, value))),
  };
  const stored = async (bytes) => {
    const leaves = [{ cid: cidOfDigest(hash(bytes), "raw"), size: bytes.length }];
    const store = new LeafStore({ cid: "same", leaves }, { values, hash });
    await store.resume();
    assert.equal(store.have, 0);
    assert.ok(await store.fill([bytes], () => {}));
    return store;
  };
  const honest = await stored(Uint8Array.of(1, 2));
  assert.deepEqual(await honest.readVerified(0), Uint8Array.of(1, 2));
  await stored(Uint8Array.of(3, 4));
  await assert.rejects(honest.readVerified(0), StorageFailure);
});
