// Makes the part of a node that keeps blocks and moves them between this node and its peers.

import { dhtReplication } from "../../../../shared/base/connection_limits.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { wholeCidOf } from "../../../../shared/blocks/shard_id.ts";
import { pointOf } from "../../../../shared/cluster/ring/points.ts";
import { atOwnPoint } from "../../../engine/blocks/store/own_point.ts";
import { createVerifiedStore } from "../../../engine/blocks/store/verified_store.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import {
  copyChannelLimits,
  createOrderSender,
  serveOrders,
} from "../../../engine/blocks/copy_orders.ts";
import { createDhtHolders } from "../../../engine/blocks/dht_holders.ts";
import { createDoubtingExchange } from "../../../engine/blocks/doubted_copies.ts";
import { createExtraCopies } from "../../../engine/blocks/extra_copies.ts";
import {
  quarantineUnreadable,
  type RepairService,
  watchLosses,
} from "../../../engine/upkeep/replication/repair_service.ts";
import { createBlockHasher } from "../../../engine/blocks/block_hash.ts";
import { HaveBatches } from "../../../engine/blocks/have_batches.ts";
import { createLinkPages } from "../../../engine/blocks/link.ts";
import { LeafParts } from "../../../engine/blocks/leaf_parts.ts";
import type { PullPorts } from "../../../engine/blocks/pull.ts";
import { LaggingPeers } from "../../../../shared/blocks/lagging_peers.ts";
import { createTransferShares } from "../../../engine/blocks/transfer_shares.ts";
import { BlockDriver } from "../../../engine/blocks/block_driver.ts";
import { makeDirectTabs, makeTabBlocks } from "./node_tabs.ts";
import type { EngineParts } from "../base/engine_parts.ts";

export type NodeBlocks = ReturnType<typeof makeBlocks>;

/** Connects the block store with peers and tabs. `repair` is called only after the start. */
export function makeBlocks(options: EngineParts, repair: () => RepairService) {
  const { config, log, disk: { blocks, buffers }, network: { host, netmap } } = options;
  const tabs = makeTabBlocks(host, () => driver);
  const ownPoint = () => pointOf(netmap.roster(), netmap.self);
  const orders = host.channel("copy", copyChannelLimits);
  const driver: BlockDriver = new BlockDriver({
    order: createOrderSender(orders),
    tabs,
    buffers,
    streams: host.streams,
    group: config.group,
    public: config.public,
    store: atOwnPoint(blocks, ownPoint),
    getPart: blocks.getPart,
    onFault: (peer, reason) => {
      log.debug("peer_fault", { peer, reason });
      tabs.offended(peer, reason);
    },
    onFailure: (error) => {
      log.warn("block_serve_failed", { error });
      quarantineUnreadable(watched, error).catch((cause) =>
        log.warn("quarantine_failed", { error: cause })
      );
    },
    onLie: (peer) => {
      log.warn("peer_lied", { peer });
      tabs.lied(peer);
    },
  });
  const watching = watchLosses(blocks, (cid, bytes) => {
    log.warn("block_quarantined", { cid, bytes });
    repair().lost(cid);
  });
  const watched = atOwnPoint(watching, ownPoint);
  if (blocks.missingAtStart > 0) {
    const help = "segment files are missing or truncated; their blocks will be fetched again";
    log.error("blocks_missing", { blocks: blocks.missingAtStart, help });
  }
  const { exchange, ring } = makeDoubting(options, { driver, repair });
  const ports = {
    ring,
    store: createVerifiedStore(watched),
    unchecked: watched,
    hash: createBlockHasher(() => performance.now()),
    getSummed: blocks.getSummed,
    getSmall: blocks.getSmall,
    parts: makeParts(options, { driver, repair }),
    exchange,
    clock: systemClock,
    extra: createExtraCopies({ ring, exchange: driver, tabs, clock: systemClock }),
    lagging: new LaggingPeers(),
    incoming: driver.incoming,
    shares: createTransferShares(options.disk.database.syncs),
    batches: new HaveBatches(),
    links: createLinkPages(),
    buffers,
    onWrongShard: (holder: NodeId, id: Cid) => {
      log.warn("shard_wrong", { holder, cid: wholeCidOf(id) });
      repair().check(holder, id).catch((error) => log.warn("shard_check_failed", { error }));
    },
  };
  serveOrders(orders, { ...ports, isRelayed: (peer) => driver.isRelayed(peer) });
  const isLarge = () =>
    ring.placement().members.length >= (config.largePoolNodes ?? dhtReplication + 1);
  const findHolders = createDhtHolders({ ...ports, providers: host.providers, isLarge });
  const directTabs = makeDirectTabs(options.network, tabs);
  const isServing = (lingerMs: number): boolean => driver.isTransferring(lingerMs);
  return { tabs, directTabs, watched, isServing, ports: { ...ports, findHolders } };
}

/** What reads small ranges of leaves. */
function makeParts(
  { disk: { blocks, buffers }, log }: EngineParts,
  { driver, repair }: { readonly driver: BlockDriver; readonly repair: () => RepairService },
): NonNullable<PullPorts["parts"]> {
  return {
    leaves: new LeafParts(buffers),
    ofSelf: blocks.getPart,
    ofPeer: (peer, part, ask) => driver.wantPart(peer, part, ask),
    onSuspect: (holder, cid) => {
      repair().check(holder, cid).catch((error) => log.warn("block_check_failed", { error }));
    },
  };
}

/** Blocks and nodes for the engines, without the copies of peers that sent wrong bytes. */
function makeDoubting(
  { network: { netmap }, log }: EngineParts,
  { driver, repair }: { readonly driver: BlockDriver; readonly repair: () => RepairService },
) {
  const doubting = createDoubtingExchange({
    exchange: driver,
    now: () => performance.now(),
    check: (peer, cid) => repair().check(peer, cid),
    onLiar: (peer) =>
      log.error("peer_lies", {
        peer,
        help: "this peer's copies are no longer trusted; remove it with skyring forget",
      }),
  });
  const isUsable = (id: NodeId) => netmap.isUsable(id) && !doubting.isLiar(id);
  return {
    exchange: { ...doubting, stop: () => driver.stop() },
    ring: { ...netmap, isUsable },
  };
}
