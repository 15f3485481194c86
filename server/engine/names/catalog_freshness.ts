// Brings the local catalog up to date before a listing. In one refresh, called a round, this node
// fetches the changes that it lacks from a set of peers, usually with one small message each. The
// changes made by the remaining members are found in the recent consensus votes of those peers and
// of this node.
//
// If a peer is slow and a different set of peers would suffice, that set is queried too, and the
// first set to finish wins. Otherwise the listing keeps waiting for the slow peer.
//
// Concurrent listings share a round. A listing that starts during a round waits for the next one,
// because the current round may have missed newer changes.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { ListingPlan } from "../../../shared/cluster/membership/listing_plan.ts";

/** The minimum time that a catalog refresh waits for a slow peer before also trying other peers. */
const hedgeMsMin = 250;
const roundMsMax = 30_000;

/**
 * The outcome of asking a node for catalog changes. `silent`: the node did not respond. `refused`:
 * the query failed for another reason, so changes may be missing.
 */
export type QueryResult = "done" | "silent" | "refused";

export interface FreshnessOptions {
  /** Chooses the fastest peers that together know every change, avoiding `excluded` if possible. */
  readonly plan: (excluded: ReadonlySet<NodeId>) => ListingPlan;
  /**
   * Fetches two kinds of catalog changes from `peer`: its own, and those that the `omitted` nodes
   * proposed and `peer` voted on. The `omitted` nodes then need not be queried. An undefined `peer`
   * means this node. The promise never rejects.
   */
  readonly query: (peer: NodeId | undefined, omitted: readonly NodeId[]) => Promise<QueryResult>;
  /** Called when a peer is slow, so that later catalog refreshes avoid it until it responds. */
  readonly onLate: (peer: NodeId) => void;
}

/**
 * Returns a function that refreshes the local catalog from peers. That function resolves with true
 * if the catalog now has every change that the pool acknowledged before the call.
 * @throws as `plan` does
 */
export function createFreshness(options: FreshnessOptions): () => Promise<boolean> {
  let running = Promise.resolve(true);
  let next: Promise<boolean> | undefined;
  return () => {
    const begin = () => {
      next = undefined;
      running = runRound(options);
      return running;
    };
    next ??= running.then(begin, begin); // the callers of a failed round have received its error
    return next;
  };
}

async function runRound({ plan, query, onLate }: FreshnessOptions): Promise<boolean> {
  const first = plan(new Set());
  const result = Promise.withResolvers<boolean>();
  const excluded = new Set<NodeId>();
  const limit = setTimeout(() => result.resolve(false), roundMsMax);
  let hedgeTimer: ReturnType<typeof setTimeout> | undefined;
  let [running, isOver] = [0, false];

  async function attempt({ peers, omitted, isSufficient }: ListingPlan): Promise<void> {
    const beganAt = performance.now();
    const missing = new Set(peers);
    let isHedged = false;
    const hedge = () => {
      if (isOver || isHedged || missing.size === 0) return;
      const other = plan(excluded.union(missing));
      if (!other.isSufficient) return;
      isHedged = true;
      for (const peer of missing) {
        excluded.add(peer);
        onLate(peer);
      }
      attempt(other).catch(result.reject);
    };
    const scheduleHedge = () => {
      if (isOver || isHedged) return;
      clearTimeout(hedgeTimer);
      // Before trying other peers, wait twice as long as the responses so far have taken. That is
      // about how long a query of other peers would take.
      const tookMs = performance.now() - beganAt;
      if (missing.size > 0) {
        hedgeTimer = setTimeout(hedge, Math.max(hedgeMsMin - tookMs, 2 * tookMs));
      }
    };
    running += 1;
    scheduleHedge();
    const results = await Promise.all([undefined, ...peers].map(async (peer) => {
      const outcome = await query(peer, omitted);
      if (peer === undefined) return outcome;
      if (outcome === "silent") onLate(peer);
      else missing.delete(peer);
      scheduleHedge();
      return outcome;
    }));
    if (results.every((outcome) => outcome === "done")) return result.resolve(isSufficient);
    hedge();
    if (--running === 0) result.resolve(false);
  }

  try {
    attempt(first).catch(result.reject);
    return await result.promise;
  } finally {
    isOver = true;
    clearTimeout(limit);
    clearTimeout(hedgeTimer);
  }
}
