// How upkeep sees the leaves of coded files: under their shard ids, and held only at this node's
// own point. The rules are in shared/upkeep/replication/shard_rule.ts.

import type { Cid } from "../../../../../shared/base/ids.ts";
import type { BlockStore } from "../../../../../shared/blocks/block_store.ts";
import { isShardId, needOf, storedIdOf } from "../../../../../shared/blocks/shard_id.ts";
import type { BlockFacts } from "../../../../../shared/upkeep/replication/plan.ts";
import { shardCounts } from "../../../../../shared/upkeep/replication/shard_rule.ts";
import type { DagBlock } from "../../../blocks/dag_blocks.ts";
import type { RingView } from "../../../blocks/place.ts";
import { storedBytesOf } from "../../../blocks/shards/shard_format.ts";

/** A block of a file with this `need`, with the id and the size under which a holder stores it. */
export function storedBlock(block: DagBlock, need: number): DagBlock {
  if (need === 1 || block.kind === "inner") return block;
  return { ...block, cid: storedIdOf(block.cid, need), size: storedBytesOf(block.size, need) };
}

/** Whether this node has bytes under an id, and whether they are a shard that does not count. */
export function holdingOf(
  { store, ring }: { readonly store: BlockStore; readonly ring: RingView },
  id: Cid,
): Required<Pick<BlockFacts, "held" | "uncounted">> {
  const isOwn = store.has(id);
  if (!isShardId(id)) return { held: isOwn, uncounted: false };
  if (!isOwn && store.sizeOf(id) === undefined) return { held: false, uncounted: false };
  // A node without a roster has no placement, and no point either.
  const members = isOwn ? ring.placement().members.length : 0;
  return { held: true, uncounted: !shardCounts({ need: needOf(id), isOwn, members }) };
}
