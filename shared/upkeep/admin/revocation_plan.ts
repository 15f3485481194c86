// Decides which nodes a revocation shuts out, and whether the rest can do without their votes.

import type { NodeId } from "../../base/ids.ts";
import { majority } from "../../cluster/consensus/roster_change.ts";
import { allSlots, decidersOf } from "../../cluster/ring/placement.ts";
import type { Roster } from "../../cluster/ring/roster.ts";

/** A current or former member. */
export interface PlacedNode {
  readonly id: NodeId;
  readonly zone: string;
  /** Its last known hosts, without loopback. Empty if unknown. */
  readonly hosts: readonly string[];
}

/** A default zone is a hash that identifies one machine. A chosen zone may be a whole site. */
const defaultZone = /^[0-9a-f]{12}$/;

/** Adds the other nodes of each named node's machine, unless `self` runs on it. */
export function withMachines(
  named: readonly NodeId[],
  { nodes, self }: { readonly nodes: readonly PlacedNode[]; readonly self: NodeId },
): NodeId[] {
  const machines = Map.groupBy(nodes, machineOf).values().map((group) => group.map(({ id }) => id))
    .filter((ids) => !ids.includes(self) && ids.some((id) => named.includes(id)));
  return [...new Set([named, ...machines].flat())];
}

/** Whether the revoked nodes are a majority of any voters, or are needed for a majority now. */
export function holdsMajority(
  roster: Roster,
  { revoked, online }: Readonly<Record<"revoked" | "online", readonly NodeId[]>>,
): boolean {
  const needsThem = (voters: readonly NodeId[]): boolean => {
    const needed = majority(voters.length);
    const remains = (id: NodeId): boolean => !revoked.includes(id);
    const voting = voters.filter((id) => online.includes(id));
    return (voting.length >= needed ? voting : voters).filter(remains).length < needed;
  };
  return needsThem(roster.council) ||
    allSlots().some((slot) => needsThem(decidersOf(roster, slot)));
}

/** Whether some names could not be changed until an offline survivor returns. */
export function needsOfflineSurvivor(
  roster: Roster,
  { revoked, online }: Readonly<Record<"revoked" | "online", readonly NodeId[]>>,
): boolean {
  return allSlots().some((slot) => {
    const voters = decidersOf(roster, slot);
    const remaining = voters.filter((id) => !revoked.includes(id));
    const voting = remaining.filter((id) => online.includes(id));
    return voting.length < Math.min(remaining.length, majority(voters.length));
  });
}

function machineOf({ id, zone, hosts }: PlacedNode): string {
  if (defaultZone.test(zone)) return zone;
  return hosts.length === 0 ? id : JSON.stringify([zone, [...new Set(hosts)].sort()]);
}
