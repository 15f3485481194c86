// How many members vote on a name, and from which zones they come (CONSENSUS.md R11). Blocks follow
// the space of a node, but votes take almost none. So a machine with three large disks gets most
// copies, and no more votes than a machine with one small disk.

import type { NodeId } from "../../base/ids.ts";
import { evenSpreadOf } from "./fair_shares.ts";
import type { Member, Roster } from "./roster.ts";

type Zoned = Pick<Member, "id" | "zone">;

/** How many members vote on each name. It may be fewer than the roster asks for. @throws never */
export function voterCount({ members, voters }: Pick<Roster, "members" | "voters">): number {
  if (members.length < 3) return 1;
  return voters?.count === 5 && whyNotFive(members) === undefined ? 5 : 3;
}

/** Why these members cannot have five voters; undefined if they can. @throws never */
export function whyNotFive(members: readonly Zoned[]): string | undefined {
  if (members.length < 5) return `five voters need five nodes, and the pool has ${members.length}`;
  const zones = [...Map.groupBy(members, ({ zone }) => zone)];
  const large = zones.filter(([, nodes]) => nodes.length > 1);
  // Only with three zones of which two have one node would five voters be worse than three.
  if (zones.length !== 3 || large.length > 1) return undefined;
  return `zone ${large[0]?.[0]} would have three of the five votes, so writes would fail ` +
    "while it is offline. Five voters need three nodes outside that zone";
}

/**
 * Returns a function that takes the first `count` of the candidates, with as few from one zone as
 * the members allow. The candidates are all members, the preferred ones first. @throws never
 */
export function voterChooser(
  members: readonly Zoned[],
  count: number,
): (candidates: Iterable<NodeId>) => NodeId[] {
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
  const seats = evenSpreadOf(members, count);
  return (candidates) => {
    const chosen: NodeId[] = [];
    let { extra } = seats;
    for (const id of candidates) {
      const taken = chosen.filter((other) => zoneOf.get(other) === zoneOf.get(id)).length;
      if (taken > seats.each || (taken === seats.each && extra === 0)) continue;
      if (taken === seats.each) extra -= 1;
      if (chosen.push(id) === count) break;
    }
    return chosen;
  };
}
