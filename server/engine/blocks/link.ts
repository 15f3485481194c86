// Gives a name to content that is already in the pool (`?from=CID`). Copy, rename, undelete and
// hand-over from a tab use it. The node asks for the holders of every block and renews the leases,
// so that the collector leaves the blocks. Blocks with too few copies are sent again, as in a push
// (send_copies.ts). So a link with another `need` converts: it reads each leaf in whatever form it
// has, and returns once the new form is confirmed.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { chunkBytesDefault, chunkBytesLarge } from "../../../shared/base/limits.ts";
import { needPossible } from "../../../shared/upkeep/replication/push_rule.ts";
import { isShardId, needForSize, wholeCidOf } from "../../../shared/blocks/shard_id.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { reportProgress } from "../../platform/work/work_progress.ts";
import { BlockFetcher } from "./block_fetcher.ts";
import { blocksOf } from "./dag_blocks.ts";
import { idsInHashOrder } from "./hash_order.ts";
import { type CopyCount, holdersOf } from "./holders.ts";
import { PieceCount } from "./piece_count.ts";
import { shardTakers } from "./place.ts";
import { openDag, type PullPorts } from "./pull.ts";
import { SentCopies } from "./send_copies.ts";

export interface LinkOptions {
  readonly cid: Cid;
  /** The size, if a record has it already. Otherwise the root block is read to find it. */
  readonly size?: number | undefined;
  readonly replicas: number;
  /** The k of the code k+m, with `replicas` as m+1. By default 1: copies. */
  readonly need?: number | undefined;
  /** Whether to wait for every holder, however slow, instead of only a quorum. */
  readonly waitsForAll?: boolean | undefined;
  /** Receives the position in the file, from 0 to 1, while missing copies are made. */
  readonly onProgress?: ((share: number) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The content found under the CID. `blocks` counts leaves, at least one. */
export interface LinkedContent extends CopyCount {
  readonly size: number;
  /** The form that was confirmed. It is 1 for a small file, or if too few members take shards. */
  readonly need: number;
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
  options: LinkOptions,
): Promise<LinkedContent> {
  const { cid, replicas, signal } = options;
  const size = options.size ?? (await openDag(ports, cid, { signal })).size;
  const form = { need: needForSize(size, options.need ?? 1), replicas };
  const { usable, roomy } = shardTakers(ports.ring);
  let need = needPossible(form, usable);
  // Full members take no shard, but those that they have are enough for a new name.
  if (need > needPossible(form, roomy) && !await isCoded(ports, { cid, size, need, signal })) {
    need = 1;
  }
  return await linkAs(ports, { ...options, size, need });
}

interface Linking extends LinkOptions {
  readonly size: number;
  readonly need: number;
}

/** Whether each leaf has enough shards for an answer already. */
async function isCoded(
  ports: PullPorts,
  { cid, size, need, signal }: Omit<Linking, "replicas">,
): Promise<boolean> {
  for await (const batch of idsInHashOrder(ports, { cid, size, need, signal })) {
    const ids = batch.filter(isShardId);
    const holders = await holdersOf(ports, ids, { lease: false, signal });
    if (holders.some(({ length }) => length <= need)) return false;
  }
  return true;
}

async function linkAs(
  ports: PullPorts,
  { cid, size, need, replicas, signal, waitsForAll, onProgress }: Linking,
): Promise<LinkedContent> {
  // One fetcher for all blocks: a node that has one block of a file mostly has the next.
  const fetcher = new BlockFetcher(ports);
  const fetch = (block: Cid, hints?: readonly NodeId[]) => {
    return orAborted(fetcher.get(wholeCidOf(block), hints), signal);
  };
  const share = ports.shares.join();
  const copies = new SentCopies(ports, {
    replicas,
    need,
    signal,
    fetch,
    share,
    waitsForAll,
    onProgress,
  });
  const pieces = new PieceCount();
  const loadInner = async (inner: Cid) => {
    const bytes = await fetch(inner);
    pieces.note(inner, bytes);
    reportProgress(signal);
    return bytes;
  };
  try {
    let largest = 0;
    for await (const block of blocksOf({ root: cid, size }, loadInner)) {
      copies.add(block.cid);
      if (block.kind === "leaf") largest = Math.max(largest, block.size);
    }
    const blocks = pieces.leavesBelow(cid);
    await copies.findHolders();
    const counted = await orAborted(copies.settle(), signal);
    // Other programs cut files into blocks of any size.
    const usual = largest > chunkBytesDefault ? chunkBytesLarge : chunkBytesDefault;
    const chunkBytes = blocks > 1 ? largest : usual;
    return { size, need, blocks: Math.max(1, blocks), chunkBytes, ...counted };
  } finally {
    const stopped = Promise.all([copies.stop(), fetcher.stop()]);
    share.leave();
    await stopped;
  }
}
