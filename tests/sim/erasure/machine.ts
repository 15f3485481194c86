// A simulated machine, and its process: the engines of the product, connected as in
// server/apps/node/. Only the disk, the network and consensus are simulated.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { tombstoneAgeMs } from "../../../shared/base/limits.ts";
import { has } from "../../../shared/cluster/consensus/roster_change.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { pointOf } from "../../../shared/cluster/ring/points.ts";
import { createTimings } from "../../../server/apps/node/base/node_timings.ts";
import { jobMigrations } from "../../../server/engine/upkeep/admin/jobs.ts";
import { BlockDriver } from "../../../server/engine/blocks/block_driver.ts";
import { fetchBlock } from "../../../server/engine/blocks/pull.ts";
import { LaggingPeers } from "../../../shared/blocks/lagging_peers.ts";
import { atOwnPoint } from "../../../server/engine/blocks/store/own_point.ts";
import { createVerifiedStore } from "../../../server/engine/blocks/store/verified_store.ts";
import { createTransferShares } from "../../../server/engine/blocks/transfer_shares.ts";
import { createBucketRules } from "../../../server/engine/files/buckets/bucket_rules.ts";
import { Activity } from "../../../server/engine/files/activity.ts";
import { createPool } from "../../../server/engine/files/pool_service.ts";
import { Catalog } from "../../../server/engine/names/catalog.ts";
import { catalogMigrations } from "../../../server/engine/names/catalog_table.ts";
import { KnownRenames } from "../../../server/engine/jobs/folders/rename_records.ts";
import { OwnRecords } from "../../../server/engine/files/own/own_records.ts";
import { Converter } from "../../../server/engine/upkeep/policies/converter.ts";
import { knownPolicies } from "../../../server/engine/upkeep/policies/policy_table.ts";
import type { Brake } from "../../../server/engine/upkeep/replication/brake.ts";
import {
  createRepairService,
  type RepairService,
  watchLosses,
} from "../../../server/engine/upkeep/replication/repair_service.ts";
import { systemClock } from "../../../server/platform/work/clock.ts";
import { Workers } from "../../../server/platform/work/workers.ts";
import { referenceFileInMemory } from "../../unit/server/engine/upkeep/replication/references/memory_references.ts";
import { Disk } from "./disk.ts";
import { createMemoryDatabase, untilKilled } from "./memory_database.ts";
import { ordersOf } from "./orders.ts";
import type { Engines, Machine, SimNetmap } from "./process.ts";
import { netmapOf, recordsOf } from "./views.ts";
import type { Socket } from "./wire.ts";
import type { World } from "./world.ts";
import { fixedRetention } from "../../fixed_retention.ts";
import { conditionsWith } from "../../worker_conditions.ts";
import type { Conditions } from "../../../shared/upkeep/worker_conditions.ts";

/** No run loses a database, so the collector never has to wait for names. */
const idleBrake: Brake = {
  countNames: () => Promise.resolve(),
  counted: () => Promise.resolve(),
  waits: () => undefined,
  release: () => undefined,
  note: () => Promise.resolve(),
  doubts: () => false,
  judge: () => false,
};

/** A new node in the pool, with an empty disk or with the blocks of a former node. */
export async function addMachine(world: World, disk = new Disk(world.judge)): Promise<Machine> {
  const database = createMemoryDatabase([catalogMigrations, jobMigrations]);
  const references = referenceFileInMemory();
  const machine = {
    id: world.newId(),
    disk,
    database,
    references,
    boot: 0,
    process: undefined,
    diedAt: 0,
  };
  world.machines.add(machine);
  await start(world, machine);
  return machine;
}

/** Starts a dead machine. If it is no member, it joins. */
export async function start(world: World, machine: Machine): Promise<void> {
  const { id: self } = machine;
  world.note("start", self);
  machine.boot += 1;
  if (world.roster === undefined || !has(world.roster, self)) world.join(self);
  let { roster } = world;
  const killing = new AbortController();
  const socket = world.wire.open(self);
  const netmap = netmapOf(world, { self, roster: () => roster });
  const engines = await enginesOf(world, { machine, socket, netmap, killed: killing.signal });
  const orders = ordersOf(world, { machine, engines });
  machine.process = {
    ...engines,
    orders,
    adopt(next) {
      if (next.epoch <= roster.epoch) return;
      roster = next;
      engines.repair.rosterChanged();
    },
    kill() {
      [machine.process, machine.diedAt] = [undefined, performance.now()];
      killing.abort();
      socket.close();
      engines.blocks.exchange.stop();
      // Steps that wait for the disk or a register never end.
      void engines.workers.stop();
      void orders.jobs.stop();
    },
  };
  machine.process.adopt(world.roster);
  await engines.catchUp();
  for (const worker of Object.values(engines.repair.workers)) engines.workers.start(worker);
  // To count all the time would be a third of a run's work.
  engines.workers.setPaused("copies", true);
  orders.start();
  world.tellAll(({ repair }) => repair.memberBack());
}

interface Parts {
  readonly machine: Machine;
  readonly socket: Socket;
  readonly netmap: SimNetmap;
  readonly killed: AbortSignal;
}

async function enginesOf(world: World, parts: Parts): Promise<Engines> {
  const { machine: { id: self }, netmap, killed } = parts;
  const database = untilKilled(parts.machine.database, killed);
  const catalog = await Catalog.open({ database, tombstoneAgeMs, now: Date.now });
  const activity = new Activity(() => performance.now());
  const blocks = blocksOf(world, { ...parts, repair: () => repair });
  const state = { handsOff: false };
  const conditions = conditionsOf(netmap, state);
  const onFailed = (name: string, error: unknown) => world.failed(`${name} of ${self}`, error);
  const workers = new Workers({ conditions, onFailed });
  const catchUp = async () => {
    await waitFor(world.wire.delay());
    if (!killed.aborted) await catalog.merge([...world.registers.values()]);
    return true;
  };
  const time = { retention: fixedRetention(0), trustedNow: catalog.clock.trusted };
  const common = { ...blocks, ...time, catalog, activity };
  const repair = repairOf({ ...parts, common, conditions, catchUp });
  const useFeature = () => Promise.resolve();
  const policies = knownPolicies({ catalog, useFeature });
  const files = {
    ...common,
    policies,
    records: recordsOf(world, { self, catalog, killed }),
    buckets: createBucketRules({ catalog, own: () => own, lockMsMax: 0 }),
    holds: { since: () => undefined, check: () => Promise.resolve(undefined), isAny: () => false },
    renames: new KnownRenames({
      catalog,
      own: () => own,
      now: Date.now,
      retention: fixedRetention(0),
    }),
    nodeName: self,
    replicas: () => 3,
    now: Date.now,
    timings: createTimings(),
    freshCatalog: catchUp,
    sleptMs: () => 0,
    assertRoom: () => undefined,
    assertWritable: () => undefined,
    assertReadable: () => Promise.resolve(),
  };
  const own: OwnRecords = new OwnRecords(createPool({ ...files, isOwn: true }), {
    catalog: files.catalog,
  });
  const [pool, converter] = [createPool(files), new Converter(files)];
  const engines = { netmap, catalog, blocks, repair, pool, own, policies, converter };
  return { ...engines, workers, killed, state, catchUp };
}

function conditionsOf({ roster, self, isUsable }: SimNetmap, state: Engines["state"]): Conditions {
  return conditionsWith((trouble) =>
    trouble === "no member" && !has(roster(), self) ||
    trouble === "handing off" && state.handsOff ||
    trouble === "off duty" && roster().members.find(({ id }) => isUsable(id))?.id !== self
  );
}

function blocksOf(
  world: World,
  { machine, socket, netmap, killed, repair }: Parts & { readonly repair: () => RepairService },
) {
  const disk = machine.disk.open(killed);
  const ownPoint = () => pointOf(netmap.roster(), machine.id);
  const { streams } = socket;
  const store = atOwnPoint(disk, ownPoint);
  const watched = atOwnPoint(
    watchLosses(disk, (cid) => repair().lost(cid)),
    ownPoint,
  );
  return {
    ring: netmap,
    store: createVerifiedStore(watched),
    unchecked: watched,
    exchange: new BlockDriver({ streams, store, group: "sim", public: false }),
    clock: systemClock,
    shares: createTransferShares(),
    lagging: new LaggingPeers(),
    onWrongShard: (holder: NodeId, id: Cid) => {
      world.note("wrong shard found", `${id} at ${holder}`);
      repair().check(holder, id).catch((error) => world.failed("check", error));
    },
  };
}

function repairOf(
  { machine, killed, netmap, socket, common, conditions, catchUp }:
    & Parts
    & Pick<Engines, "catchUp">
    & {
      readonly conditions: Conditions;
      readonly common: Engines["blocks"] & {
        readonly catalog: Catalog;
        readonly activity: Activity;
        readonly retention: ReturnType<typeof fixedRetention>;
      };
    },
): RepairService {
  let checkedAt: number | null = null;
  return createRepairService({
    ...netmap,
    ...common,
    store: common.unchecked,
    conditions,
    channel: socket.channel,
    identity: machine,
    log: { warn: () => undefined },
    referenceFile: {
      ...machine.references,
      open: async (tables) => untilKilled(await machine.references.open(tables), killed),
    },
    brake: idleBrake,
    records: () => common.catalog.count("file"),
    keepMs: 40_000,
    bytesPerSecond: Infinity,
    monotonic: () => performance.now(),
    checkMark: { lastAt: () => checkedAt, note: (at) => Promise.resolve(void (checkedAt = at)) },
    lastCheckOf: () => checkedAt,
    fetchRecord: () => Promise.resolve({ stale: true }),
    compareWith: catchUp,
    compare: () => void catchUp(),
    quietMs: () => 0,
    checkRecords: () => Promise.resolve({ rows: 0, damaged: 0, unrepaired: [], silent: [] }),
    fetchInner: (cid, signal) => fetchBlock(common, cid, { signal }),
  });
}
