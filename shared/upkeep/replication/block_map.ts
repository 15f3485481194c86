// Where the pool's blocks are, in a size that does not depend on their number: block by block for a
// small pool, and by ranges of the ring for any other.

import type { Cid } from "../../base/ids.ts";
import { slotCount } from "../../base/limits.ts";

/** The most columns of a map. More would be too narrow to tell apart on a phone. */
export const mapColumnsMax = 128;

/** One block of a small pool. Nodes are given by ID. */
export interface MappedBlock {
  readonly cid: Cid;
  readonly owners: readonly string[];
  readonly holders: readonly string[];
}

/** One node's slots, counted in each of `mapColumnsMax` equal ranges of the ring. */
export interface NodeRanges {
  readonly owned: readonly number[];
  /** The slots in which it lacks blocks; undefined if it was not asked, or did not say. */
  readonly incomplete?: readonly number[] | undefined;
}

/** The map. `silent` are the running nodes whose blocks are unknown, as they did not answer. */
export type BlockMap =
  | {
    readonly kind: "blocks";
    readonly blocks: readonly MappedBlock[];
    readonly silent: readonly string[];
  }
  | { readonly kind: "ranges"; readonly nodes: ReadonlyMap<string, NodeRanges> };

/** Counts slots by range. @returns number[mapColumnsMax] */
export function countByRange(slots: Iterable<number>): number[] {
  const counts = new Array<number>(mapColumnsMax).fill(0);
  for (const slot of slots) {
    const range = Math.floor(slot * mapColumnsMax / slotCount);
    counts[range] = (counts[range] ?? 0) + 1;
  }
  return counts;
}
