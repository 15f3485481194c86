// Checks of held blocks, which trim and the scrubber make by the thousand.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { hashBlock } from "../../../../../../server/engine/blocks/block_hash.ts";
import { createBufferPool } from "../../../../../../server/engine/blocks/buffer_pool.ts";
import { isIntact } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { createMemoryStore } from "../../../../shared/blocks/memory_store.ts";

Deno.test("isIntact() reads any number of blocks with one buffer", async () => {
  const block = new Uint8Array(100).fill(7);
  const buffers = createBufferPool([block.length]);
  const used = new Set<ArrayBuffer>();
  const get = () => {
    const room = buffers.take(block.length);
    used.add(room.buffer);
    room.set(block);
    return Promise.resolve(room);
  };
  const store = { ...createMemoryStore({ capacityBytes: 1_000, now: () => 0 }), get };
  const cid = cidOfDigest(hashBlock(block), "raw");
  for (let count = 0; count < 3; count++) assert.ok(await isIntact({ store, buffers }, cid));
  assert.equal(used.size, 1);
});

Deno.test("isIntact() quarantines a block only if the error is in its own bytes", async () => {
  const cid = cidOfDigest(hashBlock(new Uint8Array(1)), "raw");
  const quarantinedAfter: string[] = [];
  for (const code of ["busy", "disk_failed", "corrupt"] as const) {
    const store = {
      get: () => Promise.reject(new SkyringError(code, "Cannot read block")),
      quarantine: () => Promise.resolve(void quarantinedAfter.push(code)),
    };
    await assert.rejects(isIntact({ store }, cid), { code });
  }
  assert.deepEqual(quarantinedAfter, ["corrupt"]);
});
