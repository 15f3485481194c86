// Compares each node's and zone's part of all copies with its part of the capacity. It also finds
// zones that are too small for the copies that distinct zones would need.

import type { NodeId } from "../../base/ids.ts";
import { slotCount } from "../../base/limits.ts";
import { allSlots, type Placement } from "./placement.ts";

/** Copies of a zone or node. `share` and `fair` are parts of the whole, 0 to 1. */
export interface Part {
  readonly share: number;
  /** Its part of the roster's capacity. */
  readonly fair: number;
}

export interface Balance {
  readonly nodes: ReadonlyMap<NodeId, Part>;
  readonly zones: ReadonlyMap<string, Part & { readonly tooSmall: boolean }>;
  /** Part of the slots whose copies span fewer zones, 0 to 1. */
  readonly slotsBelow: number;
}

/** Measures a placement. `tooSmall`: some slot with too few zones has no copy in this zone. */
export function balanceOf(placed: Placement, replicas: number): Balance {
  const capacity = placed.members.reduce((sum, member) => sum + member.capacity, 0);
  const shares = placed.shares(replicas);
  const zoneOf = new Map(placed.members.map((member) => [member.id, member.zone]));
  const zonesWanted = Math.min(replicas, new Set(zoneOf.values()).size);
  const nodes = new Map<NodeId, Part>();
  const zones = new Map<string, Part & { tooSmall: boolean }>();
  for (const { id, zone, capacity: own } of placed.members) {
    const part = { share: shares.get(id) ?? 0, fair: capacity > 0 ? own / capacity : 0 };
    nodes.set(id, part);
    const whole = zones.get(zone) ?? { share: 0, fair: 0, tooSmall: false };
    zones.set(zone, { ...whole, share: whole.share + part.share, fair: whole.fair + part.fair });
  }
  let below = 0;
  // Slots with the same owners share one array.
  const slotsByOwners = Map.groupBy(allSlots(), (slot) => placed.ownersOf(slot, replicas));
  for (const [owners, slots] of slotsByOwners) {
    const spanned = new Set(owners.map((id) => zoneOf.get(id)));
    if (spanned.size >= zonesWanted) continue;
    below += slots.length;
    for (const [zone, part] of zones) if (!spanned.has(zone)) part.tooSmall = true;
  }
  return { nodes, zones, slotsBelow: below / slotCount };
}
