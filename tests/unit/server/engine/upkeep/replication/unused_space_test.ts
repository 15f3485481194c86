import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { measureUnused } from "../../../../../../server/engine/upkeep/replication/unused_space.ts";
import { sha256Text } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest, cidToBytes, codecOf } from "../../../../../../shared/blocks/cid.ts";

Deno.test("measureUnused() estimates many blocks of different types from a sample", async () => {
  const blocks = Array.from({ length: 8_000 }, (_, at) => {
    const cid = cidOfDigest(sha256Text(`${at}`), at % 4 ? "raw" : "dag-pb");
    return { cid, id: cidToBytes(cid) };
  }).sort((one, other) => Buffer.compare(one.id, other.id));
  let reads = 0;
  const store = {
    sizeOf(cid) {
      reads++;
      return codecOf(cid) === "raw" ? 1_000 : 1;
    },
  };
  const rows = {
    whenCached: (read) => read(),
    unusedCount: () => blocks.length,
    lastUnusedAt: () => 5,
    unusedFrom: (start, limit) =>
      blocks.filter(({ id }) => Buffer.compare(id, start) >= 0).slice(0, limit).map(({ cid }) =>
        cid
      ),
  };
  const { bytes, ...rest } = await measureUnused({ store, rows, keepMs: 10 });
  assert.ok(Math.abs(bytes / 6_002_000 - 1) < 0.05, `${bytes}`);
  assert.deepEqual({ ...rest, reads }, { isEstimate: true, dueAt: 15, reads: 1_000 });
});
