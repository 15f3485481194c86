// Connects the parts that serve browser tabs: their connections, the blocks that they hold, and the
// blocks that they should take. The visitors of crowd links are wired here, too.

import { tabsMax } from "../../../shared/base/tab_limits.ts";
import { systemClock } from "../../platform/work/clock.ts";
import { Crowds } from "../../engine/access/links/crowds.ts";
import { RareBlocks, type RarePorts } from "../../engine/blocks/tabs/rare_blocks.ts";
import { TabBlocks } from "../../engine/blocks/tabs/tab_blocks.ts";
import { TabNames } from "../../engine/blocks/tabs/tab_names.ts";
import type { NodeNetwork } from "./node_network.ts";
import type { TabService } from "../../api/app/services.ts";
import type { BlockDriver } from "../../engine/blocks/block_driver.ts";
import type { Host } from "../../platform/net/host.ts";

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
  blocks: Omit<RarePorts, "clock" | "randomDigest">,
): TabService {
  const rare = new RareBlocks({
    ...blocks,
    clock: systemClock,
    randomDigest: () => crypto.getRandomValues(new Uint8Array(32)),
  });
  const names = new TabNames(() => performance.now());
  report.add(() => {
    const tabs = names.largest();
    return tabs.length === 0 ? {} : { tabs };
  });
  return {
    note: (news) => names.note(news),
    named: () => [
      ...names.largest(),
      ...netmap.aliveOthers().flatMap((id) => netmap.profileOf(id)?.report?.tabs ?? []),
    ],
    max: tabsMax,
    ticket: (peer) => host.issueTicket(peer),
    rare: (options) => rare.list(options),
    addresses: () => host.addresses(),
  };
}
