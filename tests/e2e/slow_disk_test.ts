// Tests a node whose disk has spun down and whose data is not in the page cache. The disk stalls
// until the test releases it, so a node that blocks on it fails regardless of the machine's speed.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { needing } from "../gate/needs.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";
import { bytesOf, store } from "./content.ts";
import type { NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

async function statusOf(node: NodeChild, path: string, init?: RequestInit): Promise<number> {
  const response = await node.request(path, init);
  await response.bytes();
  return response.status;
}

Deno.test({
  ...needing(driveNeeds, "a stalled disk delays only the requests that need it"),
  async fn(test) {
    await using drive = await Drive.create();
    const place = (index: number) => index === 0 ? { folder: drive.path } : {};
    await NodePool.with({ nodes: 1, place }, async (pool) => {
      const node = pool.node(0);
      const sizes = { small: 9_000, large: 3_000_000, popular: 5_000, old: 100 };
      for (const [name, size] of Object.entries(sizes)) {
        await store(node, `a/${name}`, bytesOf(size, size));
      }
      const settled = () =>
        until("the roster and the references to settle", async () => {
          const { phase } = await node.json("/api/status");
          const workers = JSON.stringify(await node.json("/api/workers"));
          return phase.phase === "seeding" &&
            workers.includes("saved at") && workers.includes("up to date");
        });
      await settled();
      const whileStalled = async (start: () => Promise<number>[], check: () => Promise<void>) => {
        const before = drive.counts();
        drive.stall(120_000);
        const requests = Promise.all(start().map((status) => status.catch(() => NaN)));
        try {
          await until("a request at the drive", () => drive.counts(before).stalledRequests > 0);
          await check();
        } finally {
          drive.stall(0);
        }
        return await requests;
      };

      await test.step("a cached file is served while another one waits", async () => {
        await drive.evict("*/segments/*");
        const popular = async () =>
          assert.equal(
            await statusOf(node, "/api/files/a/popular", { signal: AbortSignal.timeout(60_000) }),
            200,
          );
        await popular();
        await drive.sync();
        const large = () => [statusOf(node, "/api/files/a/large")];
        assert.deepEqual(await whileStalled(large, popular), [200]);
      });

      await test.step("the node stays alive with a cold database", async () => {
        // The first node's home is on the drive, so the others do not find its secret.
        const flags = [pool.secretFlag];
        const peer = pool.add({ flags });
        await Promise.all([peer, pool.add({ flags })].map((other) => other.start()));
        await pool.settled();
        await settled();
        // Wait until the node has handed records over to the new nodes. The handover reads the disk
        // on the main thread, so it would block the node once the test stalls the disk.
        await until("the end of the handover's writes", async () => {
          const before = drive.counts();
          await waitFor(2_500);
          return drive.counts(before).flushes === 0;
        });
        // Write to the key-value store. The commit clears SQLite's cache, so the reads below must
        // go to the disk.
        await statusOf(node, "/api/kv/key", { method: "PUT", body: "value" });
        await drive.evict();
        const reads = [
          "/api/files/a/small",
          "/api/files?prefix=a/",
          "/api/kv",
          "/ui/files?folder=a/",
        ];
        const statuses = await whileStalled(() => [
          ...reads.flatMap((path) => [statusOf(node, path), statusOf(peer, path)]),
          statusOf(node, "/api/files/a/new", { method: "PUT", body: bytesOf(1, 20_000) }),
          statusOf(peer, "/api/files/a/popular", { method: "PUT", body: bytesOf(2, 20_000) }),
          statusOf(node, "/api/files/a/old", { method: "DELETE" }),
        ], async () => {
          // Keep checking for 5.5 seconds, which is long enough for most background loops to run.
          for (const end = performance.now() + 5_500; performance.now() < end; await waitFor(250)) {
            assert.equal((await node.json("/health")).ok, true);
          }
          const { items } = await peer.json("/api/nodes");
          assert.ok(items.every(({ state }: { state: string }) => state !== "dead"));
        });
        assert.ok(statuses.every((status) => status < 300), `${statuses}`);
      });
    });
  },
});
