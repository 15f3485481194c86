// Generated tokens are safe to use as command-line arguments.

import assert from "node:assert/strict";
import { randomSecret } from "../../../../../server/platform/disk/secret_file.ts";

Deno.test("a new token has 32 random bytes, and never looks like a flag", () => {
  const tokens = new Set(Array.from({ length: 2_000 }, randomSecret));
  assert.equal(tokens.size, 2_000);
  for (const token of tokens) assert.match(token, /^\w[\w-]{42}$/);
});
