// Push and pull over real connections: four hosts on loopback, the real block protocol, and one
// of them stopped in the middle of a pull.

import assert from "node:assert/strict";
import { LaggingPeers } from "../../../../../shared/blocks/lagging_peers.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { createMemoryStore } from "../../../shared/blocks/memory_store.ts";
import { placement } from "../../../../../shared/cluster/ring/placement.ts";
import { systemClock } from "../../../../../server/platform/work/clock.ts";
import { createBufferPool } from "../../../../../server/engine/blocks/buffer_pool.ts";
import { openDag, type PullPorts } from "../../../../../server/engine/blocks/pull.ts";
import { createTransferShares } from "../../../../../server/engine/blocks/transfer_shares.ts";
import { pushBytes, type PushPorts } from "../../../../../server/engine/blocks/push.ts";
import { BlockDriver } from "../../../../../server/engine/blocks/block_driver.ts";
import { until as poll } from "../../../../e2e/until.ts";
import { addressOf, until, withHosts } from "../../platform/net/test_hosts.ts";
import { testBlock } from "../../../../contract/block_fixture.ts";
import { pieces, testBytes } from "./test_pool.ts";

const MiB = 1024 ** 2;
const GiB = 1024 * MiB;

Deno.test("pushBytes() and openDag() work over libp2p, also when a holder stops in the middle", async () => {
  const drivers: BlockDriver[] = [];
  await withHosts(async (make) => {
    const made = await Promise.all([0, 1, 2, 3].map(async () => {
      const { host } = await make();
      const store = createMemoryStore({ capacityBytes: GiB, now: Date.now });
      const buffers = createBufferPool([MiB]);
      const options = { streams: host.streams, group: "test", store, public: false, buffers };
      const driver = new BlockDriver(options);
      drivers.push(driver);
      await host.start();
      return { host, store, driver, buffers };
    }));
    for (const [at, { host }] of made.entries()) {
      for (const other of made.slice(at + 1)) await host.dial(addressOf(other.host));
    }
    await until(() => made.every(({ host }) => host.connected().length === 3), { what: "a mesh" });
    const members = made.map(({ host }, at) => ({
      id: host.self,
      since: 1,
      capacity: GiB,
      zone: `zone-${at}`,
    }));
    const shares = createTransferShares();
    const portsOf = (at: number): PushPorts & PullPorts => {
      const { host, store, driver, buffers } = made[at] ?? assert.fail("no such node");
      const ring = {
        self: host.self,
        placement: () => placement({ members }),
        isUsable: () => true,
      };
      return { store, exchange: driver, clock: systemClock, ring, shares, buffers };
    };
    const content = testBytes(48 * MiB + 11);
    // Make the upload wait for the third copy, however slow a peer is. These test nodes run no
    // repair, so a skipped copy would never be created.
    const lagging = Object.assign(new LaggingPeers(), { graceMs: () => Infinity });
    const result = await pushBytes({ ...portsOf(0), lagging }, pieces(content));
    assert.deepEqual([result.least, result.zones, result.blocks], [3, 3, 49]);
    const file = await openDag(portsOf(3), result.root);
    const parts: Uint8Array[] = [];
    for await (const part of file.read({ start: 0, end: file.size })) {
      parts.push(part);
      if (parts.length === 15) await made[1]?.host.stop();
    }
    assert.ok(Buffer.concat(parts).equals(content));
    for (const driver of drivers) driver.stop();
  });
});

Deno.test("a served block's buffer is used again, but only after its last byte has left", async () => {
  await withHosts(async (make) => {
    const [server, asker] = [(await make()).host, (await make()).host];
    const held = createMemoryStore({ capacityBytes: GiB, now: Date.now });
    const blocks = Array.from({ length: 24 }, (_, seed) => testBlock(seed, MiB));
    for (const { cid, bytes, kind } of blocks) await held.put(cid, bytes, kind);
    const pool = createBufferPool([MiB]);
    const used = new Set<ArrayBufferLike>();
    const get = async (cid: Cid) => {
      const room = pool.take(MiB);
      room.set(await held.get(cid) ?? []);
      used.add(room.buffer);
      return room;
    };
    const giveBack = (bytes: Uint8Array) => {
      if (used.has(bytes.buffer)) bytes.fill(0); // a byte that leaves later would be wrong
      pool.giveBack(bytes);
    };
    const given = { group: "test", public: false, onLie: () => assert.fail("wrong bytes came") };
    const [store, buffers] = [{ ...held, get }, { ...pool, giveBack }];
    const serving = new BlockDriver({ ...given, streams: server.streams, store, buffers });
    const asking = new BlockDriver({ ...given, streams: asker.streams, store: held });
    await Promise.all([server.start(), asker.start()]);
    await asker.dial(addressOf(server));
    await until(() => server.connected().length === 1, { what: "a connection" });
    // Only a TLS stream returns buffers, and a busy machine sends the first blocks without one.
    await poll("a transfer that reuses a buffer", async () => {
      used.clear();
      const wanted = blocks.map(({ cid }) => asking.want(server.self, cid, { timeoutMs: 60_000 }));
      assert.ok((await Promise.all(wanted)).every(({ ok }) => ok));
      return used.size < blocks.length;
    });
    for (const driver of [serving, asking]) driver.stop();
  });
});
