import assert from "node:assert/strict";
import { randomKey } from "../../../../../../server/engine/access/auth/credentials.ts";
import { keyedHash, verifierOf } from "../../../../../../server/engine/access/auth/s3_verifier.ts";

Deno.test("a verifier yields the same HMACs as its secret", () => {
  for (let length = 0; length < 200; length++) {
    const { secret } = randomKey();
    const data = crypto.getRandomValues(new Uint8Array(length));
    for (const version of ["v2", "v4"]) {
      const expected = keyedHash(secret, { version, data });
      assert.deepEqual(keyedHash(verifierOf(secret), { version, data }), expected);
    }
  }
});
