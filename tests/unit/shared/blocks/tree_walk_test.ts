import assert from "node:assert/strict";
import { hashBlock } from "../../../../server/engine/blocks/block_hash.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { FolderEntries, type TreeLink } from "../../../../shared/blocks/folder_blocks.ts";
import { encodeSymlinkNode } from "../../../../shared/blocks/folder_node.ts";
import { walkTree } from "../../../../shared/blocks/tree_walk.ts";

const file = { cid: cidOfDigest(hashBlock(Uint8Array.of(1)), "raw"), totalBytes: 1 };
const blocks = new Map<Cid, Uint8Array>();

function folderOf(entries: Record<string, TreeLink>): Promise<TreeLink> {
  const folder = new FolderEntries("", {
    hash: hashBlock,
    pause: () => Promise.resolve(),
    onBlock: ({ cid, bytes }) => void blocks.set(cid, bytes),
  });
  for (const [name, link] of Object.entries(entries)) folder.add(name, link);
  return folder.encode();
}

async function pathsOf({ cid }: TreeLink): Promise<string[]> {
  const load = (cid: Cid) => Promise.resolve(blocks.get(cid) as Uint8Array);
  return (await Array.fromAsync(walkTree(cid, { load }))).map(({ path }) => path);
}

Deno.test("walkTree() lists each entry of a sharded folder once", async () => {
  const names = Array.from({ length: 1_000 }, (_, index) => String(index).padStart(250, "0"));
  const many = await folderOf(Object.fromEntries(names.map((name) => [name, file])));
  const paths = await pathsOf(await folderOf({ many }));
  assert.deepEqual(paths.sort(), ["", "many", ...names.map((name) => `many/${name}`)]);
});

Deno.test("walkTree() refuses a tree that could harm a disk", async () => {
  for (const name of ["", ".", "..", "a/b", "../a", "a\0"]) {
    await assert.rejects(pathsOf(await folderOf({ [name]: file })), /is an unsafe name/);
  }
  const symlink = encodeSymlinkNode(Uint8Array.of(0x2f));
  const link = { cid: cidOfDigest(hashBlock(symlink), "dag-pb"), totalBytes: symlink.length };
  blocks.set(link.cid, symlink);
  await assert.rejects(pathsOf(await folderOf({ link })), /neither a regular file nor a folder/);
  let [deep, wide]: TreeLink[] = [file, file];
  for (let level = 0; level < 200; level++) deep = await folderOf({ deep });
  await assert.rejects(pathsOf(deep), /nested too deeply/);
  // These few blocks have a billion files, and claim to be small.
  for (let level = 0; level < 30; level++) {
    wide = { ...await folderOf({ a: wide, b: wide }), totalBytes: 5_000 };
  }
  await assert.rejects(pathsOf(wide), /exceeds the stated size/);
});
