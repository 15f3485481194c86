// Seats a council so that it outlives any one zone (CONSENSUS.md R3). A machine with three disks
// runs three nodes. With all three in a council of five, its failure would stop the pool.

import type { NodeId } from "../../base/ids.ts";
import type { Member } from "../ring/roster.ts";

type Zoned = Pick<Member, "id" | "zone">;

/** The smallest council that can lose a seat. */
const spreadMin = 3;

/** The zone that has most seats of a council, if one has. */
export function zoneWithMajority(
  council: readonly string[],
  members: readonly { readonly id: string; readonly zone: string }[],
): string | undefined {
  const zones = members.filter(({ id }) => council.includes(id)).map(({ zone }) => zone);
  return zones.find((zone) => zones.filter((one) => one === zone).length * 2 > council.length);
}

/**
 * The largest council in which no zone has most seats, and most members seem alive. `ranked` are
 * the candidates, the best first, and `most` is odd. undefined when there is none.
 */
export function spreadCouncil(
  ranked: readonly Zoned[],
  { alive, most }: {
    readonly alive: ReadonlySet<NodeId>;
    readonly most: number;
  },
): readonly NodeId[] | undefined {
  for (let size = most; size >= spreadMin; size -= 2) {
    const seats = new Map<string, number>();
    const council = ranked.filter(({ zone }) => {
      seats.set(zone, (seats.get(zone) ?? 0) + 1);
      return (seats.get(zone) ?? 0) * 2 < size;
    }).slice(0, size).map(({ id }) => id);
    const living = council.filter((id) => alive.has(id));
    if (council.length === size && living.length * 2 > size) return council;
  }
  return undefined;
}
