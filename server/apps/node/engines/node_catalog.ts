// Makes the part of a node that knows names: the catalog, its comparison with other nodes, and the
// records behind it.

import { messageOf } from "../../../../shared/base/errors.ts";
import {
  freshCatalogMs,
  offerAskMs,
  recordMessageBytesMax,
  tombstoneAgeMs,
} from "../../../../shared/base/limits.ts";
import { lastDailyTime } from "../../../platform/work/daily_time.ts";
import { asSlot, type NodeId } from "../../../../shared/base/ids.ts";
import { requireCurrent } from "../../../engine/files/pool_reads.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { watchSums } from "../../../engine/cluster/consensus/row_sums.ts";
import { Catalog } from "../../../engine/names/catalog.ts";
import { createCatalogWitness } from "../../../engine/names/catalog_witness.ts";
import { createFreshCatalog } from "../../../engine/names/fresh_catalog.ts";
import { CatalogSync, type CatalogSyncOptions } from "../../../engine/names/catalog_sync.ts";
import type { FreshCatalog } from "../../../engine/names/fresh_page.ts";
import { Offers } from "../../../engine/names/offers.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { type Operate, Records } from "../../../engine/names/records.ts";
import { createSecondCatalog } from "../../../engine/names/second_catalog.ts";
import { SummaryFile } from "../../../engine/names/summary_file.ts";
import type { Channel } from "../../../platform/net/network.ts";
import { decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import { isOnlyMember } from "../../../../shared/cluster/ring/roster.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { timed } from "../base/node_timings.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import { CatalogRecovery } from "../../../engine/names/catalog_recovery.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { unlessStalled } from "../../../platform/net/streams/timing_driver.ts";
import { type IndexFile, indexFileName } from "../../../engine/names/index/file_index.ts";
import { cutoffsOf } from "../../../engine/files/past_files.ts";
import { openSweepFile } from "../../../engine/names/sweep_file.ts";
import { recordChannelLimits } from "../../../engine/upkeep/records/record_talk.ts";
import { RecordUpkeep } from "../../../engine/upkeep/records/record_upkeep.ts";
import { RollbackWatch } from "../../../engine/upkeep/records/rollback_watch.ts";
import { checksumsFeature, poolSettingsFeature } from "../../../../shared/base/version.ts";
import { asStrictTime } from "../../../../shared/base/trusted_time.ts";

const catalogChannel = {
  messageBytesMax: recordMessageBytesMax,
  concurrencyMax: 8,
  queueMax: 1_024,
  roles: ["member"],
  overTls: "busy",
} as const;

/** The gossip topic of catalog news. */
const newsTopic = "names";

type Settle = CatalogSyncOptions["settle"];

export interface NodeCatalog {
  readonly catalog: Catalog;
  readonly recovery: CatalogRecovery;
  readonly sync: CatalogSync;
  readonly offers: Offers;
  readonly records: Records;
  readonly recordUpkeep: RecordUpkeep;
  readonly rollbacks: RollbackWatch;
  /** Adds the changes of these members to the catalog, as far as this node voted on them. */
  readonly settle: Settle;
  readonly freshCatalog: FreshCatalog;
  /** Gives the record of a file to the catalogs of all members that answer. */
  readonly spread: (name: string) => Promise<void>;
}

/** Opens the catalog and connects it. @throws as Catalog.open() */
export async function makeCatalog(options: EngineParts): Promise<NodeCatalog> {
  const { disk: { database }, network: { host, votes, netmap, reach, clock }, log } = options;
  const summaryFile = new SummaryFile({ folder: options.seat.lock.folder, ...options.disk.runs });
  const indexFile: IndexFile = {
    path: `${options.seat.lock.folder}/${indexFileName}`,
    cutoffs: () => cutoffsOf({ now: clock.now, retention: options.live.retention }),
    onError: (error) => log.warn("file_index_failed", { error }),
  };
  // The brake must count before it takes the lower number of names for the usual one.
  const saved = { summaryFile, indexFile, onRowsDiffer: options.disk.brake.countNames };
  // Expire tombstones once a day, on all nodes at once, so that idle disks can sleep.
  const now = () => asStrictTime(lastDailyTime(clock.strict(), options.live.maintenanceTime()));
  const hasSums = watchSums(database);
  const catalog = await Catalog.open({ database, tombstoneAgeMs, now, clock, hasSums, ...saved });
  const channel = host.channel("catalog", catalogChannel);
  const read = async (key: RecordKey) => {
    const { stale } = await records.read(key, { settle: true });
    requireCurrent({ name: key.name, stale });
  };
  votes.useCatalog(catalog);
  const settle: Settle = (makers) => votes.settle(makers, { catalog, read });
  const recovery: CatalogRecovery = new CatalogRecovery({
    database,
    catalog,
    isCompared: () => sync.mayRecover,
    mayVote: options.disk.check.mayVote,
    read: (key) => records.read(key, { settle: true }),
  });
  const sweepFile = await openSweepFile({ folder: options.seat.lock.folder, ...options.disk.runs });
  await recovery.prepare({ ...options.disk.runs, unswept: sweepFile.rows });
  const offered: CatalogSyncOptions["offered"] = (key) => offers.left(key);
  const sync = makeSync(options, { catalog, channel, settle, recovery, offered });
  const offers = makeOffers(options, { catalog, sync });
  const records = makeRecords(options, {
    catalog,
    channel,
    sync,
    recovery,
    operate: offers.operate,
  });
  serveCatalog(options, { sync, catalog });
  const catchUp = createFreshCatalog({
    netmap,
    reach,
    log,
    sync,
    settle,
    catalog,
    fetchRecord: (key) => records.read(key),
    streams: host.streams,
    settledEpoch: () => options.network.consensus.status().settledEpoch,
  });
  const freshCatalog: FreshCatalog = async (isNeeded) => {
    const isRecovered = recovery.isComplete || await recovery.completesWithin(freshCatalogMs);
    return await catchUp(isNeeded) && isRecovered;
  };
  const spread = async (name: string) => {
    const { self } = options.network;
    const entry = catalog.getAny(fileKey(name));
    const ports = { self, catalog, channel, lineage: () => netmap.roster()?.lineage };
    const gives = netmap.aliveOthers().map((id) =>
      createSecondCatalog({ ...ports, other: () => id })
    );
    if (entry !== undefined) await Promise.all(gives.map((give) => give(entry, self)));
  };
  const upkeep = makeRecordUpkeep(options, { catalog, sync, records, offers });
  return { catalog, recovery, sync, offers, records, ...upkeep, settle, freshCatalog, spread };
}

function makeRecordUpkeep(
  { network: { self, host, netmap, consensus, features }, disk: { database }, log }: EngineParts,
  { catalog, sync, records, offers }: Pick<NodeCatalog, "catalog" | "sync" | "records" | "offers">,
): Pick<NodeCatalog, "recordUpkeep" | "rollbacks"> {
  const upkeep = new RecordUpkeep({
    self,
    database,
    catalog,
    consensus,
    log,
    clock: systemClock,
    channel: host.channel("records", recordChannelLimits),
    read: (key, options) => records.read(key, options),
    living: () => netmap.aliveOthers(),
    nameOf: netmap.nameOf,
    hasSums: () => features.isOn(checksumsFeature),
    isCatalogUsable: () => sync.isOurs() && !sync.isOld(),
  });
  catalog.onDamage(upkeep.noteDamage);
  consensus.onDamage(upkeep.noteDamage);
  const ports = { database, catalog, consensus, operate: offers.operate, now: Date.now, log };
  const reports = () => netmap.aliveOthers().map((id) => netmap.profileOf(id)?.report);
  return { recordUpkeep: upkeep, rollbacks: new RollbackWatch({ ...ports, reports }) };
}

function makeSync(
  options: EngineParts,
  given:
    & { readonly catalog: Catalog; readonly channel: Channel }
    & Pick<CatalogSyncOptions, "settle" | "offered" | "recovery">,
): CatalogSync {
  const { network: { host, netmap, consensus }, disk, prng, log } = options;
  const { database } = disk;
  return new CatalogSync({
    ...given,
    database,
    prng,
    now: Date.now,
    nameOf: netmap.nameOf,
    isDistant: (id) => host.timing.roundTrip(id)?.isDistant === true,
    gossip: {
      publish: (bytes) => {
        host.gossip.publish(newsTopic, bytes).catch((error) =>
          log.debug("gossip_failed", { error: messageOf(error) })
        );
      },
      handle: (hear) => host.gossip.subscribe(newsTopic, hear),
      listeners: () => host.gossip.subscribers(newsTopic),
    },
    peers: () => host.connected().filter((id) => netmap.isUsable(id)),
    living: () => netmap.aliveOthers(),
    expected: () =>
      (netmap.roster()?.members ?? []).map(({ id }) => id)
        .filter((id) => id !== netmap.self && !isGone(netmap.stateOf(id))),
    inTouch: () => options.conditions.hold(["hasQuorum"]),
    lineage: () => netmap.roster()?.lineage,
    isOurs: (lineage) => consensus.descendsFrom(lineage),
    alone: () => isOnlyMember(netmap.roster(), options.network.self),
    votesAlone() {
      const { roster, arriving } = consensus.status();
      if (roster === undefined || arriving > 0) return false;
      return decidersOf(roster, asSlot(0)).every((id) => id === netmap.self);
    },
  });
}

/** Names of earlier pools that members still offer to this one. */
function makeOffers(
  { network, disk: { database }, ...options }: EngineParts,
  { catalog, sync }: { readonly catalog: Catalog; readonly sync: CatalogSync },
): Offers {
  const { self, netmap, consensus, host, features } = network;
  let renamed = 0;
  return new Offers({
    database,
    catalog,
    now: () => performance.now(),
    wallNow: () => options.clockIsRight() ? Date.now() : undefined,
    part: Math.random(),
    lineage: () => {
      const { member, readOnly, roster } = consensus.status();
      return member && !readOnly ? roster?.lineage : undefined;
    },
    operate: (...asked) => timed(options.timings.decision, () => consensus.operate(...asked)),
    hasFeature: (name) => features.ask(name),
    onSecondName: (name, second) =>
      options.log.warn("second_name", { name, second, files: ++renamed, help: "both are kept" }),
    offering: () => {
      // Each operation on a register asks this.
      let isMember = false;
      const offering: NodeId[] = [];
      for (const { id, offers } of consensus.roster()?.members ?? []) {
        if (id === self) isMember = true;
        else if (offers === true && !isGone(netmap.stateOf(id))) offering.push(id);
      }
      const toCome = consensus.membersToCome().filter((id) => host.connected().includes(id));
      return isMember ? [...offering, ...toCome] : undefined;
    },
    mayOffer: () => {
      const own = consensus.roster()?.members.find(({ id }) => id === self);
      return own === undefined || own.offers === true;
    },
    ask: (peer, key) =>
      unlessStalled(
        { timing: host.timing, peer, baseMs: offerAskMs },
        (signal) => sync.offeredBy(peer, key, signal),
      ),
  });
}

function makeRecords(
  options: EngineParts,
  { channel, recovery, ...given }: {
    readonly catalog: Catalog;
    readonly channel: Channel;
    readonly sync: CatalogSync;
    readonly recovery: CatalogRecovery;
    readonly operate: Operate;
  },
): Records {
  const { network: { self, netmap, consensus, sleptMs }, disk: { database } } = options;
  return new Records({
    ...given,
    database,
    clock: options.network.clock,
    clockCatchUp: options.clockCatchUp,
    sleptMs,
    assertClock: options.assertClock,
    awaitedFor: (key) => netmap.awaitedFor(key).map(netmap.nameOf),
    isAlone: () => isOnlyMember(netmap.roster(), self),
    // A full disk stops a node's votes, but nobody else can change the files of a pool of one.
    isCatalogCurrent: () =>
      consensus.stuck() && isOnlyMember(netmap.roster(), self) && recovery.isComplete &&
      !given.catalog.overflows,
    second: createSecondCatalog({
      self,
      catalog: given.catalog,
      channel,
      lineage: () => netmap.roster()?.lineage,
      // The member of longest standing, because a new one may not have the roster yet.
      other: () =>
        netmap.roster()?.members.find(({ id }) => id !== self && netmap.isUsable(id))?.id,
    }),
  });
}

/** Lets consensus and the pool-wide settings read the catalog. */
function serveCatalog(
  { network, live, disk: { database } }: EngineParts,
  { sync, catalog }: { readonly sync: CatalogSync; readonly catalog: Catalog },
) {
  const { netmap, consensus } = network;
  live.follow({
    catalog,
    roster: () => consensus.roster(),
    now: network.clock.now,
    verifiedAt: () => network.features.isOn(poolSettingsFeature) ? sync.verifiedAt : Infinity,
  });
  consensus.useCatalog(createCatalogWitness({
    database,
    catalog,
    sync,
    clock: systemClock,
    roster: () => consensus.roster(),
    living: () => netmap.aliveOthers(),
  }));
}
