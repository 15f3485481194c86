// What upkeep decides about a block in any form: as copies, or as the shards of a code k+m. Copies
// are the code with k = 1, so each rule serves both. A holder is always a member that answers, and
// has the shard at its own point. So holders have different shards.

/** How a block is stored: `need` is k, and `replicas` is m+1. */
export interface Form {
  readonly need: number;
  readonly replicas: number;
}

/** How many owners a block has in a pool that is large enough: k+m. */
export function widthOf({ need, replicas }: Form): number {
  return need + replicas - 1;
}

/** As how many copies so many holders count. k shards are the last copy. */
export function copiesOf({ need }: Pick<Form, "need">, holders: number): number {
  return Math.max(0, holders - need + 1);
}

/** The copies that a pool of so many members can give a block; at least the one to read it. */
export function copiesWanted(form: Form, members: number): number {
  return Math.max(1, copiesOf(form, Math.min(widthOf(form), members)));
}

/**
 * Whether a shard on a member's disk is what repair would make there. One at another point is still
 * served. In a pool of fewer than k members no shard is enough, so its leaf is reported as lost.
 */
export function shardCounts(
  { need, isOwn, members }: {
    readonly need: number;
    /** Whether it has the member's point. */
    readonly isOwn: boolean;
    readonly members: number;
  },
): boolean {
  return isOwn && members >= need;
}

/** Whether a surplus block may go once so many owners have vouched: k+m shards must remain. */
export function leavesEnough(form: Form, owners: number): boolean {
  return form.need === 1 || owners >= widthOf(form);
}

/** A shard that some member has, at any point. */
export interface SeenShard<Peer> {
  readonly holder: Peer;
  readonly point: number;
}

/**
 * Whether an owner may replace its shard at a foreign point by its own. If another member has that
 * very shard, the pool loses a point. Then the owners take turns, and k points must remain.
 */
export function mayReplace<Peer>(
  self: Peer,
  { need, shards, owners, pointOf }: {
    readonly need: number;
    /** Those of all members that answer, with this node's. */
    readonly shards: readonly SeenShard<Peer>[];
    readonly owners: readonly Peer[];
    readonly pointOf: (peer: Peer) => number | undefined;
  },
): boolean {
  const others = shards.filter(({ holder }) => holder !== self);
  const points = new Set(others.map(({ point }) => point));
  const own = pointOf(self);
  if (own === undefined) return false;
  if (!points.has(own)) return true;
  const old = shards.find(({ holder }) => holder === self)?.point;
  if (others.some(({ holder, point }) => point === old && point === pointOf(holder))) return true;
  const foreign = shards.filter(({ holder, point }) => point !== pointOf(holder));
  const first = owners.find((id) => foreign.some(({ holder }) => holder === id));
  return first === self && points.size >= need;
}

/** A block on a node that leaves or shrinks, and the other members of the future roster. */
export interface Parting extends Form {
  /** Whether the node still owns the block then. */
  readonly mine: boolean;
  /** Whether the node is still a member then. */
  readonly stays: boolean;
  /** How many other members there are, how many of them answer, and how many of those hold it. */
  readonly others: number;
  readonly usable: number;
  readonly holders: number;
}

/**
 * How many other members must hold a block before this node lets go of it. A block without a file
 * (`replicas` 0) may belong to a running push, so it stays readable. But what is left of a deleted
 * or converted file must not keep a pool from shrinking below k members. Only `force` gives up one
 * of k+m shards. If exactly k are left then, the hand-off has to read them first.
 */
export function holdersNeeded(block: Parting, { force } = { force: false }): number {
  const { need, replicas, mine, stays, others, usable, holders } = block;
  if (replicas > 0 && need > 1 && !mine) {
    return force ? Math.min(widthOf(block), Math.max(need + 1, others)) : widthOf(block);
  }
  if (replicas > 0) return Math.min(widthOf(block) - (mine ? 1 : 0), others);
  if (stays) return 0;
  if (need === 1) return Math.min(1, others);
  return usable >= need && holders + 1 >= need ? need : 0;
}

/** What parting does to a block. `below` needs an operator's force, and `lost` is refused. */
export function riskOfParting(block: Parting): "none" | "below" | "lost" {
  const { need, replicas, others, usable, holders } = block;
  if (need === 1) {
    if (usable === 0 && holders === 0) return "lost";
    return usable < holdersNeeded(block) ? "below" : "none";
  }
  if (replicas === 0) return "none";
  if (usable < need) return "lost";
  // Nobody can make a shard now. With those of offline members, this one may give the leaf again.
  if (holders + 1 < need) return usable < others ? "lost" : "below";
  return usable < widthOf(block) ? "below" : "none";
}
