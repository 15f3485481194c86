import assert from "node:assert/strict";
import { GiB } from "../../../../shared/base/limits.ts";
import { metadataLimit } from "../../../../shared/blocks/metadata_limit.ts";

Deno.test("metadataLimit() lets a node of the default capacity hold ten million files", () => {
  const limit = metadataLimit({ capacityBytes: 10 * GiB, possibleBytes: 50.5 * GiB });
  assert.equal(limit, 45 * GiB);
  assert.ok(limit > 10_000_000 * 1_150);
});

Deno.test("metadataLimit() allows a tenth of the capacity only as far as the disk has it", () => {
  assert.equal(metadataLimit({ capacityBytes: GiB, possibleBytes: 0 }), GiB);
  assert.equal(metadataLimit({ capacityBytes: 100 * GiB, possibleBytes: 11.5 * GiB }), 10 * GiB);
  assert.equal(metadataLimit({ capacityBytes: 1_000 * GiB, possibleBytes: 20 * GiB }), 18 * GiB);
  assert.equal(metadataLimit({ capacityBytes: 100 * GiB, possibleBytes: 3 * GiB }), 2.625 * GiB);
  assert.equal(metadataLimit({ capacityBytes: 100 * GiB, possibleBytes: 0 }), 10 * GiB, "unknown");
});
