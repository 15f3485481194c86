// When the leaves of a long upload leave, in virtual time.

import assert from "node:assert/strict";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { createTransferShares } from "../../../../../server/engine/blocks/transfer_shares.ts";
import { burstWaitMs, MiB, transferWindowBytes } from "../../../../../shared/base/limits.ts";
import type { BlockExchange } from "../../../../../shared/peer/block_exchange.ts";
import { createTestPool, inVirtualTime } from "./test_pool.ts";

const windowLeaves = transferWindowBytes / MiB;

/** Uploads a window and 11 more leaves. @returns how many of those 11 were sent together */
async function burstsOf({ gapMs = 10, roundTripMs = 0, areCostly = false }): Promise<number[]> {
  const sentAt: number[] = [];
  await inVirtualTime(async (clock) => {
    const ports = createTestPool({ nodes: 2, clock }).ports(0);
    const exchange: BlockExchange = {
      ...ports.exchange,
      minRoundTripMs: () => roundTripMs,
      put(peer, block, options) {
        if (block.kind === "leaf") sentAt.push(clock.now());
        return ports.exchange.put(peer, block, options);
      },
    };
    let endedAt = 0;
    async function* body(): AsyncGenerator<Uint8Array> {
      for (let leaf = 0; leaf < windowLeaves + 11; leaf++) {
        await clock.sleep(gapMs);
        yield new Uint8Array(MiB).fill(leaf, 0, 1);
      }
      endedAt = clock.now();
    }
    await pushBytes({ ...ports, exchange, shares: createTransferShares({ areCostly }) }, body());
    assert.equal(sentAt.at(-1), endedAt, "the last leaves wait for nothing");
  });
  assert.equal(new Set(sentAt.slice(0, windowLeaves)).size, windowLeaves);
  return [...Map.groupBy(sentAt.slice(windowLeaves), (at) => at).values()].map((at) => at.length);
}

Deno.test("a long upload sends half a window at once, or what a slow client has sent", async () => {
  assert.deepEqual(await burstsOf({}), [8, 3]);
  assert.deepEqual(await burstsOf({ gapMs: 0.4 * burstWaitMs }), [3, 3, 3, 2]);
});

Deno.test("a long upload sends no bursts to distant holders or hard disks", async () => {
  assert.equal((await burstsOf({ roundTripMs: 30 })).length, 11);
  assert.equal((await burstsOf({ areCostly: true })).length, 11);
});
