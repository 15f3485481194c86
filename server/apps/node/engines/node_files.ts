// Provides the engines, rules and settings on which the pool of a node runs.

import { linkHooksOf } from "../../../engine/access/links/linked_files.ts";
import { Activity } from "../../../engine/files/activity.ts";
import { assertRoom, assertRoster } from "../../../engine/files/readiness.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { findAuthor } from "../../../engine/access/people/authors.ts";
import { sampleFile } from "../../../engine/jobs/undo/change_grading.ts";
import { Holds } from "../../../engine/jobs/undo/holds.ts";
import { KnownRenames } from "../../../engine/jobs/folders/rename_records.ts";
import { OwnRecords } from "../../../engine/files/own/own_records.ts";
import { knownPolicies } from "../../../engine/upkeep/policies/policy_table.ts";
import type { RepairService } from "../../../engine/upkeep/replication/repair_service.ts";
import { createBucketRules } from "../../../engine/files/buckets/bucket_rules.ts";
import type { NodeCatalog } from "./node_catalog.ts";
import type { NodeBlocks } from "./node_blocks.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import type { Accounts } from "../../../engine/access/people/accounts.ts";
import { waitUntilResumed } from "../../../engine/cluster/membership/netmap.ts";
import {
  type EarlyPurge,
  earlyPurgeRecords,
} from "../../../../shared/upkeep/health/early_purge.ts";
import { frozenFeature, privatePastFeature } from "../../../../shared/base/version.ts";
import type { FeatureSwitch } from "../../../engine/files/pool_ports.ts";

/** What the pool is made of. */
export type NodeFiles = ReturnType<typeof makeFiles>;

/** The parts that the pool runs on. The functions must not be called before the node starts. */
interface FileParts {
  readonly names: NodeCatalog;
  readonly blocks: NodeBlocks["ports"];
  readonly repair: RepairService;
  readonly activity: Activity;
  readonly own: () => OwnRecords;
  readonly accounts: () => Accounts;
}

/** How long requests wait for the first roster after a start. */
const joinMsMax = 10_000;

/** Builds the pool's rules, and collects them with its parts. */
export function makeFiles(options: EngineParts, parts: FileParts) {
  const { config, live, seat, disk, network: { netmap, clock, features, sleptMs } } = options;
  const { names: { catalog, records, freshCatalog, recovery }, blocks, repair, activity, own } =
    parts;
  const { retention } = live;
  const joinsUntil = performance.now() + joinMsMax;
  const policies = knownPolicies({
    catalog,
    useFeature: (name, signal) => features.use(name, signal),
  });
  const { linkedUntil, relocateLinks } = linkHooksOf(own);
  const switchOf = (feature: string): FeatureSwitch => ({
    isOn: () => features.isOn(feature),
    enable: () => features.use(feature, new AbortController().signal),
  });
  return {
    ...blocks,
    catalog,
    records,
    freshCatalog,
    activity,
    policies,
    holds: makeHolds(options, parts),
    buckets: createBucketRules({ catalog, freshCatalog, own, lockMsMax: config.lockMsMax }),
    renames: new KnownRenames({ catalog, own, now: clock.now, retention }),
    linkedUntil,
    relocateLinks,
    reportPurge: purgeReporter(options, own),
    privatePast: switchOf(privatePastFeature),
    frozen: switchOf(frozenFeature),
    leaseContent: repair.leaseContent,
    measureUnused: repair.measureUnused,
    replicas: () => live.get("replicas"),
    policyReplicas: () => policies.table().get("")?.replicas,
    retention,
    nodeName: seat.name,
    now: clock.now,
    trustedNow: clock.trusted,
    sleptMs,
    timings: options.timings,
    async assertReadable(): Promise<void> {
      await assertRoster(netmap, joinsUntil);
      await recovery.assertAttempted();
      await waitUntilResumed(netmap);
    },
    assertWritable: options.assertWritable,
    assertRoom: (contentLength: number | undefined) =>
      assertRoom(contentLength ?? 0, {
        use: disk.blocks.use(),
        isDiskFull: disk.blocks.isDiskFull(),
        netmap,
      }),
  };
}

function makeHolds(
  { live, network: { netmap, clock, keyring, accessKeys: poolKeys } }: EngineParts,
  { names: { catalog }, blocks, own, accounts }: FileParts,
): Holds {
  const capacity = () => {
    const members = netmap.roster()?.members ?? [];
    const copies = Math.max(1, Math.min(live.get("replicas"), members.length));
    return members.reduce((sum, member) => sum + member.capacity, 0) / copies;
  };
  const formerKeys = () => keyring.formerKeys();
  return new Holds({
    catalog,
    capacity,
    clock: systemClock,
    now: clock.now,
    own,
    sample: (file) => sampleFile(blocks, file),
    callerOf: async (author) =>
      (await findAuthor(
        { own: own(), accounts: accounts(), poolKeys, formerKeys, now: Date.now },
        author,
      ))?.caller,
  });
}

function purgeReporter(
  { log }: EngineParts,
  own: () => OwnRecords,
): (purge: EarlyPurge) => Promise<void> {
  return async (purge) => {
    const { ageMs, isFull, quotaFolder, isTrash } = purge;
    if (quotaFolder === undefined) log.warn("retention_shortened", { ageMs, isFull });
    const id = quotaFolder === undefined ? "last" : `${isTrash ? "trash" : "quota"}-${quotaFolder}`;
    // A pool that is too full for this record must still be able to free space.
    await own().change(earlyPurgeRecords, { id, edit: () => purge })
      .catch((error) => log.warn("purge_not_recorded", { error }));
  };
}
