// A test pool whose members have points, with one file in it.

import type { Cid, NodeId } from "../../../../../../shared/base/ids.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { isShardId } from "../../../../../../shared/blocks/shard_id.ts";
import type { FetchOptions } from "../../../../../../server/engine/blocks/block_fetcher.ts";
import { openDag, type PullPorts } from "../../../../../../server/engine/blocks/pull.ts";
import { pushBytes } from "../../../../../../server/engine/blocks/push.ts";
import {
  leafBytesOfShard,
  pointOfShard,
  sealShard,
} from "../../../../../../server/engine/blocks/shards/shard_format.ts";
import {
  createTestPool,
  gathered,
  inVirtualTime,
  pieces,
  testBytes,
  type TestNode,
  type TestPool,
} from "../test_pool.ts";

/** The code 4+2. */
export const fourTwo = { need: 4, replicas: 3 } as const;
/** Three leaves, the last one short. */
export const content = testBytes(2 * MiB + 70_001);

export interface CodedPool extends TestPool {
  /** Wrong shards that pulls have reported. */
  readonly reported: [NodeId, Cid][];
  push(options?: Parameters<typeof pushBytes>[2], bytes?: Uint8Array): ReturnType<typeof pushBytes>;
  pull(at: number, root: Cid, options?: FetchOptions): Promise<Uint8Array>;
  shardIds(): Cid[];
  leafBytes(): number;
}

/** Runs a test on an empty pool of so many nodes, in virtual time. */
export function withCodedPool(
  nodes: number,
  use: (pool: CodedPool) => Promise<void>,
): Promise<void> {
  return inVirtualTime((clock) => {
    const pool = createTestPool({ nodes, clock, coded: true });
    const reported: [NodeId, Cid][] = [];
    const portsOf = (at: number): PullPorts => ({
      ...pool.ports(at),
      onWrongShard: (holder, id) => void reported.push([holder, id]),
    });
    const held = () => pool.nodes.flatMap(({ store }) => store.list(undefined, 10_000));
    return use({
      ...pool,
      reported,
      push: (options = fourTwo, bytes = content) =>
        pushBytes(pool.ports(0), pieces(bytes), options),
      pull: async (at, root, options) => {
        const dag = await openDag(portsOf(at), root, options);
        return await gathered(dag.read({ start: 0, end: dag.size }));
      },
      shardIds: () => [...new Set(held().map(({ cid }) => cid).filter(isShardId))],
      leafBytes: () => pool.nodes.reduce((sum, { store }) => sum + store.use().blockBytes, 0),
    });
  });
}

/** Changes a byte of a node's shard, and gives it the right CRC again. */
export async function falsify({ store }: Pick<TestNode, "store">, id: Cid): Promise<void> {
  const shard = await store.get(id);
  if (shard === undefined) throw new Error(`the node has no shard ${id}`);
  shard[100] = (shard[100] ?? 0) ^ 1;
  sealShard(shard, { id, point: pointOfShard(shard), leafBytes: leafBytesOfShard(shard) });
  await store.put(id, shard, "leaf");
}
