// Reports of missing blocks name a file, and the read token can see them.

import assert from "node:assert/strict";
import { reportedNameOf } from "../../../../../../../server/engine/upkeep/replication/references/wanted.ts";

Deno.test("reports of missing blocks omit names that contain a secret or the pool's ID", () => {
  assert.equal(reportedNameOf({ kind: "file", name: "docs/a" }), "docs/a");
  for (const folder of ["secret", "records/pool-settings", "records/address"]) {
    assert.equal(reportedNameOf({ kind: "file", name: `.skyring/${folder}/id` }), null);
  }
});
