// Connects the parts that serve browser tabs: their connections, the blocks that they hold, and the
// blocks that they should take. The visitors of crowd links are wired here, too.

import { tabLateMs, tabsMax } from "../../../../shared/base/tab_limits.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { tabMark } from "../../../../shared/cluster/membership/tab_count.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { Crowds } from "../../../engine/access/links/crowds.ts";
import { DirectTabs } from "../../../engine/blocks/tabs/direct_tabs.ts";
import { RareBlocks, type RarePorts } from "../../../engine/blocks/tabs/rare_blocks.ts";
import { findMissing } from "../../../engine/blocks/tabs/missing_blocks.ts";
import { incompleteMembers } from "../../../engine/blocks/place.ts";
import { TabBlocks } from "../../../engine/blocks/tabs/tab_blocks.ts";
import { TabNames } from "../../../engine/blocks/tabs/tab_names.ts";
import type { NodeNetwork } from "../base/node_network.ts";
import type { TabService } from "../../../api/app/services.ts";
import type { BlockDriver } from "../../../engine/blocks/block_driver.ts";
import type { RepairService } from "../../../engine/upkeep/replication/repair_service.ts";
import type { Host } from "../../../platform/net/host/host.ts";

/** A page stops waiting before a tab counts as late, which would exclude it from repair. */
const pageWaitMs = tabLateMs / 2;

interface TabEngines extends Pick<RarePorts, "store" | "exchange"> {
  readonly tabs: TabBlocks;
  readonly directTabs: DirectTabs;
  readonly repair: Pick<RepairService, "replicasOf" | "sureReplicasOf" | "preloadReplicas">;
}

/** Tracks the connected tabs. `exchange` is called only after the network runs. */
export function makeTabBlocks(host: Host, exchange: () => BlockDriver): TabBlocks {
  const tabs = new TabBlocks({
    exchange: {
      want: (peer, cid, options) => exchange().want(peer, cid, options),
      have: (peer, cids, options) => exchange().have(peer, cids, options),
    },
    clock: systemClock,
    drop: (tab, reason) => host.punish(tab, reason),
  });
  host.onPeer((event) => {
    if (event.kind === "admitted" && event.role === "tab") tabs.add(event.id);
    if (event.kind === "gone") tabs.remove(event.id);
  });
  return tabs;
}

/** The tabs that repair may use beside the nodes. */
export function makeDirectTabs(
  { host, directSockets }: Pick<NodeNetwork, "host" | "directSockets">,
  tabs: TabBlocks,
): DirectTabs {
  const connected = (): ReadonlySet<NodeId> => {
    const all = host.peers().filter(({ role }) => role === "tab");
    const indirect = all.filter(({ address }) => !directSockets.has(address));
    return new Set(all.map(({ id }) => id)).difference(new Set(indirect.map(({ id }) => id)));
  };
  return new DirectTabs({ tabs, connected, clock: systemClock });
}

/** The rooms of crowd links. Their counts reach the other nodes in this node's report. */
export function makeCrowds({ netmap, report }: Pick<NodeNetwork, "netmap" | "report">): Crowds {
  const crowds = new Crowds({
    now: () => performance.now(),
    elsewhere: () =>
      netmap.aliveOthers().flatMap((id) => netmap.profileOf(id)?.report?.crowds ?? []),
  });
  report.add(() => {
    const counts = crowds.forReport();
    return counts.length === 0 ? {} : { crowds: counts };
  });
  return crowds;
}

/** What the HTTP routes of tabs need. */
export function makeTabService(
  { host, netmap, report }: Pick<NodeNetwork, "host" | "netmap" | "report">,
  { tabs, directTabs, store, exchange, repair }: TabEngines,
): TabService {
  const { replicasOf, sureReplicasOf, preloadReplicas } = repair;
  const ports = { store, exchange, ring: netmap, preloadReplicas, clock: systemClock };
  const rare = new RareBlocks({
    ...ports,
    replicasOf,
    randomDigest: () => crypto.getRandomValues(new Uint8Array(32)),
  });
  const names = new TabNames(() => performance.now());
  report.add(() => {
    const [named, sent] = [names.largest(), names.sent()];
    return { ...named.length > 0 && { tabs: named }, ...sent.length > 0 && { tabsSent: sent } };
  });
  return {
    missing: async (cids) => ({
      cids: await findMissing({ ...ports, replicasOf: sureReplicasOf }, cids),
      isComplete: netmap.roster() !== undefined && incompleteMembers(netmap).length === 0 &&
        netmap.alive().every((id) => netmap.profileOf(id)?.blocks.wanted === 0),
    }),
    note: (news) => names.note(news),
    named: () => [
      ...names.largest(),
      ...netmap.aliveOthers().flatMap((id) => netmap.profileOf(id)?.report?.tabs ?? []),
    ],
    markOf: (session) => names.markOf(session),
    sent: () => [
      ...names.sent(),
      ...(netmap.roster()?.members ?? []).filter(({ id }) => id !== netmap.self)
        .flatMap(({ id }) => netmap.profileOf(id)?.report?.tabsSent ?? []),
    ],
    holdings: async (cids) => {
      if (tabs.available().length === 0) return [];
      const holdings = await directTabs.holdings(cids, AbortSignal.timeout(pageWaitMs));
      return holdings.map(({ tab, held }) => ({ mark: tabMark(tab), held }));
    },
    max: tabsMax,
    ticket: (peer, lifeMs) => host.issueTicket(peer, lifeMs),
    rare: (options) => rare.list(options),
    addresses: () => host.addresses(),
  };
}
