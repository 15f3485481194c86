// Lists the blocks in one page of a file, so that an edge node can verify any range of it, and
// finds the inner blocks with which a link's visitor verifies the file against its CID.

import {
  type BlockPage,
  blockPageBytes,
  type ListedBlock,
} from "../../../shared/api/edge_protocol.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { DagWalk } from "../../../shared/blocks/dag_reader.ts";

/** Bounds the work for one request. Files that Skyring has split need far fewer steps. */
const stepsMax = 4_096;

/** Reads only the inner blocks above that page. A page beyond the end of the file is empty. */
export async function listBlockPage(
  { cid, size, page }: { readonly cid: Cid; readonly size: number; readonly page: number },
  loadInner: (cid: Cid) => Promise<Uint8Array>,
): Promise<BlockPage> {
  let position = Math.min(size, page * blockPageBytes);
  const end = Math.min(size, position + blockPageBytes);
  const walk = new DagWalk({ root: cid, size, start: position, end });
  const blocks: ListedBlock[] = [];
  for (let count = 0; count < stepsMax; count++) {
    const step = walk.next();
    if (step.kind === "end") return { cid, blocks };
    if (step.kind === "inner") {
      walk.supply(step.cid, await loadInner(step.cid));
    } else if (step.kind === "leaf") {
      const start = position - step.from;
      position = start + step.size;
      blocks.push({ cid: step.cid, start, end: position });
    } else break;
  }
  return { cid, blocks: null };
}

/** The inner block `wanted`, but only if it is on the way from the file's root to byte `offset`. */
export async function findInnerBlock(
  { cid, size, offset, wanted }: {
    readonly cid: Cid;
    readonly size: number;
    readonly offset: number;
    readonly wanted: string;
  },
  loadInner: (cid: Cid) => Promise<Uint8Array>,
): Promise<Uint8Array | undefined> {
  if (wanted === cid) return await loadInner(cid);
  if (offset >= size) return undefined;
  const walk = new DagWalk({ root: cid, size, start: offset, end: offset + 1 });
  for (let step = walk.next(); step.kind === "inner"; step = walk.next()) {
    const block = await loadInner(step.cid);
    if (step.cid === wanted) return block;
    walk.supply(step.cid, block);
  }
  return undefined;
}
