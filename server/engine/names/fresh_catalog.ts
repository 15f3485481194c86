// Connects the freshness check of listings to a node's membership, peer timing and catalog.
// listing_plan.ts chooses the peers, and catalog_freshness.ts schedules the queries.

import { hasCode } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import { listingStallMs } from "../../../shared/base/limits.ts";
import { type ListingPlan, planListing } from "../../../shared/cluster/membership/listing_plan.ts";
import { isGone } from "../../../shared/cluster/membership/status.ts";
import { voterCount } from "../../../shared/cluster/ring/voters.ts";
import type { StreamPort } from "../../platform/net/stream_port.ts";
import { unlessStalled } from "../../platform/net/streams/timing_driver.ts";
import type { Log } from "../../platform/work/log.ts";
import type { Netmap } from "../cluster/membership/netmap.ts";
import type { Reach } from "../cluster/membership/reach.ts";
import type { Catalog } from "./catalog.ts";
import { createFreshness, type QueryResult } from "./catalog_freshness.ts";
import type { CatalogRecovery } from "./catalog_recovery.ts";
import type { CatalogSync, CatalogSyncOptions } from "./catalog_sync.ts";
import type { FreshCatalog } from "./fresh_page.ts";
import { type RenameTargetPorts, RenameTargets } from "./rename_targets.ts";

interface FreshCatalogPorts extends Pick<CatalogSyncOptions, "settle">, RenameTargetPorts {
  readonly netmap: Netmap;
  readonly reach: Reach;
  readonly streams: Pick<StreamPort, "timing" | "onPeer">;
  /**
   * The latest version (epoch) of the pool's node list for which every voter has finished taking
   * over its assigned ring slots.
   */
  readonly settledEpoch: () => number;
  readonly log: Log;
  readonly sync: CatalogSync;
  readonly catalog: RenameTargetPorts["catalog"] & Pick<Catalog, "settled" | "failures" | "era">;
}

/** Creates the FreshCatalog of a node. */
export function createFreshCatalog(ports: FreshCatalogPorts): FreshCatalog {
  const { netmap, reach, log, sync, catalog, streams: { timing } } = ports;
  const onLate = (peer: NodeId) => reach.doubt(peer, (signal) => sync.ping(peer, signal));
  netmap.onEvent((event) => {
    if (event.kind === "relayed") onLate(event.id);
  });
  const coverage = trackCoverage(ports);

  function plan(excluded: ReadonlySet<NodeId>): ListingPlan {
    const { self } = netmap;
    const roster = netmap.roster() ?? { members: [], council: [] };
    // A listing need not query a distant peer, because the nodes that voted on that peer's changes
    // remember them.
    const others = roster.members.filter(({ id }) => id !== self).map(({ id }) => ({
      id,
      state: netmap.stateOf(id),
      isSilent: reach.isSilent(id),
      isSkippable: timing.distanceMs(id) > 0 && coverage.has(id),
    }));
    return planListing(others, { council: roster.council, voters: voterCount(roster), excluded });
  }

  async function queryPeer(peer: NodeId, omitted: readonly NodeId[]): Promise<void> {
    const confirm = coverage.begin(peer);
    await unlessStalled({ timing, peer, baseMs: listingStallMs }, async (signal) => {
      if (omitted.length > 0) await sync.settleAt(peer, omitted, signal);
      await sync.catchUp(peer, signal);
    });
    confirm();
  }

  async function query(peer: NodeId | undefined, omitted: readonly NodeId[]): Promise<QueryResult> {
    if (peer !== undefined && timing.isStalled(peer, listingStallMs)) return "silent";
    try {
      if (peer !== undefined) await queryPeer(peer, omitted);
      else if (omitted.length > 0) await ports.settle(omitted);
      return "done";
    } catch (error) {
      log.debug("list_not_fresh", { peer, error });
      return hasCode(error, "timeout", "unreachable") ? "silent" : "refused";
    }
  }

  const refresh = createFreshness({ plan, query, onLate });
  return async (isNeeded) => {
    const { failures } = catalog;
    const lacksOffers = netmap.roster()?.members.some(({ offers }) => offers === true);
    const maySkip = netmap.aliveOthers().some((id) =>
      timing.distanceMs(id) > 0 && coverage.has(id)
    );
    using targets = new RenameTargets(ports);
    let isFresh = await refresh();
    if (!isFresh && maySkip) {
      // The refresh may have failed because it skipped distant members, and the other nodes did not
      // know all their changes. Retry, and query the distant members directly.
      coverage.clear();
      isFresh = await refresh();
    }
    if (await isNeeded?.() ?? true) {
      await catalog.settled();
      isFresh &&= await targets.fetch();
    }
    return isFresh && failures === catalog.failures && !lacksOffers;
  };
}

interface SurvivorPorts extends Pick<FreshCatalogPorts, "netmap" | "sync" | "catalog"> {
  readonly freshCatalog: FreshCatalog;
  readonly recovery: Pick<CatalogRecovery, "isComplete">;
}

/**
 * Updates the catalog even if a refresh would need voters that are dead.
 * @returns whether it now has every name that the remaining members know
 */
export async function syncWithSurvivors(
  { freshCatalog, netmap, sync, catalog, recovery }: SurvivorPorts,
  signal: AbortSignal,
): Promise<boolean> {
  if (await freshCatalog()) return true;
  const { failures } = catalog;
  const survivors = netmap.placement().members.filter(({ id }) => !isGone(netmap.stateOf(id)));
  // After a crash or a merge of pools, some names are not in any catalog yet.
  const lacksNames = !recovery.isComplete || survivors.some(({ offers }) => offers === true);
  const peers = survivors.filter(({ id }) => id !== netmap.self);
  const results = await Promise.allSettled(peers.map(({ id }) => sync.compareWith(id, signal)));
  await catalog.settled();
  return !lacksNames && failures === catalog.failures &&
    results.every(({ status }) => status === "fulfilled");
}

/**
 * Tracks which peers need not be queried before a listing. Once a peer has been queried, its later
 * changes can be found in other nodes' recent votes. But a voter that joins or restarts may lack
 * those votes, so every peer must then be queried once more.
 */
function trackCoverage({ streams, netmap, catalog, settledEpoch }: FreshCatalogPorts) {
  const queriedIn = new Map<NodeId, string>();
  let connections = 0;
  streams.onPeer((event) => {
    if (event.kind === "admitted" && event.role === "member") connections += 1;
    if (event.kind === "gone") queriedIn.delete(event.id);
  });
  const basis = () => `${netmap.roster()?.epoch} ${connections} ${catalog.era} ${catalog.failures}`;
  return {
    has: (peer: NodeId): boolean => queriedIn.get(peer) === basis(),
    clear: (): void => queriedIn.clear(),
    /**
     * Call this before querying a peer for its changes. Call the returned function if the query
     * succeeds, so that later listings may skip the peer.
     */
    begin(peer: NodeId): () => void {
      const began = basis();
      const counts = queriedIn.get(peer) !== began && settledEpoch() === netmap.roster()?.epoch;
      return () => void (counts && queriedIn.set(peer, began));
    },
  };
}
