// Decides which nodes should get a block: first its owners, then stand-ins clockwise on the ring.
// The roster alone decides the owners; this file also checks which nodes are alive.

import type { Cid, NodeId, Slot } from "../../../shared/base/ids.ts";
import { copiesWorth, holdersWanted } from "../../../shared/blocks/shard_id.ts";
import type { Placement } from "../../../shared/cluster/ring/placement.ts";
import { pointOf as pointIn } from "../../../shared/cluster/ring/points.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";

/** What the block engines need to know of the ring; the netmap's driver gives it. */
export interface RingView {
  readonly self: NodeId;
  /** The placement under the present roster. Each call may return another object. */
  placement(): Pick<Placement, "members" | "ownersOf" | "isOwner" | "walk">;
  /** Whether this node can reach a member now. This node itself is always usable. */
  isUsable(id: NodeId): boolean;
  /** Whether a member cannot be reached now, but is neither stopped nor declared dead. */
  isSilent?(id: NodeId): boolean;
  /** Whether a member reports that it holds every block that it owns. */
  lacksNothing?(id: NodeId): boolean;
  /** Members that say they are full. Undefined where this is not known. */
  fullMembers?(): ReadonlySet<NodeId>;
  /** Members that have not answered for a while, and may come back. Undefined: not known. */
  missedMembers?(): ReadonlySet<NodeId>;
}

const nobody: ReadonlySet<NodeId> = new Set();

/** Usable nodes for a block, each once: owners first, then stand-ins, nearest first. */
export function* targetsOf(ring: RingView, cid: Cid): Generator<NodeId> {
  for (const id of ring.placement().walk(slotOfCid(cid))) {
    if (ring.isUsable(id)) yield id;
  }
}

/**
 * Where one more copy should go: usable nodes of other zones, if all holders are in one zone
 * although the owners are not. That happens when a stand-in took the place of an absent machine.
 */
export function* secondZoneTargets(
  ring: RingView,
  { cid, holders }: { readonly cid: Cid; readonly holders: readonly NodeId[] },
): Generator<NodeId> {
  const placed = ring.placement();
  const owners = placed.ownersOf(slotOfCid(cid), holders.length);
  if (holders.every((id) => owners.includes(id))) return;
  const zoneOf = new Map(placed.members.map(({ id, zone }) => [id, zone]));
  const isNear = (id: NodeId) => zoneOf.get(id) === zoneOf.get(holders[0] ?? id);
  if (!holders.every(isNear) || owners.every(isNear)) return;
  yield* targetsOf(ring, cid).filter((id) => !isNear(id));
}

/** Members that are offline, or may lack blocks that they own. Without any, no copy is missing. */
export function incompleteMembers(ring: RingView): NodeId[] {
  return ring.placement().members.map(({ id }) => id)
    .filter((id) => !ring.isUsable(id) || !ring.lacksNothing?.(id));
}

/** Members that can be asked now, this node left out. */
export function usableRemotes(ring: RingView): NodeId[] {
  return ring.placement().members.map((member) => member.id)
    .filter((id) => id !== ring.self && ring.isUsable(id));
}

/**
 * Whether this node should keep a block for an owner that is full and may lack it, or that is
 * missed. Each such owner gets one stand-in: the nearest other member with free space.
 */
export function standsIn(ring: RingView, cid: Cid, replicas: number): boolean {
  return standsInSlot(ring, slotOfCid(cid), holdersWanted(cid, replicas));
}

/** The same for all blocks of a slot that have `width` owners. */
export function standsInSlot(ring: RingView, slot: Slot, width: number): boolean {
  const full = ring.fullMembers?.() ?? nobody;
  const missed = ring.missedMembers?.() ?? nobody;
  if (full.size + missed.size === 0) return false;
  const owners = ring.placement().ownersOf(slot, width);
  let short = owners.filter((id) => missed.has(id) || (full.has(id) && ring.isUsable(id))).length;
  if (short === 0 || owners.includes(ring.self)) return false;
  for (const id of ring.placement().walk(slot)) {
    if (owners.includes(id) || full.has(id) || !ring.isUsable(id)) continue;
    if (id === ring.self) return true;
    if (--short === 0) return false;
  }
  return false;
}

/**
 * Whether full owners lack the block and too few stand-ins hold it, or whether it has only one copy
 * (k shards) while an owner is missed. The other copies of a missed owner may come back with it.
 */
export function needsStandIn(
  ring: RingView,
  block: {
    readonly cid: Cid;
    readonly replicas: number;
    readonly holders: readonly NodeId[];
  },
): boolean {
  const { cid, replicas, holders } = block;
  const full = ring.fullMembers?.() ?? nobody;
  const owners = ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, replicas));
  const missed = ring.missedMembers?.() ?? nobody;
  if (copiesWorth(cid, holders.length) <= 1 && owners.some((id) => missed.has(id))) return true;
  const lacking = owners.filter((id) => full.has(id) && ring.isUsable(id) && !holders.includes(id));
  return holders.filter((id) => !owners.includes(id)).length < lacking.length;
}

/** A member's point. Undefined in a pool without shards, and for a node outside the roster. */
export function pointOf(ring: RingView, id: NodeId): number | undefined {
  return pointIn(ring.placement(), id);
}

/** Whether the pool may hold shards. Otherwise it may have members that refuse their ids. */
export function hasShards(ring: RingView): boolean {
  return ring.placement().members[0]?.point !== undefined;
}

/** How many members could hold a shard now, and how many of them have room for one. */
export function shardTakers(ring: RingView): { readonly usable: number; readonly roomy: number } {
  const full = ring.fullMembers?.() ?? nobody;
  const usable = ring.placement().members
    .filter(({ id, point }) => point !== undefined && ring.isUsable(id));
  return { usable: usable.length, roomy: usable.filter(({ id }) => !full.has(id)).length };
}
