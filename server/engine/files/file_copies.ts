// Counts the copies of all files on one page of a list: for the weakest block, and along each file.
// It walks the DAGs here, because every node has the inner blocks, and asks each member once.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../shared/base/limits.ts";
import { needOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import { copiesOf } from "../../../shared/upkeep/replication/shard_rule.ts";
import { piecesOf } from "../blocks/dag_blocks.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import { type CopyCount, holdersOf, type HoldersPorts, weakest } from "../blocks/holders.ts";
import type { PiecesInShort } from "./pool.ts";
import { fetchBlock } from "../blocks/pull.ts";
import type { FetchPorts } from "../blocks/block_fetcher.ts";

/** The limit of blocks on a page, and of one file alone; counting more takes too long. */
const countBlocksMax = 20_000;
const fileBlocksMax = 100_000;
/** The limit of sections into which a file is divided for the count. */
const stretchesMax = 48;
/**
 * The timeout for counting copies. On a slow connection, a listing undercounts rather than wait.
 */
const countMsMax = 5_000;

export type FileCopies = CopyCount & { readonly pieces: PiecesInShort };

interface Span {
  readonly from: number;
  readonly to: number;
  /** The positions of the leaves among all blocks of the question. */
  readonly leaves: readonly number[];
}

/**
 * The copies of each file, in order; undefined when there are too many blocks to count.
 * @throws {SkyringError} when this node stops meanwhile
 */
export async function countFiles(
  ports: HoldersPorts & FetchPorts,
  files: readonly FileRecord[],
): Promise<FileCopies[] | undefined> {
  const blocksMax = files.length === 1 ? fileBlocksMax : countBlocksMax;
  if (files.reduce((sum, { blocks }) => sum + blocks, 0) > blocksMax) return undefined;
  const loadInner = (cid: Cid) => fetchBlock(ports, cid);
  const cids: Cid[] = [];
  const spans: Span[] = [];
  for (const { cid: root, size, need = 1 } of files) {
    const from = cids.length;
    const leaves: number[] = [];
    try {
      for await (const { cid, kind } of piecesOf({ root, size }, loadInner)) {
        // The block count in a record may be wrong, so the limit is checked again here.
        if (cids.length >= blocksMax) return undefined;
        if (kind === "leaf") leaves.push(cids.length);
        cids.push(storedIdOf(cid, need));
      }
    } catch (error) {
      // If nobody has an inner block, the file has no complete copy. The count shows that.
      if (!(error instanceof SkyringError)) throw error;
      cids.length = from;
      leaves.length = 0;
    }
    spans.push({ from, to: cids.length, leaves });
  }
  const signal = AbortSignal.timeout(countMsMax * Math.ceil(cids.length / haveCidsMax));
  const holders = await holdersOf(ports, cids, { lease: false, signal });
  const copiesAt = (place: number) =>
    copiesOf({ need: needOf(cids[place] as Cid) }, holders[place]?.length ?? 0);
  return spans.map(({ from, to, leaves }) => ({
    ...weakest(ports, holders.slice(from, to), cids.slice(from, to).map(needOf)),
    pieces: inShort(leaves.map(copiesAt)),
  }));
}

function inShort(leaves: readonly number[]): PiecesInShort {
  const stretches = Math.min(stretchesMax, leaves.length);
  return Array.from({ length: stretches }, (_, index) => {
    const from = Math.floor(index * leaves.length / stretches);
    const to = Math.floor((index + 1) * leaves.length / stretches);
    return Math.min(...leaves.slice(from, to));
  });
}
