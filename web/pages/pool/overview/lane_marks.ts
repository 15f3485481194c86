// Turns the map of the pool's blocks into the marks of each lane. Marks in the same column stand
// for the same block or range, so a lost node's column shows which other nodes still have it.

import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import {
  type BlockMap,
  mapColumnsMax,
  type NodeRanges,
} from "../../../../shared/upkeep/replication/block_map.ts";
import type { LaneMark } from "../../../charts/lane.ts";

/** The marks of a node. An offline node shows what it should have. */
export function nodeMarks(
  { id, blocks: { held, wanted } }: NodeSnapshot,
  { map, isOnline }: { readonly map: BlockMap | undefined; readonly isOnline: boolean },
): LaneMark[] {
  if (map === undefined) return [];
  if (map.kind === "blocks") {
    const isKnown = isOnline && !map.silent.includes(id);
    return map.blocks.map(({ owners, holders }): LaneMark => {
      const isOwner = owners.includes(id);
      if (!isKnown) return { held: Number(isOwner), wanted: 0 };
      const isHeld = holders.includes(id);
      return { held: Number(isHeld), wanted: Number(isOwner && !isHeld), isSurplus: !isOwner };
    });
  }
  const ranges = map.nodes.get(id);
  if (ranges === undefined || held + wanted === 0) return [];
  const tallest = Math.max(1, ...[...map.nodes.values()].map(({ owned }) => Math.max(...owned)));
  return rangeMarks(ranges, { tallest, lacking: isOnline ? wanted / (held + wanted) : 0 });
}

/**
 * A mark's height is the part of the range that the node owns. Hashes spread blocks evenly, so that
 * is also its part of the range's blocks. `lacking` is the fraction of its blocks that it wants.
 */
function rangeMarks(
  { owned, incomplete = owned }: NodeRanges,
  { tallest, lacking }: { readonly tallest: number; readonly lacking: number },
): LaneMark[] {
  const sum = (counts: readonly number[]) => counts.reduce((total, count) => total + count, 0);
  const perSlot = lacking * sum(owned) / tallest / Math.max(1, sum(incomplete));
  return owned.map((slots, range) => {
    const wanted = Math.min(1, (incomplete[range] ?? 0) * perSlot);
    return { held: Math.max(0, slots / tallest - wanted), wanted };
  });
}

/** The marks of a tab. If it was not asked which blocks it has, all show its share of the pool. */
export function tabMarks(
  { blocks, held }: { readonly blocks: number; readonly held?: readonly boolean[] | undefined },
  { map, poolBlocks }: { readonly map: BlockMap | undefined; readonly poolBlocks: number },
): LaneMark[] {
  if (held !== undefined) return held.map((has) => ({ held: Number(has), wanted: 0 }));
  const length = map?.kind === "blocks" ? map.blocks.length : mapColumnsMax;
  const share = Math.min(1, blocks / Math.max(1, poolBlocks));
  return Array.from({ length }, () => ({ held: share, wanted: 0 }));
}
