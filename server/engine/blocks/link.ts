// Gives a name to content that is already in the pool (`?from=CID`). Copy, rename, undelete and
// hand-over from a tab use it. The node asks for the holders of every block and renews the leases,
// so that the collector leaves the blocks. Blocks with too few copies are sent again, as in a push
// (send_copies.ts).

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { chunkBytesDefault, chunkBytesLarge } from "../../../shared/base/limits.ts";
import { orAborted } from "../../platform/work/until_aborted.ts";
import { BlockFetcher } from "./block_fetcher.ts";
import { batchesOf, blocksOf } from "./dag_blocks.ts";
import { type CopyCount, holdersOf } from "./holders.ts";
import { PieceCount } from "./piece_count.ts";
import { openDag, type PullPorts } from "./pull.ts";
import { SentCopies } from "./send_copies.ts";

export interface LinkOptions {
  readonly cid: Cid;
  readonly replicas: number;
  readonly signal?: AbortSignal | undefined;
}

/** The content found under the CID. `blocks` counts leaves, at least one. */
export interface LinkedContent extends CopyCount {
  readonly size: number;
  readonly blocks: number;
  readonly chunkBytes: number;
}

/**
 * Checks that all blocks of a file are in the pool, and makes missing copies.
 * @throws {SkyringError} unavailable (no node gave a block), too_few_copies, full, corrupt,
 * too_large
 */
export async function linkContent(
  ports: PullPorts,
  { cid, replicas, signal }: LinkOptions,
): Promise<LinkedContent> {
  const { size } = await openDag(ports, cid, { signal });
  // One fetcher for all blocks: a node that has one block of a file mostly has the next.
  const fetcher = new BlockFetcher(ports);
  const fetch = (block: Cid, hints?: readonly NodeId[]) => {
    return orAborted(fetcher.get(block, hints), signal);
  };
  const copies = new SentCopies(ports, { replicas, signal, fetch });
  const pieces = new PieceCount();
  const loadInner = async (inner: Cid) => {
    const bytes = await fetch(inner);
    pieces.note(inner, bytes);
    return bytes;
  };
  try {
    let largest = 0;
    for await (const batch of batchesOf(blocksOf({ root: cid, size }, loadInner))) {
      const cids = batch.map((block) => block.cid);
      const holders = await holdersOf(ports, cids, { lease: true, signal });
      signal?.throwIfAborted();
      for (const [index, block] of batch.entries()) {
        copies.add(block.cid, holders[index]);
        if (block.kind === "leaf") largest = Math.max(largest, block.size);
      }
    }
    const blocks = pieces.leavesBelow(cid);
    const counted = await orAborted(copies.settle(), signal);
    // Other programs cut files into blocks of any size.
    const usual = largest > chunkBytesDefault ? chunkBytesLarge : chunkBytesDefault;
    const chunkBytes = blocks > 1 ? largest : usual;
    return { size, blocks: Math.max(1, blocks), chunkBytes, ...counted };
  } finally {
    await Promise.all([copies.stop(), fetcher.stop()]);
  }
}
