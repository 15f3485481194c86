import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { fc } from "../../../../../property.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { cidToBytes, isCid, parseCidBytes } from "../../../../../../shared/blocks/cid.ts";
import {
  isBlockId,
  needOf,
  parseBlockId,
  shardIdsOf,
  storedIdOf,
  wholeCidOf,
} from "../../../../../../shared/blocks/shard_id.ts";
import { slotOfCid } from "../../../../../../shared/cluster/ring/slot.ts";
import {
  decodeLeaf,
  encodeShard,
  encodeShards,
} from "../../../../../../server/engine/blocks/shards/coder.ts";
import { Interpolator } from "../../../../../../server/engine/blocks/shards/interpolator.ts";
import { isIntactShard } from "../../../../../../server/engine/blocks/shards/shard_format.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { kernelModule, kernelModuleUrl } from "../../../../../gate/kernel.ts";
import { needing } from "../../../../../gate/needs.ts";
import { seeded } from "../../../../../hostile_input.ts";

function codedLeaf(size: number, need: number) {
  const { cid, bytes: leaf } = testBlock(need, size);
  return { id: storedIdOf(cid, need), leaf };
}

/** Checks that the rows at the points from 0 on have this parity at the next points. */
function assertParity({ data, parity }: { data: string[]; parity: string[] }): void {
  const rows = [...data, ...parity].map((hex, point) => ({
    point,
    bytes: Buffer.from(hex, "hex"),
  }));
  const wanted = rows.splice(data.length);
  for (const { bytes } of wanted) bytes.fill(0xaa);
  new Interpolator().fill(wanted, rows);
  const made = wanted.map(({ bytes }) => bytes.toString("hex"));
  assert.deepEqual(made, parity);
}

Deno.test("the committed kernel is what its source compiles to", async () => {
  assert.equal(await Deno.readTextFile(kernelModuleUrl), await kernelModule(), "deno task kernel");
});

Deno.test({
  ...needing(["vectors"], "the kernel agrees with the public vectors of Reed-Solomon"),
  fn: async () => {
    const path = `${Deno.env.get("SKYRING_VECTORS")}/reed-solomon/rs-gf256-vandermonde.json`;
    const { vectors } = JSON.parse(await Deno.readTextFile(path));
    assert.equal(vectors.length, 12);
    vectors.forEach(assertParity);
  },
});

// Source: testOneEncode of Backblaze's JavaReedSolomon
Deno.test("the kernel gives the published parity of 5+5", () =>
  assertParity({
    data: ["0001", "0405", "0203", "0607", "0809"],
    parity: ["0c0d", "0a0b", "0e0f", "5a5b", "5e5f"],
  }));

Deno.test("any k shards at any points give the leaf, whatever its size", () => {
  const sizes = fc.oneof(
    { weight: 20, arbitrary: fc.nat(5_000) },
    { weight: 1, arbitrary: fc.constantFrom(0, MiB - 1, MiB) },
  );
  const points = fc.uniqueArray(fc.oneof(fc.nat(8), fc.nat(255)), { minLength: 2, maxLength: 8 });
  fc.assert(
    fc.property(sizes, points, (size, points) => {
      const { id, leaf } = codedLeaf(size, points.length);
      const shards = encodeShards({ id, leaf }, { points });
      assert.ok(shards.every((shard) => isIntactShard(id, shard)));
      assert.equal(Buffer.compare(decodeLeaf(id, { shards }) ?? Buffer.of(1, 2), leaf), 0);
      assert.equal(decodeLeaf(id, { shards: shards.slice(1) }), undefined);
    }),
    seeded(300),
  );
});

Deno.test("decodeLeaf() finds the one right set of 8+4, and skips doubles and other sizes", () => {
  const { id, leaf } = codedLeaf(3_000, 8);
  const points = Array.from({ length: 12 }, (_, at) => 20 * at + 9);
  const right = encodeShards({ id, leaf }, { points });
  const wrong = encodeShards({ id, leaf: testBlock("other", 3_000).bytes }, { points });
  assert.deepEqual(decodeLeaf(id, { shards: [...wrong.slice(0, 4), ...right.slice(4)] }), leaf);
  assert.equal(decodeLeaf(id, { shards: [...wrong.slice(0, 5), ...right.slice(5)] }), undefined);
  const short = encodeShard({ id, leaf: leaf.subarray(1_000) }, 1);
  assert.deepEqual(decodeLeaf(id, { shards: [short, ...right.slice(0, 1), ...right] }), leaf);
});

Deno.test("a shard keeps its stored form, and its CRC covers every byte and its id", () => {
  const coded = codedLeaf(100, 2);
  const shard = encodeShard(coded, 200);
  assert.deepEqual(
    [coded.id, Buffer.from(shard).toString("hex", 0, 18)],
    [
      "bafkqeifvnx67zh4net4l4nif4vxos276mz4vtcwwjtj3jn6a3zvrsp4sym",
      "4768b2ffc802000000646fa41b8167d6e024",
    ],
  );
  for (let at = 0; at < shard.length; at++) {
    assert.ok(!isIntactShard(coded.id, shard.with(at, (shard[at] ?? 0) ^ 4)));
    assert.ok(!isIntactShard(coded.id, shard.subarray(0, at)));
  }
  assert.ok(!isIntactShard(codedLeaf(101, 2).id, shard));
  assert.ok(!isIntactShard(storedIdOf(coded.id, 3), shard));
});

Deno.test("a shard id has its leaf's slot and digest, and is no CID", () => {
  const { cid } = testBlock(1, 10);
  assert.deepEqual(shardIdsOf(cid).map(needOf), [2, 3, 4, 5, 6, 7, 8]);
  for (const id of shardIdsOf(cid)) {
    const bytes = cidToBytes(id);
    assert.deepEqual(bytes, cidToBytes(cid).with(2, needOf(id)));
    assert.deepEqual([parseBlockId(bytes), wholeCidOf(id)], [id, cid]);
    assert.equal(slotOfCid(id), slotOfCid(cid));
    assert.deepEqual([isBlockId(id), isCid(id), parseCidBytes(bytes).ok], [true, false, false]);
    for (const bad of [bytes.with(1, 0x70), bytes.with(2, 1), bytes.with(2, 9)]) {
      assert.equal(parseBlockId(bad), undefined);
    }
  }
  const inner = testBlock(1, 10, "inner").cid;
  assert.deepEqual([storedIdOf(inner, 4), shardIdsOf(inner)], [inner, []]);
});
