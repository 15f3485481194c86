// Whom a read asks first (CONSENSUS.md P2). A majority is enough for most reads, so the others are
// asked only if it disagrees or does not answer soon, or if no majority seems alive.
//
// A node prefers the same peers for all keys, so that many questions share a message. Each node
// begins with the id after its own, which spreads the reads of a pool over all members.

import type { NodeId } from "../base/ids.ts";
import type { Core } from "./consensus_core.ts";

/** Deciders in the order in which a read asks them: this node, then those that seem alive. */
export function readOrder(
  core: Pick<Core, "self" | "alive">,
  deciders: readonly NodeId[],
): readonly NodeId[] {
  const rank = (id: NodeId) =>
    id === core.self ? 0 : (core.alive.has(id) ? 1 : 3) + (id > core.self ? 0 : 1);
  const order = deciders.slice();
  // An insertion sort: sort() needs longer to begin than this needs for three.
  for (let end = 1; end < order.length; end++) {
    for (let at = end; at > 0; at--) {
      const [before, id] = [order[at - 1] as NodeId, order[at] as NodeId];
      if ((rank(before) - rank(id) || (before < id ? -1 : 1)) < 0) break;
      order[at - 1] = id;
      order[at] = before;
    }
  }
  return order;
}
