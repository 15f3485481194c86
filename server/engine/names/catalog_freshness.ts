// Makes listings complete. The local catalog may lack the newest changes of other nodes, so before
// a listing this node fetches what it lacks from a set of peers, usually with one small message
// each. For members outside that set, the peers and this node look up their recent votes instead.
//
// If a peer is late and another set can do without it, both attempts run, and the first to finish
// wins. Otherwise the listing keeps waiting for that peer.
//
// Callers share a round. A caller that arrives during a round waits for the next one, because the
// current one may have missed newer changes.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { ListingPlan } from "../../../shared/membership/listing_plan.ts";

/** The shortest wait for a peer before a second attempt starts without it. */
const hedgeMsMin = 250;
const roundMsMax = 30_000;

/** The outcome of asking a node for changes. `silent`: no response. `refused`: it may lack some. */
export type QueryResult = "done" | "silent" | "refused";

export interface FreshnessOptions {
  /** Chooses the fastest sufficient set of peers that avoids `excluded`, if there is one. */
  readonly plan: (excluded: ReadonlySet<NodeId>) => ListingPlan;
  /**
   * Fetches a peer's own changes, and the changes by `omitted` members that the peer voted on. An
   * undefined `peer` means this node. The promise never rejects.
   */
  readonly query: (peer: NodeId | undefined, omitted: readonly NodeId[]) => Promise<QueryResult>;
  /** Reports a peer that later rounds should avoid until it responds. */
  readonly onLate: (peer: NodeId) => void;
}

/**
 * Returns a function that waits for a round that starts after the call. It resolves with true if
 * the catalog then has every change that was acknowledged before. @throws as `plan` does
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
      // Delay the hedged attempt by its expected cost: twice the time that responses have taken.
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
