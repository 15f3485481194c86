// What may be lost with nodes that do not come back: blocks that nobody else holds, and slots
// whose deciding majority is gone.

import assert from "node:assert/strict";
import { encodeShard } from "../../../../../../server/engine/blocks/shards/coder.ts";
import { lossesOf } from "../../../../../../server/engine/upkeep/replication/losses.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { asLineage, type NodeId } from "../../../../../../shared/base/ids.ts";
import { haveCidsMax, slotCount } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import type { CatalogEntry } from "../../../../../../shared/names/catalog_entry.ts";
import { decodeEntry, encodeEntry } from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { createTestPool, inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { recordBody } from "../../../../../record_bytes.ts";
import { lossPorts } from "./loss_ports.ts";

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
    const ports = lossPorts(pool, [entryOf(1), entryOf(2)]);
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
    const former = pool.node(2).id;
    const without = { ...next, members: members.filter(({ id }) => id !== former) };
    const leaving = {
      ...roster,
      members: members.map((one) => one.id === former ? { ...one, leaving: true as const } : one),
    };
    const awaitedUnder = async (...rosters: Roster[]) =>
      (await lossesOf(ports, { rosters, gone: new Set([pool.node(3).id]), signal })).waitsFor;
    assert.deepEqual(await awaitedUnder(roster, leaving, without), [], "it has left");
    assert.deepEqual(await awaitedUnder(roster, leaving), [former], "it is still leaving");
    assert.deepEqual(await awaitedUnder(roster, without), [former], "it was expelled");
    await assert.rejects(look([2, 3], AbortSignal.abort()), { name: "AbortError" });
  }));

Deno.test("lossesOf() names a coded file once fewer than k shards are left, at any points", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 4, clock, coded: true });
    const [id, leaf] = [storedIdOf(cidOf(1), 3), bytesOf(1)];
    for (const { store, point = 0 } of pool.nodes) {
      await store.put(id, encodeShard({ id, leaf }, point), "leaf");
    }
    pool.node(0).point = undefined;
    const ports = lossPorts(pool, [entryOf(1, 3)]);
    const lostWithout = async (...indexes: readonly number[]) => {
      const gone = new Set(indexes.map((at) => pool.node(at).id));
      return (await lossesOf(ports, { rosters: [], gone, signal: new AbortController().signal }))
        .files;
    };
    assert.deepEqual([await lostWithout(3), await lostWithout(2, 3)], [[], ["file-1"]]);
  }));

Deno.test("lossesOf() reaches the last file, and asks about many files at once", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    await pool.node(1).store.put(cidOf(1), bytesOf(1), "leaf");
    pool.node(2).manner = "dead";
    const { value } = entryOf(1);
    const safe = Array.from(
      { length: 2 * haveCidsMax },
      (_, at) => ({ key: fileKey(`${at}`), value }),
    );
    const ports = lossPorts(pool, [...safe, entryOf(2)]);
    let [queries, progress] = [0, {}];
    const have: typeof ports.exchange.have = (...query) => {
      queries++;
      return ports.exchange.have(...query);
    };
    const { files, complete } = await lossesOf(
      { ...ports, exchange: { ...ports.exchange, have } },
      {
        rosters: [],
        gone: new Set([pool.node(2).id]),
        signal: new AbortController().signal,
        onProgress: (records) => progress = records,
      },
    );
    assert.deepEqual([files, complete, queries], [["file-2"], true, 3]);
    assert.deepEqual(progress, { done: safe.length + 1, total: safe.length + 1 });
  }));

Deno.test("lossesOf() reports renamed files, earlier versions and an outdated catalog", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 2, clock });
    const query = {
      rosters: [],
      gone: new Set([pool.node(1).id]),
      signal: new AbortController().signal,
    };
    const renamed = await lossesOf(lossPorts(pool, [entryOf(2)], [entryOf(1), entryOf(2)]), query);
    assert.deepEqual([renamed.files, renamed.blocksLost], [["file-2", "file-1"], 2]);

    await pool.node(0).store.put(cidOf(1), bytesOf(1), "leaf");
    const { key, value } = entryOf(1);
    const { current } = decodeEntry(entryOf(2).value);
    assert.ok(current);
    const expiring = [{ ...current, writtenAt: 1, replacedAt: 2, fate: "replaced" as const }];
    const entry = { key, value: { ...value, ...encodeEntry({ ...decodeEntry(value), expiring }) } };
    const ports = lossPorts(pool, [entry]);
    const { filesLost, historiesLost } = await lossesOf(ports, query);
    assert.deepEqual([filesLost, historiesLost], [0, 1]);

    const syncCatalog = () => Promise.resolve(false);
    assert.equal((await lossesOf({ ...ports, syncCatalog }, query)).complete, false);
  }));

Deno.test("lossesOf() on a large node checks by file only what the check by slot left in doubt", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 2, clock });
    for (const at of [0, 1]) await pool.node(at).store.put(cidOf(at), bytesOf(at), "leaf");
    pool.node(1).manner = "dead";
    const ports = lossPorts(pool, [entryOf(0), entryOf(1)]);
    const lookups = [];
    const sizeOf = (cid) => lookups.push(cid) && ports.store.sizeOf(cid);
    const { files, blocksChecked } = await lossesOf(
      {
        ...ports,
        store: { ...ports.store, use: () => ({ blocks: 1e6 }), sizeOf },
        usePages: () => [[0, 1].map((root) => ({ cid: cidOf(root), root }))],
      },
      { rosters: [], gone: new Set([pool.node(1).id]), signal: new AbortController().signal },
    );
    assert.deepEqual([files, blocksChecked, lookups], [["file-1"], 2, [0, 1, 1].map(cidOf)]);
  }));

Deno.test("lossesOf() resumes only for the same nodes, and if none has reported damage since", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 3, clock });
    const base = lossPorts(pool, []);
    let stateOf;
    const checkpoints = { load: () => stateOf?.(), save: (_, latest) => void (stateOf = latest) };
    const resumes = async ({ gone, bad }) => {
      let firstSlot;
      const ports = {
        ...base,
        store: { ...base.store, use: () => ({ blocks: 1e6 }) },
        badBlocksOf: () => bad,
        *usePages(slot) {
          firstSlot = slot;
          yield [];
        },
      };
      const { signal } = new AbortController();
      await lossesOf(ports, { rosters: [], gone: new Set([gone]), signal, checkpoints });
      return firstSlot > 0;
    };
    assert.equal(await resumes({ gone: "a", bad: 0 }), false);
    assert.equal(await resumes({ gone: "a", bad: 0 }), true);
    assert.equal(await resumes({ gone: "b", bad: 0 }), false);
    assert.equal(await resumes({ gone: "b", bad: 1 }), false);
  }));
