// Parts of leaves: little is read after the first time, and no changed byte gets through.

import assert from "node:assert/strict";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { createBlockHasher, hashBlock } from "../../../../../server/engine/blocks/block_hash.ts";
import { LeafParts } from "../../../../../server/engine/blocks/leaf_parts.ts";
import { testBytes } from "./test_pool.ts";

const KiB = 1_024;
const leaf = testBytes(1_000 * KiB + 17);
const cid = cidOfDigest(hashBlock(leaf), "raw");

/** A reader over a disk whose bytes the test may change. */
function readerOf(disk: Uint8Array | undefined) {
  const counts = { diskBytes: 0, fetches: 0 };
  const read = (from?: number, to?: number) => {
    const bytes = disk?.slice(from, to);
    counts.diskBytes += bytes?.length ?? 0;
    return Promise.resolve(bytes);
  };
  const parts = new LeafParts({ get: () => read(), getPart: (_, { from, to }) => read(from, to) });
  const fetch = () => {
    counts.fetches++;
    return Promise.resolve(leaf);
  };
  const check = async (from: number, to: number) =>
    assert.deepEqual(
      await parts.read({ cid, size: leaf.length, from, to }, fetch),
      leaf.subarray(from, to),
    );
  return { parts, counts, fetch, check };
}

Deno.test("LeafParts reads a leaf once, and then only the pieces around a range", async () => {
  const { counts, check } = readerOf(leaf);
  await check(5, 10);
  assert.equal(counts.diskBytes, leaf.length);
  const ranges = [[0, 1], [64 * KiB - 1, 64 * KiB + 1], [64 * KiB, 128 * KiB]] as const;
  for (const [from, to] of [...ranges, [leaf.length - 3, leaf.length] as const]) {
    counts.diskBytes = 0;
    await check(from, to);
    assert.ok(counts.diskBytes <= 128 * KiB);
  }
  assert.equal(counts.fetches, 0);
});

Deno.test("LeafParts fetches a leaf whose bytes on disk have changed", async () => {
  for (const isKnown of [false, true]) {
    for (const at of [0, 64 * KiB - 1, 64 * KiB, 500 * KiB, leaf.length - 1]) {
      const disk = new Uint8Array(leaf);
      const { counts, check } = readerOf(disk);
      if (isKnown) await check(0, 1);
      disk[at] = (disk[at] ?? 0) ^ 1;
      await check(at, at + 1);
      assert.equal(counts.fetches, 1);
    }
  }
});

Deno.test("LeafParts fetches a leaf of other nodes once for several ranges", async () => {
  const { counts, check } = readerOf(undefined);
  for (let from = 0; from < 300 * KiB; from += 100 * KiB) await check(from, from + KiB);
  assert.equal(counts.fetches, 1);
});

Deno.test("LeafParts gives nothing of a leaf that has another size than its parent says", async () => {
  const { parts, fetch, check } = readerOf(leaf);
  await check(0, 1);
  assert.equal(await parts.read({ cid, size: leaf.length - 1, from: 0, to: 1 }, fetch), undefined);
});

Deno.test("createBlockHasher() uses other threads only on a slow processor", async () => {
  const block = leaf.subarray(7, 7 + 256 * KiB);
  for (const [blockMs, isAside] of [[0.2, false], [1.5, true]] as const) {
    let now = 0;
    const hash = createBlockHasher(() => now += blockMs);
    for (let count = 0; count < 16; count++) await hash(block);
    const digest = hash(block);
    assert.equal(digest instanceof Promise, isAside);
    assert.deepEqual(await digest, hashBlock(block));
  }
});

Deno.test("LeafParts reads a leaf whole only once for ranges that are asked at once", async () => {
  for (const disk of [leaf, undefined]) {
    const { counts, check } = readerOf(disk);
    await Promise.all([0, 1, 2, 3, 4, 5].map((at) => check(at * 64 * KiB, (at + 1) * 64 * KiB)));
    const expected = disk ? [leaf.length + 5 * 64 * KiB, 0] : [0, 1];
    assert.deepEqual([counts.diskBytes, counts.fetches], expected);
  }
});

Deno.test("LeafParts serves a range although the reader before it has left", async () => {
  const { parts, check } = readerOf(undefined);
  const range = { cid, size: leaf.length, from: 0, to: 1 };
  const left = parts.read(range, () => Promise.reject(new Error("left")));
  await Promise.all([assert.rejects(left, { message: "left" }), check(1, 2)]);
});
