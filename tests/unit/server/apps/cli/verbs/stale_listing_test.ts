// A script must not mistake an incomplete listing for an empty one.

import assert from "node:assert/strict";
import { withVerbs } from "../verb_bench.ts";

Deno.test("ls and trash fail if the listing may be incomplete", () =>
  withVerbs(async ({ run, warnings }) => {
    for (const command of ["ls", "trash"]) {
      await assert.rejects(run(command, "docs/"), { code: "no_quorum" });
    }
    assert.deepEqual(warnings, []);
  }, () => Response.json({ items: [], next: null }, { headers: { "skyring-stale": "1" } })));
