// The table that replaces the index of uses by root, and the migration to it.

import assert from "node:assert/strict";
import {
  addUse,
  ReferenceRows,
} from "../../../../../../../server/engine/upkeep/replication/references/reference_rows.ts";
import { blocksByPrefixSql } from "../../../../../../../server/engine/upkeep/replication/references/root_prefixes.ts";
import { cidOfDigest } from "../../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../../shared/blocks/shard_id.ts";
import { referenceFileInMemory } from "./memory_references.ts";
import { assertKnowsAll, ReferenceWorld } from "./reference_world.ts";

const range = (from: number, length: number) => Array.from({ length }, (_, at) => from + at);

async function unmigratedWorld(files: number) {
  const world = new ReferenceWorld();
  world.hasRoom = false;
  world.start();
  for (const at of range(0, files)) {
    world.write(`f${at}`, world.content(range(10 * at, 900), { replicas: 3 }));
  }
  await world.run();
  return world;
}

Deno.test("blocksOfRoot() pages through blocks that share a prefix, of one root only", async () => {
  const rows = new ReferenceRows(referenceFileInMemory());
  await rows.open();
  await rows.migrate();
  const cids = [0, 0x7f, 0xff].flatMap((first) =>
    range(0, 5).flatMap((last) => {
      const digest = new Uint8Array(32).fill(first).fill(last, 31);
      const leaf = cidOfDigest(digest, "raw");
      return [leaf, storedIdOf(leaf, 2), cidOfDigest(digest, "dag-pb")];
    })
  );
  const blocksOf = (root: number) => cids.filter((_, at) => at % root === 0);
  const roots = [1, 2, 5];
  for (const root of roots) {
    await rows.write(blocksOf(root).map((cid) => addUse({ cid, root, replicas: 3, bytes: 1 })));
  }
  for (const root of roots) {
    const found = [];
    for (let page; (page = rows.blocksOfRoot(root, found.at(-1), 2)).length > 0;) {
      found.push(...page.map(({ cid }) => cid));
    }
    assert.deepEqual(found.sort(), blocksOf(root).sort());
  }
});

Deno.test("the migration waits for free space, and frees pages", async () => {
  const world = await unmigratedWorld(5);
  const { rows } = world.node.references;
  const sql = "SELECT page_count - freelist_count AS pages FROM pragma_page_count, " +
    "pragma_freelist_count";
  const before = world.tables.readOne(sql).pages;
  await world.run();
  assert.ok(!rows.isMigrated);
  world.hasRoom = true;
  await world.run();
  assert.ok(rows.isMigrated);
  assert.ok(world.tables.readOne(sql).pages < 0.8 * before);
  // A page must neither sort all blocks of its root, nor visit the other roots of a block.
  const plan = world.tables.read(`EXPLAIN QUERY PLAN ${blocksByPrefixSql}`)
    .map(({ detail }) => detail).join("\n");
  assert.match(plan, /\(root=\? AND prefix>\?\)/);
  assert.match(plan, /\(slot=\? AND block=\? AND replicas=\? AND root=\?\)/);
  assert.doesNotMatch(plan, /B-TREE FOR ORDER BY/);
});

Deno.test("the migration survives a crash at each write, and files that change", async () => {
  for (let writes = 0;; writes++) {
    const world = await unmigratedWorld(5);
    world.hasRoom = true;
    world.writesLeft = writes;
    await world.run().catch(() => undefined);
    const hadFinished = world.node.references.rows.isMigrated;
    world.start();
    world.write("f0", world.content(range(2_000, 20), { replicas: 2, need: 2 }));
    await world.run();
    assert.ok(world.node.references.rows.isMigrated);
    assertKnowsAll(world, `after ${writes} writes`);
    for (const at of range(0, 5)) world.write(`f${at}`, undefined);
    await world.run();
    assertKnowsAll(world, `deleted after ${writes} writes`);
    assert.deepEqual(world.tables.read("SELECT * FROM root_prefixes"), []);
    if (hadFinished) return assert.ok(writes >= 3, "the migration had several steps");
  }
});
