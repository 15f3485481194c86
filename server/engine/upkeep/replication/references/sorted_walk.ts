// Passes the blocks of a content to the reference table in batches. Those of a huge content come in
// hash order, so that each page of the table and of the block index is visited once.

import { GiB } from "../../../../../shared/base/limits.ts";
import { codecOf } from "../../../../../shared/blocks/cid.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import type { Content } from "../../../../../shared/upkeep/replication/contents.ts";
import { CopyLedger } from "../../../blocks/copies.ts";
import type { DagBlock } from "../../../blocks/dag_blocks.ts";
import { walkContent, type WalkPorts } from "./content_walk.ts";

interface BatchWalk {
  readonly ports: WalkPorts;
  readonly signal: AbortSignal;
  readonly visit: (blocks: readonly DagBlock[]) => Promise<void>;
}

interface SortedWalk extends Omit<BatchWalk, "visit"> {
  /** The blocks of earlier slots were visited before a restart. */
  readonly firstSlot: number;
  readonly mustFetch: (block: DagBlock) => boolean;
  readonly visit: (batch: SortedBatch) => Promise<void>;
  /** Finally gets the missing blocks again, in file order, which repair then follows. */
  readonly visitMissing: BatchWalk["visit"];
}

interface SortedBatch {
  readonly missing: readonly DagBlock[];
  readonly others: readonly DagBlock[];
  /** The `firstSlot` of a walk that resumes after this batch. */
  readonly resumeSlot: number;
}

/** The blocks of a smaller content rarely share a page of a table that has outgrown the cache. */
export const sortedBytesMin = 16 * GiB;
const fetchedPerBatch = 256;

/** Visits all blocks of a content in file order. It returns and throws as walkContent(). */
export async function walkInBatches(content: Content, walk: BatchWalk): Promise<boolean> {
  const batch: DagBlock[] = [];
  const onTurn = (): Promise<void> => walk.visit(batch.splice(0));
  const isWhole = await walkContent(content, { ...walk, visit: (one) => batch.push(one), onTurn });
  await onTurn();
  return isWhole;
}

/** Visits the blocks of a content in hash order. It returns and throws as walkContent(). */
export async function walkSorted(content: Content, walk: SortedWalk): Promise<boolean> {
  const { ports: { store, clock }, signal, mustFetch, firstSlot } = walk;
  const ids = new CopyLedger(1);
  const sizes: number[] = [];
  const isWhole = await walkContent(content, {
    ...walk,
    visit: ({ cid, size }) => {
      if (slotOfCid(cid) >= firstSlot) sizes[ids.add(cid)] = size;
    },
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
  const pause = async (): Promise<void> => {
    await clock.sleep(0, signal);
    signal.throwIfAborted();
  };
  const missingRows: number[] = [];
  for (const rows of ids.batches()) {
    const blocks = rows.map(blockAt);
    await store.preload?.(blocks, ({ cid }) => store.has(cid));
    const groups = Map.groupBy(blocks, mustFetch);
    const missing = groups.get(true) ?? [];
    for (const { row } of missing) missingRows.push(row);
    // The blocks below an unavailable inner block may be in any slot.
    const resumeSlot = isWhole ? slotOfCid((blocks.at(-1) as DagBlock).cid) : firstSlot;
    await walk.visit({ missing, others: groups.get(false) ?? [], resumeSlot });
    await pause();
  }
  const inFileOrder = Uint32Array.from(missingRows).sort();
  for (let at = 0; at < inFileOrder.length; at += fetchedPerBatch) {
    await walk.visitMissing(Array.from(inFileOrder.subarray(at, at + fetchedPerBatch), blockAt));
    await pause();
  }
  return isWhole;
}
