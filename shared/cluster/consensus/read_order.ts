// Whom a read asks first (CONSENSUS.md P2). A majority is enough for most reads, so the others are
// asked only if it disagrees or does not answer soon, or if no majority seems alive.
//
// The nearest voters come first. Among equally near ones, a node prefers the same peers for all
// keys, so that many requests share a message. Each node starts with the ID after its own, which
// spreads the reads of a pool over all members.

import type { NodeId } from "../../base/ids.ts";
import type { Core } from "./consensus_core.ts";

/** Orders voters for a read: this node, then live voters by distance and by disk speed. */
export function readOrder(
  core: Pick<Core, "self" | "alive"> & { readonly paths: Pick<Core["paths"], "distanceMs"> },
  deciders: readonly NodeId[],
  lags: (id: NodeId) => boolean,
): readonly NodeId[] {
  const rank = (id: NodeId) => id === core.self ? 0 : core.alive.has(id) ? 1 : 2;
  const compare = (one: NodeId, other: NodeId) =>
    rank(one) - rank(other) || core.paths.distanceMs(one) - core.paths.distanceMs(other) ||
    Number(lags(one)) - Number(lags(other)) ||
    Number(one < core.self) - Number(other < core.self) || (one < other ? -1 : 1);
  const order = deciders.slice();
  // An insertion sort: sort() needs longer to begin than this needs for three.
  for (let end = 1; end < order.length; end++) {
    for (let at = end; at > 0; at--) {
      const [before, id] = [order[at - 1] as NodeId, order[at] as NodeId];
      if (compare(before, id) < 0) break;
      order[at - 1] = id;
      order[at] = before;
    }
  }
  return order;
}
