// The rule about old releases, on made-up files.

import assert from "node:assert/strict";
import { oldReleases } from "./release_rules.ts";
import { parseSource } from "./source_tree.ts";

Deno.test("oldReleases() allows earlier releases only in formats, migrations and tests", () => {
  const sources = Object.entries({
    "server/a.ts": "// 0.11.0, 0.12.0, 10.0.1.2, 0.1.2.3 and jpeg@0.1.3\n// Up to 0.9.0.",
    "server/b.ts": "// 0.10.0",
    "server/migration.ts": "// 0.9.0",
    "shared/formats/v0_9/a.ts": "// 0.9.0",
    "tests/a_test.ts": "// 0.9.0",
  }).map(([path, text]) => parseSource(path, text));
  const allowed = new Set(["server/migration.ts", "server/gone.ts"]);
  assert.deepEqual(
    oldReleases(sources, { previous: "0.11.0", allowed }).map(({ path, line }) =>
      `${path}:${line}`
    ),
    ["server/a.ts:2", "server/b.ts:1", "server/gone.ts:1"],
  );
});
