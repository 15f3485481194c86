// What may be lost with nodes that do not come back: blocks that nobody else holds, and slots
// whose deciding majority is gone.

import assert from "node:assert/strict";
import { encodeShard } from "../../../../../../server/engine/blocks/shards/coder.ts";
import {
  lossesOf,
  type LossesPorts,
} from "../../../../../../server/engine/upkeep/replication/losses.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { asLineage, type NodeId } from "../../../../../../shared/base/ids.ts";
import { slotCount } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import type { CatalogEntry } from "../../../../../../shared/names/catalog_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { createTestPool, inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { recordBody } from "../../../../../record_bytes.ts";

const bytesOf = (seed: number) => testBytes(1_000, seed);
const cidOf = (seed: number) => cidOfDigest(sha256(bytesOf(seed)), "raw");

function entryOf(seed: number, need?: number): CatalogEntry {
  const body = recordBody({
    cid: cidOf(seed),
    size: 1_000,
    blocks: 1,
    chunkBytes: 262_144,
    replicas: 2,
    need,
    writer: "node-1",
  });
  const version = [1, 1, "12D3KooWA" as NodeId, 1] as const;
  return {
    key: fileKey(`file-${seed}`),
    value: { version, n: 1, stamp: [1, 0], deleted: false, recent: [version], body },
  };
}

Deno.test("lossesOf() names files that nobody else holds, and slots without a majority", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 4, clock });
    // File 1 lies on nodes 0 and 2, file 2 on 2 and 3 alone.
    for (const [seed, at] of [[1, 0], [1, 2], [2, 2], [2, 3]] as const) {
      await pool.node(at).store.put(cidOf(seed), bytesOf(seed), "leaf");
    }
    for (const at of [2, 3]) pool.node(at).manner = "dead";
    const entries = [entryOf(1), entryOf(2)];
    const ports: LossesPorts = {
      ...pool.ports(0),
      catalog: {
        whenCached: <Result>(reads: () => Result) => reads(),
        page: () => entries,
      } as unknown as LossesPorts["catalog"],
      alive: () => [0, 1].map((at) => pool.node(at).id),
      nameOf: (id) => id,
      loadInner: () => Promise.reject(new SkyringError("unavailable", "Cannot fetch block")),
    };
    const members = pool.ports(0).ring.placement().members;
    const [first] = members;
    assert.ok(first !== undefined);
    const roster: Roster = {
      lineage: asLineage("00".repeat(32)),
      epoch: 1,
      members,
      council: [first.id],
      placement: 1,
      lost: [],
      foundedAt: 1,
      founder: first.id,
      salt: "00",
    };
    const look = (gone: readonly number[], signal = new AbortController().signal) =>
      lossesOf(ports, {
        rosters: [roster],
        gone: new Set(gone.map((at) => pool.node(at).id)),
        signal,
      });
    const two = await look([2, 3]);
    assert.deepEqual([two.blocksChecked, two.blocksLost, two.filesLost], [2, 1, 1]);
    assert.deepEqual([two.files, two.complete], [["file-2"], true]);
    assert.ok(two.slotsUndecided > 0 && two.slotsUndecided < slotCount);
    assert.deepEqual(two.waitsFor, []);
    const one = await look([3]);
    assert.equal(one.slotsUndecided, 0, "two of three deciders are left");
    assert.deepEqual(one.waitsFor, [pool.node(2).id], "and one of them is dead");
    const next = {
      ...roster,
      epoch: 2,
      members: members.filter(({ id }) => id !== pool.node(3).id),
    };
    const gone = new Set([2, 3].map((at) => pool.node(at).id));
    const { signal } = new AbortController();
    const after = await lossesOf(ports, { rosters: [roster, next], gone, signal });
    assert.equal(after.slotsUndecided, two.slotsUndecided, "the next roster hides nothing");
    const broken = await look([2, 3], AbortSignal.abort());
    assert.deepEqual([broken.complete, broken.blocksLost], [false, 0], "in doubt nothing is lost");
  }));

Deno.test("lossesOf() names a coded file once fewer than k shards are left, at any points", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 4, clock, coded: true });
    const [id, leaf] = [storedIdOf(cidOf(1), 3), bytesOf(1)];
    for (const { store, point = 0 } of pool.nodes) {
      await store.put(id, encodeShard({ id, leaf }, point), "leaf");
    }
    pool.node(0).point = undefined;
    const ports: LossesPorts = {
      ...pool.ports(0),
      catalog: {
        whenCached: (reads: () => unknown) => reads(),
        page: () => [entryOf(1, 3)],
      } as unknown as LossesPorts["catalog"],
      alive: () => [],
      nameOf: (id) => id,
      loadInner: () => assert.fail("it has no inner block"),
    };
    const lostWithout = async (...indexes: readonly number[]) => {
      const gone = new Set(indexes.map((at) => pool.node(at).id));
      return (await lossesOf(ports, { rosters: [], gone, signal: new AbortController().signal }))
        .files;
    };
    assert.deepEqual([await lostWithout(3), await lostWithout(2, 3)], [[], ["file-1"]]);
  }));
