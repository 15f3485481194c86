// Repair with a tab that answers, stalls, lies or leaves: in virtual time, on the real engines.

import assert from "node:assert/strict";
import { asNodeId, type Cid } from "../../../../../../shared/base/ids.ts";
import { directTabFetchesMax, tabLateMs } from "../../../../../../shared/base/tab_limits.ts";
import { cidOf } from "../made_block.ts";
import type { WantOutcome } from "../../../../../../shared/peer/block_exchange.ts";
import { DirectTabs } from "../../../../../../server/engine/blocks/tabs/direct_tabs.ts";
import { TabBlocks } from "../../../../../../server/engine/blocks/tabs/tab_blocks.ts";
import type { Clock } from "../../../../../../server/platform/work/clock.ts";
import { inVirtualTime, testBytes } from "../test_pool.ts";
import { createUpkeepPool } from "../../upkeep/replication/upkeep_pool.ts";

const tab = asNodeId("tab");
const leafBytes = 262_144;
const content = testBytes(64 * leafBytes);
const leaves = new Map(Array.from({ length: 64 }, (_, index) => {
  const leaf = content.subarray(index * leafBytes, (index + 1) * leafBytes);
  return [cidOf(leaf), leaf];
}));
const stallMs = 600_000;

interface Scene {
  readonly isDirect?: boolean;
  /** Whether the login is valid, given the number of queries that the tab has answered. */
  readonly isAdmins?: (haves: number) => boolean;
  readonly haveMs?: number;
  readonly wantMs?: number;
  readonly fault?: "lies" | "leaves";
  readonly lostNodes?: number;
  readonly need?: number;
}

/** Repairs a pool that has lost its last nodes. The tab has every leaf and is connected to all. */
async function repairWith(clock: Clock, scene: Scene) {
  const { isDirect = true, isAdmins = () => true, lostNodes = 1, need } = scene;
  const seen = { haves: [] as Cid[], wants: [] as Cid[], drops: 0 };
  let sent = 0;
  const directTabs = () => {
    let haves = 0;
    const give = async (cid: Cid, signal?: AbortSignal): Promise<WantOutcome> => {
      seen.wants.push(cid);
      if (scene.fault === "leaves") tabs.remove(tab);
      await clock.sleep(scene.wantMs ?? 1, signal);
      if (scene.fault === "lies") return { ok: false, code: "bad_block" };
      if (signal?.aborted || scene.fault) return { ok: false, code: "timeout" };
      sent++;
      return { ok: true, bytes: leaves.get(cid)?.slice() ?? assert.fail() };
    };
    const tabs: TabBlocks = new TabBlocks({
      clock,
      drop: () => void (seen.drops++, tabs.remove(tab)),
      exchange: {
        want: (_, cid, { signal }) => give(cid, signal),
        have: async (_, cids) => {
          seen.haves.push(...cids);
          await clock.sleep(scene.haveMs ?? 1);
          haves++;
          return { ok: true, held: cids.map((cid) => leaves.has(cid)) };
        },
      },
    });
    tabs.add(tab);
    const direct = new DirectTabs({ tabs, clock, connected: () => new Set(isDirect ? [tab] : []) });
    direct.trust(() => Promise.resolve(isAdmins(haves)));
    return direct;
  };
  const kept = need === undefined ? 3 : need + 2;
  const upkeep = createUpkeepPool(clock, kept + lostNodes, { directTabs, coded: kept > 3 });
  await upkeep.push("a", content, { need });
  await upkeep.runAll("references");
  for (const { node } of upkeep.nodes.slice(kept)) node.manner = "dead";
  upkeep.setMembers([...upkeep.nodes.keys()].slice(0, kept));
  await upkeep.runAll("references");
  const copiesOf = (cid: Cid) => upkeep.members().filter(({ store }) => store.has(cid)).length;
  const single = [...leaves.keys()].filter((cid) => copiesOf(cid) === 1);
  const startedAt = clock.now();
  await upkeep.at(0).run("repair");
  const first = { tookMs: clock.now() - startedAt, haves: [...seen.haves], wants: [...seen.wants] };
  await upkeep.runAll("repair");
  for (const { service } of upkeep.members()) assert.equal(service.view.missing, 0);
  const restored = upkeep.members().reduce((sum, { service }) => sum + service.counts().blocks, 0);
  await clock.sleep(stallMs);
  return { ...seen, first, single, restored, sent, upkeep, nodes: kept };
}

Deno.test("Repair fetches a bounded share from an admin's tab, and still makes three copies", () =>
  inVirtualTime(async (clock) => {
    const { sent, wants, restored, upkeep, nodes } = await repairWith(clock, {});
    assert.ok(sent > 0 && sent <= restored / 4 + nodes, `${sent} of ${restored}`);
    assert.equal(sent, wants.length);
    for (const [cid, leaf] of leaves) {
      for (const { store } of upkeep.members()) {
        assert.equal(Buffer.compare(await store.get(cid) ?? assert.fail(), leaf), 0);
      }
    }
  }));

Deno.test("Repair makes shards from a tab's whole leaves", () =>
  inVirtualTime(async (clock) => {
    const { sent, restored, nodes } = await repairWith(clock, { need: 2 });
    assert.ok(sent > 0 && sent <= restored / 4 + nodes, `${sent} of ${restored}`);
  }));

Deno.test("Repair asks no tab that is indirect or not an admin's", () =>
  inVirtualTime(async (clock) => {
    for (const scene of [{ isDirect: false }, { isAdmins: () => false }]) {
      const { haves, wants } = await repairWith(clock, scene);
      assert.deepEqual([...haves, ...wants], []);
    }
    const loggedOut = await repairWith(clock, { isAdmins: (haves) => haves === 0 });
    assert.ok(loggedOut.haves.length > 0);
    assert.deepEqual(loggedOut.wants, []);
  }));

Deno.test("Repair fetches a block's last copy from its node", () =>
  inVirtualTime(async (clock) => {
    const { first, single } = await repairWith(clock, { lostNodes: 2 });
    assert.ok(single.length > 0 && first.wants.length > 0);
    assert.deepEqual(first.haves.filter((cid) => single.includes(cid)), []);
  }));

Deno.test("Repair waits for a stalled or slow tab only once", () =>
  inVirtualTime(async (clock) => {
    for (const scene of [{ haveMs: stallMs }, { wantMs: stallMs }, { wantMs: tabLateMs - 100 }]) {
      const { first, drops } = await repairWith(clock, scene);
      assert.ok(first.haves.length > 0);
      assert.ok(first.tookMs < tabLateMs + 100, `${first.tookMs} ms`);
      assert.ok(first.wants.length <= directTabFetchesMax);
      assert.equal(drops, 0);
    }
  }));

Deno.test("Repair turns to the nodes at once when a tab lies or leaves", () =>
  inVirtualTime(async (clock) => {
    for (const fault of ["lies", "leaves"] as const) {
      const wantMs = fault === "leaves" ? stallMs : 1;
      const { first, sent, drops, nodes } = await repairWith(clock, { fault, wantMs });
      assert.ok(first.wants.length > 0 && first.tookMs < tabLateMs, `${first.tookMs} ms`);
      assert.deepEqual([sent, drops], [0, fault === "lies" ? nodes : 0]);
    }
  }));
