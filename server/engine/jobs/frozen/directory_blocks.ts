// Builds the directories of a data set from its frozen records, and stores them as one ordinary
// file, which becomes the marker's content. Each directory block is a raw leaf of that file, with
// the same digest. So references, collection, repair and backups know nothing about directories.
//
// A reference to the root directory itself would demand full copies of erasure-coded files.

import { assert } from "../../../../shared/base/assert.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { linksMaxLarge, MiB } from "../../../../shared/base/limits.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import { cidOfDigest, digestOf } from "../../../../shared/blocks/cid.ts";
import { createDagBuilder, type InnerBlock } from "../../../../shared/blocks/dag_builder.ts";
import { TreeBuilder } from "../../../../shared/blocks/tree_builder.ts";
import { type FrozenContent, labelOf } from "../../../../shared/files/frozen.ts";
import { nextTurn } from "../../../platform/work/clock.ts";
import { hashBlock } from "../../blocks/block_hash.ts";
import { storeBlocks } from "../../blocks/store_blocks.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";
import { filePages } from "../../files/pool_reads.ts";
import type { FolderWork } from "../folders/operation_kind.ts";
import { profileLinkOf } from "./profile_layout.ts";

/** Blocks that are stored together share their round trips and their fsyncs. */
const batchMax = { blocks: 512, bytes: 4 * MiB } as const;

/**
 * Stores the directories of the files below `root` that have this ID. Run it as part of a push.
 * @returns the CID of the file of blocks, and what the data set consists of
 * @throws {SkyringError} as storeBlocks() and filePages()
 */
export async function storeDirectories(
  ports: PoolPorts,
  { work: { wholePool, signal }, root, id }: {
    readonly work: Pick<FolderWork, "wholePool" | "signal">;
    readonly root: string;
    readonly id: string;
  },
): Promise<{ readonly blocks: Cid; readonly content: FrozenContent }> {
  const file = createDagBuilder({ linksMax: linksMaxLarge, hash: hashBlock });
  let batch = { blocks: new Array<InnerBlock>(), bytes: 0 };
  const flush = (): Promise<void> => {
    const { blocks } = batch;
    batch = { blocks: [], bytes: 0 };
    return storeBatch(ports, { blocks, signal });
  };
  const tree = new TreeBuilder({
    hash: hashBlock,
    pause: nextTurn,
    async onBlock({ cid, bytes }) {
      const leaf = cidOfDigest(digestOf(cid), "raw");
      batch.blocks.push({ cid: leaf, bytes }, ...file.add({ cid: leaf, size: bytes.length }));
      batch.bytes += bytes.length;
      if (batch.blocks.length >= batchMax.blocks || batch.bytes >= batchMax.bytes) await flush();
    },
  });
  let [files, bytes] = [0, 0];
  for await (const page of filePages(wholePool, { prefix: root, fresh: true, signal })) {
    for (const { name, cid, size } of page.filter((one) => labelOf(one)?.id === id)) {
      if (isFolder(name)) {
        await tree.addFolder(name.slice(root.length));
        continue;
      }
      const link = await profileLinkOf(ports, { cid, size, signal });
      assert(link !== undefined, "a frozen file has the layout of the profile");
      await tree.addFile(name.slice(root.length), link);
      [files, bytes] = [files + 1, bytes + size];
    }
  }
  const { cid } = await tree.finish();
  const { root: blocks, inner } = file.finish();
  batch.blocks.push(...inner);
  await flush();
  return { blocks, content: { cid, files, bytes } };
}

function storeBatch(
  ports: PoolPorts,
  { blocks, signal }: { readonly blocks: readonly InnerBlock[]; readonly signal: AbortSignal },
): Promise<void> {
  // Identical subfolders have identical blocks.
  const distinct = new Map(blocks.map(({ cid, bytes }) => [cid, bytes]));
  return storeBlocks(ports, async function* (allocate) {
    for (const [cid, bytes] of distinct) {
      const copy = allocate(bytes.length).subarray(0, bytes.length);
      copy.set(bytes);
      yield { cid, bytes: copy };
    }
  }, { replicas: ports.replicas(), signal });
}
