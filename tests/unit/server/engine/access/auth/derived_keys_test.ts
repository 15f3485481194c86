// Keys whose secret follows from their id.

import assert from "node:assert/strict";
import {
  makeAccessKey,
  secretOf,
} from "../../../../../../server/engine/access/auth/derived_keys.ts";

Deno.test("makeAccessKey() makes no secret that a command line takes for a flag", () => {
  const poolKey = new Uint8Array(32);
  const rights = { buckets: undefined, mayWrite: true, expiresAt: undefined };
  for (let count = 0; count < 1_000; count++) {
    const { id, secret } = makeAccessKey(rights, poolKey);
    assert.equal(secret, secretOf(id, poolKey));
    assert.match(secret, /^\w/);
  }
});
