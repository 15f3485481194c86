// The Merkle tree against the recursive definition of RFC 9162 and the public vectors.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { sha256, toHex } from "../../../../../shared/base/hash.ts";
import {
  nodesOfProof,
  proofPlaces,
  provesMember,
} from "../../../../../shared/files/merkle/proof.ts";
import {
  leafHash,
  nodeHash,
  RootBuilder,
  treeLevels,
} from "../../../../../shared/files/merkle/tree.ts";
import { needing } from "../../../../gate/needs.ts";

/** MTH of RFC 9162, 2.1.1, word for word. */
function oracleRoot(leaves: readonly Uint8Array[]): Uint8Array {
  const [first] = leaves;
  if (first === undefined) return sha256(new Uint8Array());
  if (leaves.length === 1) return first;
  const half = splitOf(leaves.length);
  return nodeHash(oracleRoot(leaves.slice(0, half)), oracleRoot(leaves.slice(half)));
}

/** PATH of RFC 9162, 2.1.3.1, word for word. */
function oraclePath(index: number, leaves: readonly Uint8Array[]): Uint8Array[] {
  if (leaves.length === 1) return [];
  const half = splitOf(leaves.length);
  const [left, right] = [leaves.slice(0, half), leaves.slice(half)];
  return index < half
    ? [...oraclePath(index, left), oracleRoot(right)]
    : [...oraclePath(index - half, right), oracleRoot(left)];
}

/** The largest power of two below n. */
function splitOf(n: number): number {
  return 2 ** Math.floor(Math.log2(n - 1));
}

function membersOf(count: number): Uint8Array[] {
  return Array.from({ length: count }, (_, index) => leafHash(Uint8Array.of(index, index >> 8)));
}

function pathOf(index: number, leaves: readonly Uint8Array[]): Uint8Array[] {
  const levels = treeLevels(leaves);
  return proofPlaces(index, leaves.length).map(({ level, index }) =>
    levels[level]?.[index] ?? assert.fail(`no node ${index} in level ${level}`)
  );
}

function rootOf(leaves: readonly Uint8Array[]): Uint8Array {
  const builder = new RootBuilder();
  for (const leaf of leaves) builder.add(leaf);
  assert.equal(builder.size, leaves.length);
  return builder.root();
}

Deno.test("RootBuilder and treeLevels() give the RFC's root for every size up to 70", () => {
  const leaves = membersOf(70);
  const builder = new RootBuilder();
  assert.deepEqual(builder.root(), oracleRoot([]));
  for (const [index, leaf] of leaves.entries()) {
    builder.add(leaf);
    const some = leaves.slice(0, index + 1);
    assert.deepEqual(builder.root(), oracleRoot(some));
    assert.deepEqual(treeLevels(some).at(-1), [oracleRoot(some)]);
  }
});

Deno.test("a proof has the RFC's path, and proves only its own member, index, size and root", () => {
  const shape = fc.integer({ min: 1, max: 70 }).chain((size) =>
    fc.record({ size: fc.constant(size), index: fc.nat(size - 1), flip: fc.nat() })
  );
  fc.assert(
    fc.property(shape, ({ size, index, flip }) => {
      const leaves = membersOf(size);
      const leaf = leaves[index] as Uint8Array;
      const root = oracleRoot(leaves);
      const path = pathOf(index, leaves);
      assert.deepEqual(path, oraclePath(index, leaves));
      const proof = { index, treeSize: size, path };
      assert.ok(provesMember(leaf, proof, { root }));
      const other = Uint8Array.from(leaf, (byte, at) => at === flip % 32 ? byte ^ 1 : byte);
      assert.ok(!provesMember(other, proof, { root }));
      assert.ok(!provesMember(leaf, proof, { root: other }));
      assert.ok(!provesMember(leaf, { ...proof, path: [...path, other] }, { root }));
      assert.ok(!provesMember(leaf, { ...proof, index: size }, { root }));
      if (size === 1) return;
      assert.ok(!provesMember(leaf, { ...proof, path: path.slice(1) }, { root }));
      assert.ok(!provesMember(leaf, { ...proof, index: (index + 1) % size }, { root }));
      const bent = path.map((hash, at) => at === flip % path.length ? other : hash);
      assert.ok(!provesMember(leaf, { ...proof, path: bent }, { root }));
    }),
    { numRuns: 100 },
  );
});

Deno.test("an aligned run of members is a subtree, so that pages of a large tree can be hashed alone", () => {
  const leaves = membersOf(37);
  const pages = [0, 8, 16, 24, 32].map((start) => rootOf(leaves.slice(start, start + 8)));
  assert.deepEqual(rootOf(pages), oracleRoot(leaves));
  const path = [...pathOf(3, leaves.slice(8, 16)), ...pathOf(1, pages)];
  assert.deepEqual(path, oraclePath(11, leaves));
});

const vectors = Deno.env.get("SKYRING_VECTORS");
const read = async (name: string) =>
  JSON.parse(await Deno.readTextFile(`${vectors}/merkle/${name}.json`));
const fromHex = (text: string) => new Uint8Array(Buffer.from(text, "hex"));
const fromBase64 = (text: string) => new Uint8Array(Buffer.from(text, "base64"));

Deno.test({
  ...needing(["vectors"], "the tree gives the published roots of RFC 6962"),
  fn: async () => {
    const known = await read("rfc6962-known-roots");
    const leaves = known.leaf_inputs_hex.map((text: string) => leafHash(fromHex(text)));
    assert.deepEqual(leaves.map(toHex), known.leaf_hashes);
    for (const [size, root] of known.roots_by_size.entries()) {
      assert.equal(toHex(rootOf(leaves.slice(0, size))), root);
    }
  },
});

Deno.test({
  ...needing(["vectors"], "provesMember() agrees with the public vectors, the false ones too"),
  fn: async () => {
    const published = await read("transparency-dev-inclusion");
    assert.ok(published.length >= 98);
    for (const { leafIdx, treeSize, root, leafHash, proof, wantErr, desc } of published) {
      const path = (proof ?? []).map(fromBase64);
      const claim = { index: leafIdx, treeSize, path };
      const proves = provesMember(fromBase64(leafHash ?? ""), claim, {
        root: fromBase64(root ?? ""),
      });
      assert.equal(proves, !wantErr, desc);
    }
    const { inclusion } = await read("computed-paths");
    assert.ok(inclusion.length >= 258);
    for (const { size, index, root, leafHash: leaf, path } of inclusion) {
      const leaves = Array.from(
        { length: size },
        (_, at) => leafHash(new TextEncoder().encode(`leaf-${at}`)),
      );
      assert.deepEqual(pathOf(index, leaves).map(toHex), path);
      const proof = { index, treeSize: size, path: path.map(fromHex) };
      assert.equal(toHex(nodesOfProof(fromHex(leaf), proof)?.at(-1) ?? new Uint8Array()), root);
    }
  },
});
