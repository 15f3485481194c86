// Makes the part of a node that keeps its blocks at their number of copies.

import { contentKinds } from "../../../../shared/upkeep/replication/contents.ts";
import { Activity } from "../../../engine/files/activity.ts";
import { blocksFolder } from "../../../platform/disk/disk_space.ts";
import { openTimeFile } from "../../../platform/disk/time_file.ts";
import { fetchBlock } from "../../../engine/blocks/pull.ts";
import {
  referenceFileAt,
  referenceFileName,
} from "../../../engine/upkeep/replication/references/reference_file.ts";
import { repairChannelLimits } from "../../../engine/upkeep/replication/repair_talk.ts";
import {
  createRepairService,
  type RepairService,
} from "../../../engine/upkeep/replication/repair_service.ts";
import type { NodeCatalog } from "./node_catalog.ts";
import type { NodeBlocks } from "./node_blocks.ts";
import { followRepairLimit } from "../../../engine/upkeep/replication/repair_limit.ts";
import type { EngineParts } from "../base/engine_parts.ts";

/** Connects repair, the scrub and the collector to the blocks and the catalog. */
export async function makeRepair(
  { config, network: { host, netmap, healthFile }, ...options }: EngineParts,
  {
    names: { catalog, records, recordUpkeep, sync },
    blocks: { watched, ports, directTabs },
    activity,
  }: {
    readonly names: NodeCatalog;
    readonly blocks: NodeBlocks;
    readonly activity: Activity;
  },
): Promise<RepairService> {
  const checkMark = await openTimeFile(`${blocksFolder(options.seat.lock.folder)}/checked`);
  return createRepairService({
    ...ports,
    store: watched,
    directTabs,
    catalog,
    activity,
    brake: options.disk.brake,
    records: () => contentKinds.reduce((sum, kind) => sum + catalog.count(kind), 0),
    keepMs: config.keepMs,
    retention: options.live.retention,
    trustedNow: catalog.clock.trusted,
    bytesPerSecond: config.repairRate ?? Infinity,
    poolBytesPerSecond: followRepairLimit(catalog),
    monotonic: () => performance.now(),
    channel: host.channel("repair", repairChannelLimits),
    checkMark,
    hasLostRecords: () => recordUpkeep.report() !== undefined,
    checkRecords: (signal) => recordUpkeep.checkAll(signal),
    referenceFile: referenceFileAt(`${options.seat.lock.folder}/${referenceFileName}`),
    identity: options.disk.identity,
    log: options.log,
    missingAtStart: watched.missingAtStart,
    badBlocksMemory: {
      saved: healthFile.read().badBlocks,
      save: (badBlocks) =>
        void healthFile.save({ badBlocks })
          .catch((error) => options.log.warn("health_not_saved", { error })),
    },
    lastCheckOf: (id) =>
      id === netmap.self ? checkMark.lastAt() : netmap.profileOf(id)?.report?.scrub?.lastAt ?? null,
    nameOf: netmap.nameOf,
    roster: netmap.roster,
    stateOf: netmap.stateOf,
    lacksNothing: netmap.lacksNothing,
    compareWith: (peer, signal) => sync.compareWith(peer, signal),
    fetchRecord: (key) => records.read(key),
    compare: () => sync.wake(),
    quietMs: options.quietMs,
    conditions: options.conditions,
    fetchInner: (cid, signal) => fetchBlock(ports, cid, { signal }),
  });
}
