// Decides which members a listing queries for their newest changes. A majority of a name's voters
// has accepted each acknowledged change. So if fewer than a majority are omitted, at least one
// queried node knows that change.

import type { NodeId } from "../../base/ids.ts";
import { majority } from "../consensus/roster_change.ts";
import type { Liveness } from "./status.ts";

/** What this node knows about another member. */
export interface ListingPeer {
  readonly id: NodeId;
  readonly state: Liveness | undefined;
  /** Whether the peer missed the deadline of an earlier listing, and has not responded since. */
  readonly isSilent: boolean;
  /**
   * Whether a listing may skip querying this peer. True if the peer is outside the LAN, and other
   * members can report every change that this node has not yet received from the peer.
   */
  readonly isSkippable: boolean;
}

/** The members that a listing queries, and the members that it does not. */
export interface ListingPlan {
  readonly peers: readonly NodeId[];
  readonly omitted: readonly NodeId[];
  /** Whether `peers` and this node together know every acknowledged change. */
  readonly isSufficient: boolean;
}

/**
 * Chooses the peers that a listing queries. Together they must know every acknowledged change, and
 * nearby, responsive peers are preferred. If no set of peers suffices, it picks all responsive
 * ones.
 */
export function planListing(
  others: readonly ListingPeer[],
  { council, voters, excluded }: {
    readonly council: readonly NodeId[];
    /** The number of voters of each name. */
    readonly voters: number;
    readonly excluded: ReadonlySet<NodeId>;
  },
): ListingPlan {
  const planFor = (chosen: readonly ListingPeer[]): ListingPlan => {
    const omitted = others.filter((peer) => !chosen.includes(peer));
    const unheard = omitted.filter(({ state }) => state !== "alive").map(({ id }) => id);
    // A listing is complete only if a majority of the nodes that vote on the roster are alive.
    // Otherwise this node may be cut off, and the rest of the pool may have removed it.
    const heard = council.filter((id) => !unheard.includes(id));
    const isCovered = omitted.length < Math.max(2, majority(voters)) && chosen.length > 0 ||
      unheard.length === omitted.length;
    return {
      peers: chosen.map(({ id }) => id),
      omitted: omitted.map(({ id }) => id),
      isSufficient: isCovered && heard.length >= majority(council.length),
    };
  };
  const possible = others.filter(({ id, state }) =>
    !excluded.has(id) && (state === "alive" || state === "suspect")
  );
  const responsive = possible.filter(({ state, isSilent }) => state === "alive" && !isSilent);
  for (const chosen of [responsive.filter((peer) => !peer.isSkippable), responsive, possible]) {
    const plan = planFor(chosen);
    if (plan.isSufficient) return plan;
  }
  return planFor(responsive);
}
