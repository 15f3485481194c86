import assert from "node:assert/strict";
import { addsGrant } from "../../../../../shared/files/buckets/public_access.ts";

function settingsFor(grant: string) {
  const [action, resource, prefix] = grant.split(" ");
  const Statement = {
    Effect: "Allow",
    Principal: "*",
    Action: `s3:${action}`,
    Resource: `arn:aws:s3:::${resource}`,
    Condition: prefix && { StringLike: { "s3:prefix": prefix } },
  };
  return { policy: JSON.stringify({ Statement }) };
}

Deno.test("a wider policy adds a public grant, and a narrower one does not", () => {
  const adds = (from, to) =>
    addsGrant(settingsFor(to), { bucket: "site", settings: settingsFor(from) });
  for (
    const [wide, narrow] of [
      ["GetObject site/*", "GetObject site/img/*"],
      ["GetObject site/a*", "GetObject site/a"],
      ["Get* site/*", "GetObject site/*"],
      ["ListBucket site", "ListBucket site img/*"],
    ]
  ) {
    assert.deepEqual([adds(narrow, wide), adds(wide, narrow)], [true, false], narrow);
  }
});
