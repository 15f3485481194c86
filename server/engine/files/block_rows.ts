// The block map of a file, page by page: which block is where.

import type { Cid } from "../../../shared/base/ids.ts";
import { holdersWanted, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { type DagBlock, piecesOf } from "../blocks/dag_blocks.ts";
import {
  areLookupsCostly,
  holdersOf,
  type HoldersPorts,
  presumedHolders,
} from "../blocks/holders.ts";
import { incompleteMembers } from "../blocks/place.ts";
import type { BlockRow } from "./read_results.ts";
import { isQuickToCount, quickSeeksMax } from "./file_copies.ts";

interface Page {
  readonly file: FileRecord;
  /** The index of the last leaf before the page, -1 at first. */
  readonly after: number;
  readonly limit: number;
  /**
   * Whether the owners of a large file are believed if they report that they lack nothing. The page
   * is then shorter than `limit` if the remaining lookups would be slow.
   */
  readonly mayEstimate?: boolean;
  readonly loadInner: (cid: Cid) => Promise<Uint8Array>;
}

/** One page of the block map. @throws {SkyringError} as the walk over the file's blocks */
export async function blockRows(
  ports: HoldersPorts,
  page: Page,
): Promise<{ items: readonly BlockRow[]; next: number | null }> {
  const { file } = page;
  const isSlow = page.mayEstimate && incompleteMembers(ports.ring).length > 0 &&
    areLookupsCostly(ports);
  const limit = isSlow ? Math.min(page.limit, quickSeeksMax) : page.limit;
  const { leaves, isLast } = await leavesOf({ ...page, limit });
  const idOf = (cid: Cid) => storedIdOf(cid, file.need ?? 1);
  const ids = leaves.map(({ cid }) => idOf(cid));
  const holders = page.mayEstimate && !isQuickToCount([file])
    ? await presumedHolders(ports, ids.map((id) => ({ id, replicas: file.replicas })))
    : await holdersOf(ports, ids, { lease: false });
  const placement = ports.ring.placement();
  const items = leaves.map(({ cid, size }, index): BlockRow => {
    const owners = placement.ownersOf(slotOfCid(cid), holdersWanted(idOf(cid), file.replicas));
    const held = holders[index]?.includes(ports.ring.self);
    const state = held ? "held" : owners.includes(ports.ring.self) ? "wanted" : "off";
    return {
      index: page.after + 1 + index,
      cid,
      size,
      owners,
      holders: holders[index] ?? [],
      state,
    };
  });
  return { items, next: isLast ? null : page.after + items.length };
}

async function leavesOf(
  { file, after, limit, loadInner }: Page,
): Promise<{ readonly leaves: readonly DagBlock[]; readonly isLast: boolean }> {
  const { cid: root, size, chunkBytes } = file;
  const first = after + 1;
  // Leaves mostly have the chunk size, so the page's first byte is known. Files joined from parts
  // may have others, and are walked from the beginning.
  const isEven = file.blocks === Math.max(1, Math.ceil(size / chunkBytes));
  const start = isEven ? Math.min(size, first * chunkBytes) : 0;
  const end = isEven ? Math.min(size, (first + limit) * chunkBytes) : size;
  const leaves: DagBlock[] = [];
  if (start >= end && !(first === 0 && size === 0)) return { leaves, isLast: true };
  let place = isEven ? first : 0;
  for await (const block of piecesOf({ root, size, start, end }, loadInner)) {
    if (block.kind !== "leaf" || place++ < first) continue;
    if (leaves.length === limit) return { leaves, isLast: false };
    leaves.push(block);
  }
  return { leaves, isLast: end >= size };
}
