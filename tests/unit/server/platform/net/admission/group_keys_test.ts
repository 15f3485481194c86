import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import {
  credentialKeysOf,
  deriveGroupKeys,
} from "../../../../../../server/platform/net/admission/group_keys.ts";

Deno.test("the key of links is the same at all nodes of a group, and follows no quick guess", async () => {
  const secret = "correct horse battery";
  const keyOf = async (group: string, secrets: readonly string[], lineage: string) =>
    Buffer.from(
      credentialKeysOf((await deriveGroupKeys(group, secrets)).proofs[0] ?? lineage).share,
    ).toString("hex");
  const key = await keyOf("home", [secret], "a");
  assert.equal(await keyOf("home", [secret], "b"), key, "whatever the lineage");
  assert.notEqual(await keyOf("work", [secret], "a"), key);
  assert.notEqual(await keyOf("home", ["another secret"], "a"), key);
  // The keys that an attacker could try without the slow function.
  for (const text of ["skyring share", "skyring share\0home"]) {
    assert.notEqual(createHmac("sha256", secret).update(text).digest("hex"), key);
  }
  assert.notEqual(await keyOf("home", [], "a"), await keyOf("home", [], "b"));
});
