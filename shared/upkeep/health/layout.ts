// What the placement of a roster means for its health: which nodes hold blocks
// together, and how much of each file a node gets. It walks all slots, so a caller keeps it for as
// long as the roster.

import { asSlot, type Slot } from "../../base/ids.ts";
import { decidersUsual } from "../../base/limits.ts";
import { allSlots, decidersOf, type Placed, placement } from "../../cluster/ring/placement.ts";

/** Nodes that have some slots in common, and the part of all slots that these are. */
export interface Group {
  readonly nodes: readonly string[];
  readonly share: number;
}

/** The placement, without the single slots. */
export interface Layout {
  /** The member that decides all names alone, in a pool of one or two. */
  readonly soleDecider: string | undefined;
  readonly owners: readonly Group[];
  readonly deciders: readonly Group[];
  /** For each member, the bytes that it gets of one byte of a file: 0 to 1. */
  readonly loads: ReadonlyMap<string, number>;
  /** Each member's zone, if zones come before capacity and therefore limit the free space. */
  readonly zoneOf?: ReadonlyMap<string, string> | undefined;
}

/** The layout of a roster whose files have `replicas` copies. */
export function layoutOf(roster: Placed, replicas: number): Layout {
  if (roster.members.length === 0) {
    return { soleDecider: undefined, owners: [], deciders: [], loads: new Map() };
  }
  const placed = placement(roster);
  const owners = groupsOf(allSlots(), (slot) => placed.ownersOf(slot, replicas));
  const loads = new Map<string, number>();
  for (const { nodes, share } of owners) {
    for (const id of nodes) loads.set(id, (loads.get(id) ?? 0) + share);
  }
  const [first, second] = decidersOf(roster, asSlot(0));
  const deciders = replicas === decidersUsual && second !== undefined && !roster.voters
    ? owners
    : groupsOf(allSlots(), (slot) => decidersOf(roster, slot));
  const soleDecider = second === undefined ? first : undefined;
  return { soleDecider, owners, deciders, loads, zoneOf: limitingZones(roster) };
}

/** Each member's zone, if the roster's rule puts zones before capacity. */
export function limitingZones({ members, placement: rule }: Placed): Layout["zoneOf"] {
  return rule === 3 ? new Map(members.map(({ id, zone }) => [id, zone])) : undefined;
}

/** The distinct sets of nodes that slots have. */
function groupsOf(
  slots: readonly Slot[],
  nodesOf: (slot: Slot) => readonly string[],
): Group[] {
  const groups = new Map<string, { nodes: readonly string[]; share: number }>();
  for (const [list, { length }] of Map.groupBy(slots, nodesOf)) {
    const nodes = list.toSorted();
    const key = nodes.join();
    const group = groups.get(key) ?? { nodes, share: 0 };
    group.share += length / slots.length;
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** The part of all slots that these groups have. */
export function shareOf(groups: readonly Group[]): number {
  return groups.reduce((sum, { share }) => sum + share, 0);
}
