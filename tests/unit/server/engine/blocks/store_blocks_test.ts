// Blocks that come with their CIDs, as from a CAR.

import assert from "node:assert/strict";
import { linkContent } from "../../../../../server/engine/blocks/link.ts";
import { pushBytes } from "../../../../../server/engine/blocks/push.ts";
import { type GivenBlock, storeBlocks } from "../../../../../server/engine/blocks/store_blocks.ts";
import { createTestPool, inVirtualTime, pieces, testBytes } from "./test_pool.ts";

const size = 3_000_000;

Deno.test("storeBlocks() makes copies of right blocks, and refuses wrong ones", () =>
  inVirtualTime(async (clock) => {
    const old = createTestPool({ nodes: 1, clock });
    const { root: cid } = await pushBytes(old.ports(0), pieces(testBytes(size)), { replicas: 1 });
    const { store } = old.node(0);
    const blocks = async function* (change = 0): AsyncGenerator<GivenBlock> {
      for (const held of store.list(undefined, 1_000)) {
        const bytes = Uint8Array.from(await store.get(held.cid) ?? []);
        bytes[0] = (bytes[0] ?? 0) ^ change;
        yield { cid: held.cid, bytes };
      }
    };
    const pool = createTestPool({ nodes: 4, clock });
    const wrong = storeBlocks(pool.ports(0), () => blocks(1), { replicas: 3 });
    await assert.rejects(wrong, { code: "bad_block" });
    await storeBlocks(pool.ports(0), () => blocks(), { replicas: 3 });
    for (const held of store.list(undefined, 1_000)) {
      assert.equal(pool.holdersOf(held.cid).length, 3);
    }
    const linked = await linkContent(pool.ports(1), { cid, replicas: 3 });
    assert.deepEqual([linked.size, linked.least], [size, 3]);
  }));
