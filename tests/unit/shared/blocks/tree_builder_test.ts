// The CIDs are those that Kubo 0.40.1 gives with the profile unixfs-v1-2025, for
// `ipfs add -r --hidden --only-hash`.

import assert from "node:assert/strict";
import { hashBlock } from "../../../../server/engine/blocks/block_hash.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import type { InnerBlock } from "../../../../shared/blocks/dag_builder.ts";
import type { TreeLink } from "../../../../shared/blocks/folder_blocks.ts";
import { readFolderNode, totalBytesOf } from "../../../../shared/blocks/folder_node.ts";
import { TreeBuilder } from "../../../../shared/blocks/tree_builder.ts";

function fileOf(text: string): TreeLink {
  const bytes = utf8Of(text);
  return { cid: cidOfDigest(hashBlock(bytes), "raw"), totalBytes: bytes.length };
}

/** Each file contains its own path, unless `file` is given. */
async function build(paths: readonly string[], file?: TreeLink) {
  const blocks: InnerBlock[] = [];
  let pauses = 0;
  const tree = new TreeBuilder({
    hash: hashBlock,
    pause: () => Promise.resolve(void pauses++),
    onBlock: (block) => void blocks.push(block),
  });
  for (const path of paths) {
    await (path.endsWith("/") ? tree.addFolder(path) : tree.addFile(path, file ?? fileOf(path)));
  }
  return { ...await tree.finish(), blocks, pauses };
}

Deno.test("TreeBuilder gives Kubo's CID for a listing, in either direction", async () => {
  assert.equal(
    (await build([])).cid,
    "bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354",
  );
  // The last two names are in another order in UTF-16.
  const paths = [".hidden", "a.txt", "a/b/c", "a/b/d/", "a0", "größe 1", "\uff5e", "\u{1f600}"];
  for (const listing of [paths, paths.toReversed()]) {
    const { cid, totalBytes, blocks } = await build(listing);
    assert.equal(cid, "bafybeie42pkxdqnuhrs5qmslo5dk3j6jkbuq4wd3txhdus5zzrqu6uv554");
    assert.equal(blocks.at(-1)?.cid, cid);
    assert.equal(totalBytes, totalBytesOf(blocks.at(-1)?.bytes ?? new Uint8Array()));
  }
});

Deno.test("TreeBuilder shards a folder when its block exceeds 256 KiB, as Kubo does", async () => {
  const names = Array.from({ length: 1_820 }, (_, index) => String(index).padStart(99, "0"));
  const whole = await build([...names, "z".repeat(16)], fileOf("x"));
  assert.deepEqual(whole.blocks.map(({ bytes }) => bytes.length), [262_144]);
  assert.equal(whole.cid, "bafybeibcd7nrtos5dgdy5gpsuaru7nz4q67lw6zl3umis3try7kvolmff4");
  const sharded = await build([...names, "z".repeat(17)], fileOf("x"));
  assert.ok(sharded.blocks.every(({ bytes }) => readFolderNode(bytes)?.kind === "shard"));
  assert.equal(sharded.cid, "bafybeiholvbfepahbokz4eu4fk5wavhdpvykpaj5kpqgyxbynwjdlcuiuu");
  await assert.rejects(
    build([...names, "twice", "z".repeat(17), "twice"], fileOf("x")),
    /two files or folders have the name twice/,
  );
});

Deno.test("TreeBuilder refuses a file and a folder of one name", async () => {
  await assert.rejects(build(["x/a", "x/a.txt", "x/a/b"]), /have the name x\/a$/);
});

Deno.test("TreeBuilder gives Kubo's CID for 100,000 entries, and pauses meanwhile", async () => {
  const names = Array.from({ length: 100_000 }, (_, index) => `many/file-${index}`);
  const { cid, pauses } = await build(names, fileOf("x"));
  assert.equal(cid, "bafybeicua3hqn5zc42iybxnoxrwbbgaspr3kzbfukp4z3lfgaqg4eqxim4");
  assert.ok(pauses >= 150, `${pauses} pauses`);
});
