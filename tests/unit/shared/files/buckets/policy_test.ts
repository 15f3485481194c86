import assert from "node:assert/strict";
import { readPolicy } from "../../../../../shared/files/buckets/policy.ts";

Deno.test("readPolicy() names the line at which a policy stops being JSON", () => {
  const cases = {
    '{"Id": "http://a,]",\n// public\n"Statement": []}': /line 2 has a comment/,
    '{\n"Statement": [\n{},\n]}': /line 3 has a trailing comma/,
    '{\n"Id": "a"\n"Statement": []}': /line 3 is not JSON/,
  };
  for (const [text, expected] of Object.entries(cases)) {
    assert.throws(() => readPolicy(text, { bucket: "photos" }), expected);
  }
});
