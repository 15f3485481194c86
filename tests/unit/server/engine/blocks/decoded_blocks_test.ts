import assert from "node:assert/strict";
import { decodedBlock } from "../../../../../server/engine/blocks/decoded_blocks.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { encodeFileNode } from "../../../../../shared/blocks/unixfs.ts";

Deno.test("decodedBlock() decodes a block once, and survives the reuse of its buffer", () => {
  const leaves = Array.from(
    { length: 100 },
    (_, index) => cidOfDigest(new Uint8Array(32).fill(index + 1), "raw"),
  );
  const bytes = encodeFileNode(leaves.map((cid) => ({ cid, size: 7, totalBytes: 7 })));
  const root = cidOfDigest(crypto.getRandomValues(new Uint8Array(32)), "dag-pb");
  const first = decodedBlock(root, bytes);
  assert.equal(decodedBlock(root, bytes.slice()), first);
  bytes.fill(0);
  assert.ok(first.ok);
  assert.deepEqual(first.node.links.map(({ cid }) => cid), leaves);
});
