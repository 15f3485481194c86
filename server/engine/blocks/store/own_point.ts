// Wraps a store so that only shards at this node's point count. A node that joined again may have
// shards at a point that another member has now. They are still read and listed, but has() denies
// them: so nobody counts one point twice, and repair replaces them.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { BlockStore } from "../../../../shared/blocks/block_store.ts";
import { isShardId } from "../../../../shared/blocks/shard_id.ts";
import { pointOfShard } from "../shards/shard_format.ts";

/** Changes has() and put(). `ownPoint` gives undefined while the roster has none for this node. */
export function atOwnPoint<Store extends BlockStore>(
  store: Store,
  ownPoint: () => number | undefined,
): Store {
  const isOwn = (point: number | undefined) => point !== undefined && point === ownPoint();
  return {
    ...store,
    has: (cid) => isShardId(cid) ? isOwn(store.pointOf(cid)) : store.has(cid),
    put: (cid, bytes, kind) => {
      if (!isShardId(cid) || isOwn(pointOfShard(bytes))) return store.put(cid, bytes, kind);
      // The sender knows another roster. One of the two learns the newer one in a moment.
      const text = `Cannot store shard ${pointOfShard(bytes)}: it is assigned to another node`;
      return Promise.reject(new SkyringError("busy", text, { retriable: true }));
    },
  };
}
