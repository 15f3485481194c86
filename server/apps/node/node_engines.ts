// Makes the engines of a node over its disk and network, and the pool that the API uses.

import { fileKey } from "../../../shared/files/file_record.ts";
import { createLinkedFiles, linkHooksOf } from "../../engine/access/links/linked_files.ts";
import { dialAddressesOf } from "../../platform/net/http_address.ts";
import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import type { VerifiableStore } from "../../../shared/blocks/block_store.ts";
import { contentKinds } from "../../../shared/upkeep/replication/contents.ts";
import { createPoolRecords, type PoolRecords } from "../../engine/upkeep/rescue/pool_records.ts";
import { Activity } from "../../engine/files/activity.ts";
import { Imports } from "../../engine/files/imports.ts";
import { assertRoom, assertRoster } from "../../engine/files/readiness.ts";
import { type Holders, sourcesOf } from "../../engine/blocks/holders.ts";
import { systemClock } from "../../platform/work/clock.ts";
import { blocksFolder } from "../../platform/disk/disk_space.ts";
import { openTimeFile } from "../../platform/disk/time_file.ts";
import { createKeys, type Keys } from "../../engine/files/keys/keys.ts";
import { Mesh } from "../../engine/cluster/membership/mesh.ts";
import type { Pool } from "../../engine/files/pool.ts";
import { findAuthor } from "../../engine/access/people/authors.ts";
import { sampleFile } from "../../engine/jobs/undo/change_grading.ts";
import { Holds, type HoldsPorts } from "../../engine/jobs/undo/holds.ts";
import { createPool } from "../../engine/files/pool_service.ts";
import { createFindContents } from "../../engine/access/links/kept_contents.ts";
import type { LinkEngine } from "../../engine/access/links/link_records.ts";
import { accessRules } from "../../engine/access/people/directory.ts";
import { KnownRenames } from "../../engine/jobs/folders/rename_records.ts";
import { OwnRecords } from "../../engine/files/own/own_records.ts";
import { Converter } from "../../engine/upkeep/policies/converter.ts";
import { type KnownPolicies, knownPolicies } from "../../engine/upkeep/policies/policy_table.ts";
import { fetchBlock } from "../../engine/blocks/pull.ts";
import {
  referenceFileAt,
  referenceFileName,
} from "../../engine/upkeep/replication/references/reference_file.ts";
import { repairChannelLimits } from "../../engine/upkeep/replication/repair_talk.ts";
import {
  createRepairService,
  type RepairService,
} from "../../engine/upkeep/replication/repair_service.ts";
import { type Buckets, createBucketRules } from "../../engine/files/buckets/bucket_rules.ts";
import { type WantedBuckets, wantedBuckets } from "../../engine/files/buckets/wanted_buckets.ts";
import { createSets, type Sets } from "../../engine/files/sets/set_service.ts";
import { setChannelLimits } from "../../engine/files/sets/set_talk.ts";
import type { TabBlocks } from "../../engine/blocks/tabs/tab_blocks.ts";
import { makeRing } from "./node_ring.ts";
import type { ChordNode } from "../../engine/cluster/chord/chord_node.ts";
import { makeCatalog, type NodeCatalog } from "./node_catalog.ts";
import { makeBlocks, type NodeBlocks } from "./node_blocks.ts";
import { followRepairLimit } from "../../engine/upkeep/replication/repair_limit.ts";
import type { EngineParts } from "./engine_parts.ts";
import type { Accounts } from "../../engine/access/people/accounts.ts";
import { makeAccounts } from "./node_accounts.ts";
import {
  changeChannelLimits,
  connectChangeChannel,
} from "../../engine/team/changes/change_channel.ts";
import { ChangeFeed, type ChangeFeedPorts } from "../../engine/team/changes/change_feed.ts";
import { ChangeLog } from "../../engine/names/change_log.ts";
import { isGone } from "../../../shared/cluster/membership/status.ts";
import { waitUntilResumed } from "../../engine/cluster/membership/netmap.ts";
import { Presence, presenceChannelLimits } from "../../engine/team/computers/presence.ts";
import type { PoolCredentials } from "../../../shared/cluster/membership/pool_choice.ts";
import { readHomeFolders } from "./home_folders.ts";
import { isSplit } from "../../engine/jobs/folders/split_folders.ts";
import type { PoolPorts } from "../../engine/files/pool_ports.ts";
import { type EarlyPurge, earlyPurgeRecords } from "../../../shared/upkeep/health/early_purge.ts";
import { privatePastFeature } from "../../../shared/base/version.ts";

export interface NodeEngines extends NodeCatalog {
  readonly store: VerifiableStore;
  /** The same blocks without verification. It reports those that it quarantines to repair. */
  readonly blockFiles: NodeBlocks["watched"];
  readonly activity: Activity;
  readonly exchange: NodeBlocks["ports"]["exchange"];
  readonly tabs: TabBlocks;
  readonly directTabs: NodeBlocks["directTabs"];
  readonly mesh: Mesh;
  readonly chord: ChordNode;
  readonly repair: RepairService;
  readonly pool: Pool;
  /** Also reaches the pool's own records. It must not become part of `Services`. */
  readonly wholePool: Pool;
  /** What the pool is made of. */
  readonly files: PoolPorts & Required<Pick<PoolPorts, "reportPurge">> & { readonly holds: Holds };
  readonly buckets: Buckets;
  readonly own: OwnRecords;
  readonly policies: KnownPolicies;
  readonly converter: Converter;
  readonly wantedBuckets: WantedBuckets;
  readonly accounts: Accounts;
  readonly links: LinkEngine;
  readonly poolRecords: PoolRecords;
  readonly sets: Sets;
  readonly keys: Keys;
  readonly changes: ChangeFeed;
  readonly presence: Presence;
  /** The answering nodes that hold each block. */
  readonly holdersOf: (cids: readonly Cid[]) => Promise<Holders>;
}

/** How long requests wait for the first roster after a start. */
const joinMsMax = 10_000;

/** Makes the engines. @throws as Catalog.open() */
export async function makeEngines(options: EngineParts): Promise<NodeEngines> {
  const { config, network, conditions } = options;
  const activity = await makeActivity(options);
  const named = await makeCatalog(options);
  const { ports, watched, ...tabParts } = makeBlocks(options, () => repair);
  const repair = await makeRepair(options, { named, ports, watched, ...tabParts, activity });
  const joinsUntil = performance.now() + joinMsMax;
  const { useFeature, isFeatureKnown, privatePast } = featurePorts(network);
  const policies = knownPolicies({ catalog: named.catalog, useFeature });
  const service = {
    ...ports,
    ...named,
    activity,
    replicas: () => options.live.get("replicas"),
    trustedNow: network.clock.trusted,
    policyReplicas: () => policies.table().get("")?.replicas,
    async assertReadable() {
      await assertRoster(network.netmap, joinsUntil);
      await named.recovery.assertAttempted();
      await waitUntilResumed(network.netmap);
    },
    assertWritable: options.assertWritable,
    assertRoom: (contentLength: number | undefined) =>
      assertRoom(contentLength ?? 0, {
        use: options.disk.blocks.use(),
        isDiskFull: options.disk.blocks.isDiskFull(),
        netmap: network.netmap,
      }),
  };
  const [{ lockMsMax }, { retention }] = [config, options.live];
  const files = {
    ...service,
    policies,
    holds: makeHolds(options, { ...named, ports, engines: () => ({ own, accounts }) }),
    buckets: createBucketRules({ ...named, own: () => own, lockMsMax }),
    ...linkHooksOf(() => own),
    reportPurge: purgeReporter(options, () => own),
    renames: new KnownRenames({ ...named, own: () => own, now: network.clock.now, retention }),
    privatePast,
    nodeName: options.seat.name,
    sleptMs: network.sleptMs,
    leaseContent: repair.leaseContent,
    measureUnused: repair.measureUnused,
    retention,
    now: network.clock.now,
    timings: options.timings,
  };
  const wholePool = createPool({ ...files, isOwn: true });
  const own: OwnRecords = new OwnRecords(wholePool, { ...named, useFeature, isFeatureKnown });
  const accounts: Accounts = makeAccounts(options, { ...named, own });
  const pool = createPool({ ...files, ...accessRules(accounts) });
  return {
    ...named,
    store: ports.store,
    blockFiles: watched,
    activity,
    exchange: ports.exchange,
    ...tabParts,
    repair,
    mesh: makeMesh(options),
    chord: makeRing(options),
    pool,
    wholePool,
    files,
    own,
    buckets: files.buckets,
    policies,
    converter: new Converter(files),
    wantedBuckets: wantedBuckets(config.buckets, { pool, own, now: Date.now, conditions }),
    accounts,
    links: makeLinks(files, wholePool),
    poolRecords: createPoolRecords({ ...files, pool, useFeature }),
    sets: createSets({ ...service, channel: network.host.channel("sets", setChannelLimits) }),
    keys: createKeys({ ...service, members: () => network.netmap.roster()?.members.length ?? 0 }),
    changes: await makeChangeFeed(options, { ...service, own }),
    presence: makePresence(options, named),
    holdersOf: (cids) => sourcesOf(ports, cids),
  };
}

async function makeChangeFeed(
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
    const entry = await catalog.whenCached(() => catalog.getAny(fileKey(name)));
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

function makePresence(
  { network: { self, host, netmap } }: EngineParts,
  { catalog }: NodeCatalog,
): Presence {
  const peers = (): NodeId[] =>
    (netmap.roster()?.members ?? []).map(({ id }) => id)
      .filter((id) => id !== self && !isGone(netmap.stateOf(id)));
  return new Presence({ catalog, peers, channel: host.channel("presence", presenceChannelLimits) });
}

function featurePorts({ features }: EngineParts["network"]) {
  return {
    useFeature: (name: string, signal: AbortSignal) => features.use(name, signal),
    isFeatureKnown: (name: string) => features.isKnown(name),
    privatePast: {
      isOn: () => features.isOn(privatePastFeature),
      enable: () => features.tryToUse(privatePastFeature),
    },
  };
}

function makeLinks(files: PoolPorts, wholePool: NodeEngines["wholePool"]): LinkEngine {
  const findContents = createFindContents({ ...files, kept: wholePool.kept });
  return {
    findContents,
    files: createLinkedFiles(files),
    openContent: wholePool.openCid,
  };
}

function makeHolds(
  { live, network: { netmap, clock, keyring, accessKeys: poolKeys } }: EngineParts,
  { ports, catalog, engines }: Pick<HoldsPorts, "catalog"> & Pick<NodeBlocks, "ports"> & {
    readonly engines: () => Pick<NodeEngines, "own" | "accounts">;
  },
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
    own: () => engines().own,
    sample: (file) => sampleFile(ports, file),
    callerOf: async (author) =>
      (await findAuthor({ ...engines(), poolKeys, formerKeys, now: Date.now }, author))?.caller,
  });
}

function purgeReporter(
  { log }: EngineParts,
  own: () => OwnRecords,
): (purge: EarlyPurge) => Promise<void> {
  return async (purge) => {
    const { ageMs, isFull, quotaFolder } = purge;
    if (quotaFolder === undefined) log.warn("retention_shortened", { ageMs, isFull });
    const id = quotaFolder === undefined ? "last" : `quota-${quotaFolder}`;
    // A pool that is too full for this record must still be able to free space.
    await own().change(earlyPurgeRecords, { id, edit: () => purge })
      .catch((error) => log.warn("purge_not_recorded", { error }));
  };
}

async function makeActivity({ config: { keepMs }, seat }: EngineParts): Promise<Activity> {
  const mark = await openTimeFile(`${blocksFolder(seat.lock.folder)}/imported`);
  return new Activity(() => performance.now(), new Imports({ now: Date.now, keepMs, mark }));
}

async function makeRepair(
  { config, network: { host, netmap, healthFile }, ...options }: EngineParts,
  { named: { catalog, records, sync }, watched, ports, directTabs, activity }: NodeBlocks & {
    readonly named: NodeCatalog;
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

function makeMesh(options: EngineParts): Mesh {
  const { network, disk: { database }, config, log, seat } = options;
  const { self, host, netmap, consensus } = network;
  return new Mesh({
    network: host,
    database,
    log,
    join: [...seat.join, ...seat.sibling],
    async neighbours() {
      const nearby = await readHomeFolders({ ...config, folder: seat.lock.folder });
      const ids: readonly string[] | undefined = netmap.roster()?.members.map(({ id }) => id);
      const isAwaited = ({ secrets }: PoolCredentials): boolean =>
        seat.awaits === "local pool" && secrets.includes(network.keyring.secrets()[0] ?? "");
      return nearby.filter((other) => ids?.includes(other.holder?.id ?? "") ?? isAwaited(other))
        .flatMap(({ p2p }) => p2p);
    },
    members: () => (netmap.roster()?.members ?? []).map(({ id }) => id).filter((id) => id !== self),
    isMember: () => consensus.status().member,
    addressesOf: (id) => dialAddressesOf(netmap.profileOf(id) ?? { http: null, addresses: [] }),
    toMeet: () => consensus.status().toMeet,
    find: (id, signal) => host.providers.findPeer(id, signal),
  });
}
