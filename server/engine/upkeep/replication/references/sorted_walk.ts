// Passes the blocks of a content to the reference table in batches. Those of a huge content come in
// hash order, so that each page of the table and of the block index is visited once.

import { GiB } from "../../../../../shared/base/limits.ts";
import { codecOf } from "../../../../../shared/blocks/cid.ts";
import type { Content } from "../../../../../shared/upkeep/replication/contents.ts";
import { CopyLedger } from "../../../blocks/copies.ts";
import type { DagBlock } from "../../../blocks/dag_blocks.ts";
import { walkContent, type WalkPorts } from "./content_walk.ts";

interface BatchWalk {
  readonly ports: WalkPorts;
  readonly signal: AbortSignal;
  /** Blocks that this node must fetch stay in file order, which repair then follows. */
  readonly mustFetch: (block: DagBlock) => boolean;
  readonly visit: (blocks: readonly DagBlock[]) => Promise<void>;
}

/** The blocks of a smaller content rarely share a page of a table that has outgrown the cache. */
export const sortedBytesMin = 16 * GiB;
const fetchedPerBatch = 256;

/** Visits all blocks of a content. It returns and throws as walkContent(). */
export async function walkInBatches(content: Content, walk: BatchWalk): Promise<boolean> {
  if (content.size >= sortedBytesMin) return await walkSorted(content, walk);
  const batch: DagBlock[] = [];
  const onTurn = (): Promise<void> => walk.visit(batch.splice(0));
  const isWhole = await walkContent(content, { ...walk, visit: (one) => batch.push(one), onTurn });
  await onTurn();
  return isWhole;
}

async function walkSorted(content: Content, walk: BatchWalk): Promise<boolean> {
  const { ports: { store, clock }, signal, mustFetch } = walk;
  const ids = new CopyLedger(1);
  const sizes: number[] = [];
  const isWhole = await walkContent(content, {
    ...walk,
    visit: ({ cid, size }) => sizes[ids.add(cid)] = size,
  });
  const blockAt = (row: number): DagBlock & { readonly row: number } => {
    const cid = ids.cidAt(row);
    return {
      row,
      cid,
      size: sizes[row] as number,
      kind: codecOf(cid) === "raw" ? "leaf" : "inner",
    };
  };
  const visit = async (blocks: readonly DagBlock[]): Promise<void> => {
    await walk.visit(blocks);
    await clock.sleep(0, signal);
    signal.throwIfAborted();
  };
  const missingRows: number[] = [];
  for (const rows of ids.batches()) {
    const blocks = rows.map(blockAt);
    await store.preload?.(blocks, ({ cid }) => store.has(cid));
    const groups = Map.groupBy(blocks, mustFetch);
    for (const { row } of groups.get(true) ?? []) missingRows.push(row);
    await visit(groups.get(false) ?? []);
  }
  const inFileOrder = Uint32Array.from(missingRows).sort();
  for (let at = 0; at < inFileOrder.length; at += fetchedPerBatch) {
    await visit(Array.from(inFileOrder.subarray(at, at + fetchedPerBatch), blockAt));
  }
  return isWhole;
}
