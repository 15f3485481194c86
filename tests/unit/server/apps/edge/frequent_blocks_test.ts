import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { FrequentBlocks } from "../../../../../server/apps/edge/frequent_blocks.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";

/** Block `index`, ten bytes long. */
function blockOf(index: number) {
  const bytes = new TextEncoder().encode(String(index).padStart(10, "0"));
  return { bytes, cid: cidOfDigest(createHash("sha256").update(bytes).digest(), "raw") };
}

Deno.test("FrequentBlocks keeps what was asked for again while much is read once", async () => {
  const blocks = new FrequentBlocks(100);
  const [often, ...others] = Array.from({ length: 1_000 }, (_, index) => blockOf(index));
  assert.ok(often !== undefined);
  await blocks.put(often.cid, often.bytes);
  assert.deepEqual(await blocks.get(often.cid), often.bytes);
  for (const { cid, bytes } of others) {
    await blocks.put(cid, bytes);
    assert.ok(blocks.use().bytes <= 100);
  }
  assert.deepEqual(blocks.use(), { blocks: 10, bytes: 100 });
  assert.ok(blocks.has(often.cid));
  assert.equal(blocks.sizeOf(others[0]?.cid ?? often.cid), undefined);
});

Deno.test("FrequentBlocks lets go of what nobody has asked for the longest", async () => {
  const blocks = new FrequentBlocks(100);
  const all = Array.from({ length: 30 }, (_, index) => blockOf(index));
  for (const { cid, bytes } of all) {
    await blocks.put(cid, bytes);
    await blocks.get(cid);
  }
  const held = all.filter(({ cid }) => blocks.has(cid));
  assert.deepEqual(held, all.slice(-10));
  assert.deepEqual(blocks.use(), { blocks: 10, bytes: 100 });
  const large = new Uint8Array(101);
  assert.equal((await blocks.put(blockOf(99).cid, large)).ok, false);
});

Deno.test("FrequentBlocks lets stalled readers keep only a quarter of its capacity", async () => {
  const blocks = new FrequentBlocks(100);
  const all = Array.from({ length: 5 }, (_, index) => blockOf(index));
  for (const { cid, bytes } of all) await blocks.put(cid, bytes);
  const readers = [];
  /** Two stalled readers see one buffer only if it is the stored one. */
  const isLent = ({ cid }) => {
    const pair = [blocks.read(cid, 0), blocks.read(cid, 0)];
    readers.push(...pair);
    return pair[0].next().value.buffer === pair[1].next().value.buffer;
  };
  assert.deepEqual(all.map(isLent), [true, true, false, false, false]);
  for (const reader of readers) reader.return();
  assert.ok(isLent(all[4]));
});
