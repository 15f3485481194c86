import assert from "node:assert/strict";
import { GiB, MiB } from "../../../../shared/base/limits.ts";
import {
  innerBlocksLimit,
  marginFor,
  metadataLimit,
} from "../../../../shared/blocks/metadata_limit.ts";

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

Deno.test("under 1 GiB of room, the limit lies just above what fits", () => {
  for (let possibleBytes = 64 * MiB; possibleBytes < GiB; possibleBytes += 7 * MiB) {
    const limit = metadataLimit({ capacityBytes: 10 * GiB, possibleBytes });
    assert.ok(limit > possibleBytes && limit <= possibleBytes + 4 * MiB, `${possibleBytes}`);
  }
  assert.equal(metadataLimit({ capacityBytes: 10 * GiB, possibleBytes: 5 * MiB }), 64 * MiB);
});

Deno.test("a node at its metadata limit still takes inner blocks, which its collector needs", () => {
  for (const capacityBytes of [10 * GiB, 1_000 * GiB]) {
    const room = { capacityBytes, possibleBytes: 4.4 * GiB };
    assert.ok(metadataLimit(room) < 4 * GiB);
    assert.ok(innerBlocksLimit(room) > 4.1 * GiB);
  }
});

Deno.test("metadata with its margin of free space is below the limit", () => {
  for (let bytes = GiB / 2; bytes < 200 * GiB; bytes *= 1.1) {
    const possibleBytes = bytes + marginFor(bytes);
    assert.ok(metadataLimit({ capacityBytes: GiB, possibleBytes }) > bytes, `${bytes}`);
  }
});
