// Names in a pool that is large enough for gossip, and the DHT of one that is large enough for it.

import assert from "node:assert/strict";
import { encodeCursor } from "../../server/api/http/requests.ts";
import { asCid } from "../../shared/base/ids.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { lastRelease, programOf } from "../release/releases.ts";
import { addressOf, withHosts } from "../unit/server/platform/net/test_hosts.ts";

Deno.test({
  ...needing(["git"], "news alone bring names to eight nodes and to one of the last release"),
  async fn() {
    const old = await programOf(lastRelease);
    await NodePool.with({ nodes: 8, flags: ["--grace=10m"] }, async (pool) => {
      const earlier = pool.add({ flags: [pool.secretFlag] });
      earlier.program = old;
      await earlier.start();
      await pool.settled({ membersOnly: true });
      for (const node of pool.nodes) {
        for (const loop of ["catalog sync", "record sweep"]) {
          const paused = await node.request(`/api/workers/${loop}/pause`, { method: "POST" });
          assert.ok(paused.ok, await paused.text());
        }
      }
      const put = async (at: number, name: string) => {
        const answer = await pool.node(at).request(`/api/files/${name}`, {
          method: "PUT",
          body: name,
        });
        assert.equal(answer.status, 201, await answer.text());
      };
      const listed = async (at: number, query: string) =>
        (await pool.node(at).json(`/api/files?copies=0&${query}`)).items?.length;

      // Long names are gossiped, and short ones are sent directly.
      for (const at of pool.nodes.keys()) await put(at, `news/${at}`.padEnd(at % 2 * 1_000, "x"));
      // A later page of a list asks no other node.
      const ownCatalog = `prefix=news/&cursor=${encodeCursor("news/")}`;
      for (const at of pool.nodes.keys()) {
        await until(`all names at node ${at}`, async () => await listed(at, ownCatalog) === 9);
      }
      for (const at of pool.nodes.keys()) {
        await put(at, `listed/${at}`);
        assert.equal(await listed((at + 1) % 9, "prefix=listed/"), at + 1, "before any news");
      }
    });
  },
});

Deno.test("among 25 members gossip reaches all, and the DHT finds the holder of a block", () =>
  withHosts(async (make) => {
    const block = asCid("bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy");
    const hosts = [];
    let heard = 0;
    for (let at = 0; at < 25; at++) {
      const { host } = await make({ secrets: ["s"], holds: () => at >= 22 });
      host.gossip.subscribe("names", () => heard++);
      await host.start();
      for (const other of hosts) await host.dial(addressOf(other));
      hosts.push(host);
    }
    for (const { gossip } of hosts) {
      await until("all subscribers", () => gossip.subscribers("names").length === 24);
    }
    for (const { gossip } of hosts) await gossip.publish("names", new Uint8Array(5_000));
    await until("all messages", () => heard === 25 * 24, { detail: () => `${heard} arrived` });

    const query = { signal: AbortSignal.timeout(30_000), limit: 1 };
    const [found] = await Array.fromAsync(hosts[0]?.providers.findProviders(block, query) ?? []);
    assert.ok(hosts.slice(22).some(({ self }) => self === found?.id));
  }));
