// When a push or a link may answer, and in which form it stores. Both keep one loss to spare: two
// copies, or k+1 shards. Source of k+1: Ceph's `min_size` of erasure-coded pools.

import { type Form, widthOf } from "./shard_rule.ts";

/** The fewest holders of each block with which a push may succeed. */
export function holdersMinimum({ need, replicas }: Form, members: number): number {
  if (need > 1) return need + 1;
  return Math.min(replicas, members <= 2 ? 1 : 2);
}

/** How many holders must confirm a block before a write stops waiting for slow nodes. */
export function holdersQuorum({ need, replicas }: Form): number {
  return need > 1 ? need + 1 : Math.min(replicas, 2);
}

/** The holders that a push waits for: all that were asked for and take blocks, or the minimum. */
export function holdersAwaited(
  form: Form,
  { members, willing }: { readonly members: number; readonly willing: number },
): number {
  return Math.max(holdersMinimum(form, members), Math.min(widthOf(form), willing));
}

/** The `need` to store with, when so many members can take a shard: 1, copies, if too few can. */
export function needPossible({ need, replicas }: Form, takers: number): number {
  return replicas > 1 && takers > need ? need : 1;
}
