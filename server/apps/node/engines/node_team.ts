// Makes the parts of a node that syncing computers use: the change feed, and who is online.

import { fileKey } from "../../../../shared/files/file_record.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { NodeCatalog } from "./node_catalog.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import {
  changeChannelLimits,
  connectChangeChannel,
} from "../../../engine/team/changes/change_channel.ts";
import { ChangeFeed, type ChangeFeedPorts } from "../../../engine/team/changes/change_feed.ts";
import { unlessDamaged } from "../../../engine/names/catalog_damage.ts";
import { ChangeLog } from "../../../engine/names/change_log.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { Presence, presenceChannelLimits } from "../../../engine/team/computers/presence.ts";
import { isSplit } from "../../../engine/jobs/folders/split_folders.ts";
import type { Catalog } from "../../../engine/names/catalog.ts";

/** Starts the change log, and connects it to those of the other members. */
export async function makeChangeFeed(
  { disk, network: { self, host, netmap, keyring } }: EngineParts,
  names: NodeCatalog & Pick<ChangeFeedPorts, "assertReadable" | "own">,
): Promise<ChangeFeed> {
  const { catalog } = names;
  const source = {
    ...names,
    isSplit: (prefixes: readonly string[]) => isSplit(names.own, prefixes),
    changeLog: new ChangeLog(disk.database, disk.runs),
  };
  await source.changeLog.start();
  // The wall clock may have been set back while the node was stopped.
  for (const name of await source.changeLog.lastNames()) {
    const entry = await catalog.whenCached(() =>
      unlessDamaged(() => catalog.getAny(fileKey(name)))
    );
    if (entry !== undefined) catalog.clock.observe(entry.value.stamp);
  }
  const readPeer = connectChangeChannel(host.channel("changes", changeChannelLimits), source);
  const startedAt = Date.now();
  const offlineSince = (node: NodeId): number | undefined => {
    if (!netmap.roster()?.members.some(({ id }) => id === node)) return 0;
    if (!isGone(netmap.stateOf(node))) return undefined;
    return netmap.snapshot().find(({ id }) => id === node)?.lastSeenAt || startedAt;
  };
  return new ChangeFeed({
    ...source,
    self,
    offlineSince,
    now: Date.now,
    readPeer,
    cursorKeys: () => keyring.cursorKeys(),
  });
}

/** Shares with the other members which computers are connected. */
export function makePresence(
  { network: { self, host, netmap } }: EngineParts,
  catalog: Catalog,
): Presence {
  const peers = (): NodeId[] =>
    (netmap.roster()?.members ?? []).map(({ id }) => id)
      .filter((id) => id !== self && !isGone(netmap.stateOf(id)));
  return new Presence({ catalog, peers, channel: host.channel("presence", presenceChannelLimits) });
}
