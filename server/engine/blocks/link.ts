// Gives a name to content that is already in the pool (`?from=CID`). Copy, rename, undelete and
// hand-over from a tab use it. The node asks for the holders of every block and renews the leases,
// so that the collector leaves the blocks. Blocks with too few copies are sent again, as in a push
// (send_copies.ts). So a link with another `need` converts: it reads each leaf in whatever form it
// has, and returns once the new form is confirmed.
//
// The files of one block that a request links together form a page, which is confirmed like one
// file. If that fails, each of them is tried alone, so that it gets its own result.

import { assert } from "../../../shared/base/assert.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { chunkBytesDefault, chunkBytesLarge, haveCidsMax } from "../../../shared/base/limits.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { needPossible } from "../../../shared/upkeep/replication/push_rule.ts";
import { isShardId, needForSize, wholeCidOf } from "../../../shared/blocks/shard_id.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { Pages } from "../../platform/work/pages.ts";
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

/** What links need. Without `links`, no two files share a page. */
export interface LinkPorts extends PullPorts {
  readonly links?: LinkPages;
}

interface Linking extends LinkOptions {
  readonly ports: PullPorts;
  readonly size: number;
  readonly need: number;
}

type LinkPages = Pages<Linking, readonly LinkedContent[]>;

/** Creates the pages of one node's links. */
export function createLinkPages(): LinkPages {
  return new Pages({
    run: linkAll,
    fits: (one, first) => one.signal === first.signal && one.replicas === first.replicas,
    itemsMax: haveCidsMax,
  });
}

/**
 * Checks that all blocks of a file are in the pool, and makes missing copies.
 * @throws {SkyringError} unavailable (no node gave a block), too_few_copies, full, corrupt,
 * too_large
 */
export async function linkContent(
  ports: LinkPorts,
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
  const file = { ...options, ports, size, need };
  const isPlain = need === 1 && codecOf(cid) === "raw" && !file.waitsForAll && !file.onProgress;
  const page = isPlain ? ports.links?.add(file) : undefined;
  if (page !== undefined) {
    const at = page.items.length - 1;
    try {
      return (await page.result)[at] as LinkedContent;
    } catch (error) {
      if (page.items.length === 1 || signal?.aborted) throw error;
    }
  }
  return (await linkAll([file]))[0] as LinkedContent;
}

/** Whether each leaf has enough shards for an answer already. */
async function isCoded(
  ports: PullPorts,
  { cid, size, need, signal }: Pick<Linking, "cid" | "size" | "need" | "signal">,
): Promise<boolean> {
  for await (const batch of idsInHashOrder(ports, { cid, size, need, signal })) {
    const ids = batch.filter(isShardId);
    const holders = await holdersOf(ports, ids, { lease: false, signal });
    if (holders.some(({ length }) => length <= need)) return false;
  }
  return true;
}

/** Confirms the blocks of one file of any size, or of several that have one block each. */
async function linkAll(files: readonly [Linking, ...Linking[]]): Promise<LinkedContent[]> {
  const [{ ports, need, replicas, signal, waitsForAll, onProgress }] = files;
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
    const walked = new Map<Cid, { blocks: number; chunkBytes: number; lastRow: number }>();
    for (const { cid, size } of files) {
      if (walked.has(cid)) continue;
      let [largest, lastRow] = [0, 0];
      for await (const block of blocksOf({ root: cid, size }, loadInner)) {
        lastRow = copies.add(block.cid);
        if (block.kind === "leaf") largest = Math.max(largest, block.size);
      }
      const blocks = Math.max(1, pieces.leavesBelow(cid));
      // Other programs cut files into blocks of any size.
      const usual = largest > chunkBytesDefault ? chunkBytesLarge : chunkBytesDefault;
      walked.set(cid, { blocks, chunkBytes: blocks > 1 ? largest : usual, lastRow });
    }
    await copies.findHolders();
    const weakest = await orAborted(copies.settle(), signal);
    return files.map(({ cid, size }) => {
      const file = walked.get(cid);
      assert(file !== undefined, "each file was walked");
      const { blocks, chunkBytes, lastRow } = file;
      const counted = files.length === 1 ? weakest : copies.countOf([lastRow]);
      return { size, need, blocks, chunkBytes, ...counted };
    });
  } finally {
    const stopped = Promise.all([copies.stop(), fetcher.stop()]);
    share.leave();
    await stopped;
  }
}
