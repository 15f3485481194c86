// Uploads to slow, distant and stalled peers, in virtual time.

import assert from "node:assert/strict";
import type { NodeId } from "../../../../../shared/base/ids.ts";
import { MiB } from "../../../../../shared/base/limits.ts";
import { LaggingPeers } from "../../../../../shared/blocks/lagging_peers.ts";
import type { BlockExchange } from "../../../../../shared/peer/block_exchange.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import { linkContent } from "../../../../../server/engine/blocks/link.ts";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { Stragglers } from "../../../../../server/engine/blocks/stragglers.ts";
import type { Clock } from "../../../../../server/platform/work/clock.ts";
import { createTestPool, inVirtualTime, pieces, testBytes } from "./test_pool.ts";

interface Path {
  responseMs?: number;
  readonly roundTripMs?: number;
  /** The round trip without queues; 0 on a LAN. By default it is `roundTripMs`. */
  readonly minRoundTripMs?: number;
  /** Whether the simulated peer gives no progress information: stalledMs() returns undefined. */
  readonly isSilent?: boolean;
}

/** Creates a pool in which `paths[i]` describes the connection from node 0 to node i + 1. */
function poolWith(clock: Clock, paths: readonly Path[], zones = paths.length + 1) {
  const pool = createTestPool({ nodes: paths.length + 1, zones, clock, coded: true });
  const direct = pool.ports(0).exchange;
  const pathOf = (peer: NodeId) => paths[pool.nodes.findIndex(({ id }) => id === peer) - 1] ?? {};
  const delay = (peer: NodeId) => clock.sleep(pathOf(peer).responseMs ?? 1);
  const exchange: BlockExchange = {
    ...direct,
    put: (peer, ...rest) => delay(peer).then(() => direct.put(peer, ...rest)),
    have: (peer, ...rest) => delay(peer).then(() => direct.have(peer, ...rest)),
    roundTripMs: (peer) => pathOf(peer).roundTripMs,
    minRoundTripMs: (peer) => pathOf(peer).minRoundTripMs ?? pathOf(peer).roundTripMs ?? 0,
    stalledMs: (peer) => pathOf(peer).isSilent ? undefined : 0,
  };
  const ports = { ...pool.ports(0), exchange, lagging: new LaggingPeers() };
  let seed = 0;
  const write = async (
    size: number,
    form: { need?: number; replicas?: number; chunkBytes?: number } = {},
  ) => {
    const startedAt = clock.now();
    const result = await pushBytes(ports, pieces(testBytes(size, ++seed)), form);
    return { ...result, ms: clock.now() - startedAt };
  };
  return { pool, ports, write };
}

Deno.test("an upload waits minutes for peers that make progress, and sends each copy once", () =>
  inVirtualTime(async (clock) => {
    const { pool, write } = poolWith(clock, Array(4).fill({ responseMs: 90_000 }));
    assert.equal((await write(2 * MiB)).least, 3);
    const remote = pool.nodes.reduce((sum, node) => sum + node.puts, 0);
    assert.equal(remote + pool.node(0).store.use().blocks, 3 * 3);
  }));

Deno.test("an upload survives a stall of 15 s on every other disk", () =>
  inVirtualTime(async (clock) => {
    for (const peers of [2, 4]) {
      const { write } = poolWith(clock, Array(peers).fill({ responseMs: 15_000, isSilent: true }));
      assert.ok((await write(100)).least >= 2);
    }
  }));

Deno.test("uploads and renames do not wait for a distant peer, but conversions do", () =>
  inVirtualTime(async (clock) => {
    const { pool, ports, write } = poolWith(clock, [{}, { responseMs: 900, roundTripMs: 100 }]);
    for (const size of [100, 3 * MiB]) {
      const startedAt = clock.now();
      const { root: cid, least } = await write(size);
      const linked = await linkContent(ports, { cid, replicas: 3 });
      assert.deepEqual([least, linked.least], [2, 2]);
      assert.ok(clock.now() - startedAt < 50);
      assert.equal((await linkContent(ports, { cid, replicas: 3, waitsForAll: true })).least, 3);
    }
    const { root } = await write(100);
    await clock.sleep(1_000);
    assert.ok(pool.node(2).store.has(root), "a copy in transit completes in the background");
  }));

Deno.test("an upload waits for a distant peer that it needs for two copies or k+1 shards", () =>
  inVirtualTime(async (clock) => {
    const far = { responseMs: 20_000, roundTripMs: 100 };
    assert.equal((await poolWith(clock, [far]).write(100)).least, 2);
    const coded = await poolWith(clock, [{}, far]).write(MiB, { need: 2, replicas: 2 });
    assert.deepEqual([coded.need, coded.least], [2, 2]);
  }));

Deno.test("a peer with a slow disk delays only the first few writes, and counts once it recovers", () =>
  inVirtualTime(async (clock) => {
    for (const [responseMs, delayedMax] of [[40, 4], [2_000, 1]] as const) {
      const slow: Path = { responseMs };
      const { write } = poolWith(clock, [{}, slow]);
      let delayed = 0;
      for (let count = 0; count < 100; count++) delayed += (await write(100)).ms > 10 ? 1 : 0;
      assert.equal(delayed, delayedMax);
      slow.responseMs = 5;
      for (let count = 0; count < 3; count++) await write(100).then(() => clock.sleep(3_000));
      assert.equal((await write(100)).least, 3);
    }
  }));

Deno.test("a stand-in replaces a frozen peer within seconds", () =>
  inVirtualTime(async (clock) => {
    const { write } = poolWith(clock, [{}, {}, { responseMs: 1e6, isSilent: true }]);
    const { least, ms } = await write(MiB - 1, { chunkBytes: MiB / 4 });
    assert.ok(least === 3 && ms <= 2_300, `${least} copies after ${ms} ms`);
  }));

Deno.test("a write waits for a slow disk nearby that holds its only copy in a second zone", () =>
  inVirtualTime(async (clock) => {
    const { write } = poolWith(clock, [{ responseMs: 200 }, {}], 2);
    for (let count = 0; count < 10; count++) assert.equal((await write(100)).zones, 2);
  }));

Deno.test("an upload waits for a second machine on a congested LAN, but not for a distant one", () =>
  inVirtualTime(async (clock) => {
    const slow = { responseMs: 4_000, roundTripMs: 200 };
    const near = poolWith(clock, [{ ...slow, minRoundTripMs: 0 }, {}], 2);
    for (let count = 0; count < 10; count++) {
      assert.equal(near.pool.holdersOf((await near.write(100)).root).length, 3);
    }
    const { zones, ms } = await poolWith(clock, [slow, {}], 2).write(100);
    assert.ok(zones === 1 && ms < 500, `${zones} zones after ${ms} ms`);
  }));

Deno.test("a frozen second machine delays one upload briefly, and fails none", () =>
  inVirtualTime(async (clock) => {
    const { write } = poolWith(clock, [{ responseMs: 1e6, isSilent: true }, {}], 2);
    const [first, second] = [await write(100), await write(100)];
    assert.ok(first.least === 2 && first.ms < 3_000, `${first.ms} ms`);
    assert.ok(second.least === 2 && second.ms < 500, `${second.ms} ms`);
  }));

Deno.test("a rename sends nothing again when one holder's disk pauses", () =>
  inVirtualTime(async (clock) => {
    const pausing: Path = { isSilent: true };
    const { pool, ports, write } = poolWith(clock, [{}, {}, pausing]);
    const { root: cid } = await write(MiB - 1, { chunkBytes: MiB / 4 });
    pausing.responseMs = 5_000;
    await linkContent(ports, { cid, replicas: 3 });
    assert.equal(pool.nodes.reduce((sum, { store }) => sum + store.use().blocks, 0), 3 * 5);
  }));

Deno.test("a nearby stand-in replaces an offline owner if the first stand-in is distant", () =>
  inVirtualTime(async (clock) => {
    const { pool, ports, write } = poolWith(clock, [
      {},
      {},
      {},
      { responseMs: 900, roundTripMs: 100 },
    ]);
    pool.node(1).manner = "dead";
    for (let count = 0; count < 30; count++) {
      const { root, least } = await write(100);
      const owners = ports.ring.placement().ownersOf(slotOfCid(root), 3);
      assert.equal(least, owners.includes(pool.node(4).id) ? 2 : 3);
    }
  }));

Deno.test("Stragglers does not count a pause of this process against a peer", async () => {
  let now = 0;
  const pool = createTestPool({ nodes: 2, clock: { now: () => now, sleep: () => assert.fail() } });
  const stragglers = new Stragglers(pool.ports(0));
  let stalledAt = 0;
  const isReplaceable = () => (stalledAt = now) > 0;
  const request = { peer: pool.node(1).id, round: { startedAt: 0 }, isReplaceable };
  const outcome = stragglers.wait(request, new Promise(() => {}));
  for (now = 20_000; now < 40_000; now += 250) stragglers.sweep();
  assert.deepEqual([await outcome, stalledAt], ["stalled", 30_000]);
});
