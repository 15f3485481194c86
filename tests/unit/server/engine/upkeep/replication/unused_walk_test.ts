// A block counts as unused only if the walk has seen every record that could use it.

import assert from "node:assert/strict";
import { UnusedWalk } from "../../../../../../server/engine/upkeep/replication/unused_walk.ts";
import { sha256Text } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { encodeKeyRecord, keyOf } from "../../../../../../shared/names/key_record.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";
import { MemoryCatalog } from "./references/memory_references.ts";

const cid = cidOfDigest(sha256Text("block"), "raw");

/** The first page of unused blocks, on a node with one block and no records. */
async function firstPage({ rebuilding = false, hasTargets = true }) {
  const catalog = Object.assign(new MemoryCatalog(), { rebuilding });
  const walk = new UnusedWalk({ catalog, clock: { now: () => 0, sleep: () => Promise.resolve() } });
  const targets = { fetch: () => Promise.resolve(hasTargets) };
  const { signal } = new AbortController();
  return (await walk.unusedOf({ count: 1, pages: () => [[cid]] }, { signal, targets }).next())
    .value;
}

Deno.test("UnusedWalk lists no block without a rename's target or the catalog", async () => {
  assert.deepEqual(await firstPage({}), [cid]);
  await assert.rejects(firstPage({ hasTargets: false }), /new name of a renamed file/);
  await assert.rejects(firstPage({ rebuilding: true }), /still rebuilding/);
});

Deno.test("UnusedWalk spares the block of a key that is written meanwhile", async () => {
  const catalog = new MemoryCatalog();
  const walk = new UnusedWalk({
    catalog,
    clock: { now: () => 0, sleep: () => Promise.resolve() },
    retention: fixedRetention(0),
    trustedNow: () => 0,
  });
  const body = encodeKeyRecord({ type: "text/plain", size: 9, blocks: { root: cid, replicas: 3 } });
  const value = { version: [1, 1, "node", 1], stamp: [0, 0], deleted: false, body };
  // The walk asks for the leases when it has passed the last record.
  const leased = () => (catalog.enter({ key: keyOf("k"), value }), []);
  const { signal } = new AbortController();
  const pages = walk.unusedOf({ count: 1, pages: () => [[cid]] }, { signal, leased });
  assert.deepEqual(await Array.fromAsync(pages), [[]]);
});
