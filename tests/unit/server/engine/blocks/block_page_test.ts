import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { encode, prepare } from "@ipld/dag-pb";
import { UnixFS } from "ipfs-unixfs";
import { listBlockPage } from "../../../../../server/engine/blocks/block_page.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";

const leaf = cidOfDigest(new Uint8Array(32), "raw");

/** Lists a page of a file with 300 blocks of 1 MB, which do not align with the pages. */
async function listPage(page: number, data?: Uint8Array) {
  const file = new UnixFS({ type: "file", data, blockSizes: Array(300).fill(1_000_000n) });
  const Links = Array(300).fill({ Hash: leaf, Name: "", Tsize: 1_000_000 });
  const root = encode(prepare({ Data: file.marshal(), Links }));
  const cid = cidOfDigest(createHash("sha256").update(root).digest(), "dag-pb");
  return (await listBlockPage({ cid, size: Number(file.fileSize()), page }, () => root)).blocks;
}

Deno.test("listBlockPage() lists a block that spans two pages in both", async () => {
  const spanning = { cid: leaf, start: 268_000_000, end: 269_000_000 };
  assert.deepEqual((await listPage(0)).at(-1), spanning);
  assert.deepEqual((await listPage(1)).at(0), spanning);
  assert.equal((await listPage(1)).at(-1).end, 300_000_000);
  assert.deepEqual(await listPage(2), []);
});

Deno.test("listBlockPage() has no list for data inside an inner block", async () => {
  assert.equal(await listPage(0, new Uint8Array(1)), null);
});
