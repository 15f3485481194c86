// Collects what the overview's lanes show. The map of blocks costs a query to each node, so it is
// read again only when a node's figures have changed, and a poll never waits long for it.

import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { wholeCidOf } from "../../../../shared/blocks/shard_id.ts";
import type { NamedTab } from "../../../../shared/cluster/membership/node_report.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { TabBlockMap } from "../../../../shared/peer/tab_copies.ts";
import type { BlockMap } from "../../../../shared/upkeep/replication/block_map.ts";
import type { LanesView } from "../../../../web/pages/pool/overview/lanes.tsx";
import { within } from "../../../platform/work/until_aborted.ts";
import type { Services } from "../../app/services.ts";
import { canSeed } from "../../app/tab_bundle.ts";
import { sessionOf } from "../../rest/pool/tab_api.ts";

interface Mapped {
  readonly map: BlockMap | undefined;
  readonly ofTabs: readonly TabBlockMap[];
}

/** The age of a map before it is read again: if figures have changed, and in any case. */
const keptMs = { changed: 1_000, unchanged: 15_000 } as const;
/** After this time, a poll shows the previous map. */
const waitMs = 300;

/** Returns a function that reads the lanes for a request. */
export function createLaneReader(services: Services): (request: Request) => Promise<LanesView> {
  const { tabs, now } = services;
  let mapped: Mapped = { map: undefined, ofTabs: [] };
  let last = { figures: "", at: -Infinity };
  let reading: Promise<void> | undefined;
  return async (request) => {
    const nodes = services.nodes();
    const connected = connectedTabs(nodes, tabs.named());
    const figures = JSON.stringify([
      nodes.map(({ id, state, epoch, blocks }) => [id, state, epoch, blocks]),
      connected,
    ]);
    const dueMs = figures === last.figures ? keptMs.unchanged : keptMs.changed;
    if (reading === undefined && Math.abs(now() - last.at) >= dueMs) {
      last = { figures, at: now() };
      reading = readMap(services, nodes).then((fresh) => void (mapped = fresh))
        .finally(() => reading = undefined);
    }
    if (reading !== undefined) await within(reading, waitMs);
    const session = sessionOf(request, services);
    const ownMark = session === undefined ? undefined : tabs.markOf(session);
    const sent = Map.groupBy(tabs.sent(), ({ mark }) => mark);
    return {
      map: mapped.map,
      canSeed: canSeed(),
      tabs: connected.map((tab) => ({
        ...tab,
        isOwn: tab.mark === ownMark,
        sent: Math.max(0, ...(sent.get(tab.mark) ?? []).map(({ blocks }) => blocks)),
        held: mapped.ofTabs.find(({ mark }) => mark === tab.mark)?.held,
      })),
    };
  };
}

async function readMap(
  { blockMap, tabs }: Services,
  nodes: readonly NodeSnapshot[],
): Promise<Mapped> {
  const wantedOf = (id: string) => nodes.find((node) => node.id === id)?.blocks.wanted ?? 0;
  const map = await undefinedIf(isSkyringError, blockMap(wantedOf));
  const cids = map?.kind === "blocks" ? map.blocks.map(({ cid }) => wholeCidOf(cid)) : [];
  return { map, ofTabs: await tabs.holdings(cids) };
}

/** The named tabs that are still connected to some node, the largest first. */
function connectedTabs(nodes: readonly NodeSnapshot[], named: readonly NamedTab[]): NamedTab[] {
  const sketches = nodes.filter(({ state }) => state === "alive").flatMap(({ tabs }) => tabs ?? []);
  // A node with many tabs does not list them all.
  const isThere = ({ mark }: NamedTab) =>
    sketches.some(({ count, marks }) => marks.includes(mark) || count > marks.length);
  return [...new Map(named.filter(isThere).map((tab) => [tab.mark, tab])).values()]
    .sort((one, other) => other.blocks - one.blocks || one.mark - other.mark);
}
