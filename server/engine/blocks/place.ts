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
  placement(): Pick<
    Placement,
    "rule" | "members" | "ownersOf" | "isOwner" | "walk" | "mostInOneZone"
  >;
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
  const owners = ring.placement().ownersOf(slotOfCid(cid), holders.length);
  if (holders.every((id) => owners.includes(id))) return;
  const isOutside = outsideOnlyZone(ring, holders);
  if (owners.some(isOutside)) yield* targetsOf(ring, cid).filter(isOutside);
}

/** Returns a test of whether `nodes` are all in one zone, and a member is in another. */
export function outsideOnlyZone(ring: RingView, nodes: readonly NodeId[]): (id: NodeId) => boolean {
  const { members } = ring.placement();
  const zones = new Set(members.filter(({ id }) => nodes.includes(id)).map(({ zone }) => zone));
  return (other) =>
    zones.size === 1 && members.some(({ id, zone }) => id === other && !zones.has(zone));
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
 * missed. Each such owner gets one stand-in: the nearest other member with free space. If the other
 * owners share a zone, the nearest such member outside it is a stand-in too.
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
  const isShort = (id: NodeId): boolean => missed.has(id) || (full.has(id) && ring.isUsable(id));
  const short = owners.filter(isShort).length;
  if (short === 0 || owners.includes(ring.self)) return false;
  const candidates = () =>
    Iterator.from(ring.placement().walk(slot))
      .filter((id) => !owners.includes(id) && !full.has(id) && ring.isUsable(id));
  if (candidates().take(short).some((id) => id === ring.self)) return true;
  const isOutside = outsideOnlyZone(ring, owners.filter((id) => !isShort(id)));
  return isOutside(ring.self) && candidates().find(isOutside) === ring.self;
}

/**
 * Whether full owners lack the block and too few stand-ins hold it, or this node would give it a
 * second zone in their place; or whether it has only one copy (k shards) while an owner is missed.
 * The other copies of a missed owner may come back with it.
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
  if (holders.filter((id) => !owners.includes(id)).length < lacking.length) return true;
  const isOutside = outsideOnlyZone(ring, holders);
  return owners.length > 1 && isOutside(ring.self) && lacking.some(isOutside);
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
