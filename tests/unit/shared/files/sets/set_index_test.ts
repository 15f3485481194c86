// The stored index of a set: every proof in it is the tree's own, for sets around its page sizes.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { provesMember } from "../../../../../shared/files/merkle/proof.ts";
import { leafHash, RootBuilder } from "../../../../../shared/files/merkle/tree.ts";
import {
  IndexBuilder,
  indexBytes,
  indexLevels,
  memberRange,
  proofHashes,
} from "../../../../../shared/files/sets/set_index.ts";

const hash = (bytes: Uint8Array) => new Uint8Array(createHash("sha256").update(bytes).digest());

/** Builds the index of members with sizes 0, 1, 2 ..., and checks the proof of each `step`th. */
function checkIndex(count: number, height: number, step = 1): void {
  const leaves = Array.from({ length: count }, (_, at) => leafHash(Uint8Array.of(at, at >> 8)));
  const plain = new RootBuilder(hash);
  const builder = new IndexBuilder({ count, hash, height });
  const pages: Uint8Array[] = [];
  for (const [size, leaf] of leaves.entries()) {
    plain.add(leaf);
    const page = builder.add({ leaf, size });
    if (page !== undefined) pages.push(page);
  }
  const { pages: upper, root } = builder.finish();
  assert.deepEqual(root, plain.root());
  const bytes = new Uint8Array(Buffer.concat([...pages, ...upper]));
  assert.equal(bytes.length, indexBytes(indexLevels(count, height)));
  for (let index = 0; index < count; index += step) {
    const { leaf, path } = proofHashes(index, count, height);
    const read = ({ page, pageBytes, at }: typeof leaf) =>
      bytes.slice(page, page + pageBytes).slice(at, at + 32);
    assert.deepEqual(read(leaf), leaves[index]);
    const proof = { index, treeSize: count, path: path.map(read) };
    assert.ok(provesMember(read(leaf), proof, { root, hash }), `${index} of ${count}`);
    const { start, end } = memberRange(bytes.slice(leaf.page, leaf.page + leaf.pageBytes), {
      index,
      count,
      height,
    });
    assert.deepEqual([start, end - start], [(index ** 2 - index) / 2, index]);
  }
}

Deno.test("the index proves each member of every set up to 70, with pages of 4", () => {
  for (let count = 1; count <= 70; count++) checkIndex(count, 2);
});

Deno.test("the index proves members around the real page size, and reads few pages for it", () => {
  for (const count of [1, 13, 1_023, 1_024, 1_025, 2_500]) checkIndex(count, 10, 311);
  const pages = new Set(proofHashes(777_777, 1_000_000).path.map(({ page }) => page));
  assert.equal(pages.size, 2);
  assert.ok(indexLevels(1_000_000).every(({ pageBytes }) => pageBytes < 80_000));
});
