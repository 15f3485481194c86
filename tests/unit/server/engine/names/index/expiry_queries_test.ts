// The estimate of a shorter retention's loss, in a pool with more records than it reads.

import assert from "node:assert/strict";
import { estimateExpiry } from "../../../../../../server/engine/names/index/expiry_queries.ts";
import { IndexTables } from "../../../../../../server/engine/names/index/index_tables.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { recordBody } from "../../../../../record_bytes.ts";

Deno.test("estimateExpiry() extrapolates from a bounded sample", () => {
  const tables = new IndexTables(":memory:");
  const cid = cidOfDigest(new Uint8Array(32), "raw");
  const file = { cid, size: 10, blocks: 1, chunkBytes: 9, replicas: 1 };
  tables.run(
    `WITH RECURSIVE ids (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM ids WHERE n < 40000)
      INSERT INTO names (deleted, revised, next_expiring, body) SELECT n % 2, 1, 5, ? FROM ids`,
    recordBody({ ...file, writer: "a" }, [{ ...file, writtenAt: 0, replacedAt: 5 }]),
  );
  const all = tables.all.bind(tables);
  tables.all = (...query) => {
    const rows = all(...query);
    assert.ok(rows.length < 2_100);
    return rows;
  };
  const { versions, deletedFiles, bytes } = estimateExpiry(tables, { after: 0, until: 5 });
  for (const ratio of [versions / 20_000, deletedFiles / 20_000, bytes / 400_000]) {
    assert.ok(Math.abs(ratio - 1) < 0.05, `${ratio}`);
  }
  assert.equal(estimateExpiry(tables, { after: 0, until: 4 }).bytes, 0);
  assert.equal(estimateExpiry(tables, { after: 5, until: 9 }).bytes, 0);
  tables.close();
});
