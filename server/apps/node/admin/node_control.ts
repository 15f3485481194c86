// Connects the parts that run operators' orders: jobs, the control channel, leave, resize, forget
// and collect. They are made after the engines, and resume their jobs once the workers run.

import { isOnlyRelay } from "../../../../shared/upkeep/health/link_problems.ts";
import { mayLackCopies } from "../../../../shared/upkeep/admin/kill_risks.ts";
import { capacityOf } from "../../../../shared/upkeep/health/room.ts";
import type { NodeHealth } from "./node_health.ts";
import { asNodeId, type Cid, type NodeId, type Slot } from "../../../../shared/base/ids.ts";
import { lookRowsMax, type NodeLook } from "../../../../shared/upkeep/admin/control_message.ts";
import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { givenCapacity, putCapacity } from "../../../engine/cluster/membership/capacity_row.ts";
import { markDeparted } from "../../../engine/cluster/membership/departed.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { collectAll, type CollectPorts } from "../../../engine/upkeep/admin/collect_job.ts";
import { Control, controlChannelLimits } from "../../../engine/upkeep/admin/control.ts";
import { Jobs } from "../../../engine/upkeep/admin/jobs.ts";
import type { LeavePorts } from "../../../engine/upkeep/admin/leave.ts";
import { createGrowth } from "../../../engine/upkeep/admin/resize.ts";
import {
  createLocalActions,
  type LocalActions,
} from "../../../engine/upkeep/admin/local_actions.ts";
import { type Lookup, lookup } from "../../../engine/files/lookup.ts";
import { syncWithSurvivors } from "../../../engine/names/fresh_catalog.ts";
import { lossesOf, type LossesPorts } from "../../../engine/upkeep/replication/losses.ts";
import {
  createNodeActions,
  type NodeActions,
  type NodeActionsOptions,
} from "../../../engine/upkeep/admin/node_actions.ts";
import { fetchBlock } from "../../../engine/blocks/pull.ts";
import { decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import type { EventHub } from "../../../api/app/event_hub.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import { automaticCapacity, diskMarkOf, reviewShare } from "./automatic_capacity.ts";
import type { SavedSettings } from "./saved_settings.ts";
import { possibleCapacity } from "../base/node_disk.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import type { Policies } from "../../../engine/upkeep/policies/policy_service.ts";
import { makePolicies } from "./node_policies.ts";
import { BulkJobs } from "../../../engine/jobs/bulk/bulk_jobs.ts";
import { followJobs } from "../../../engine/jobs/bulk/job_records.ts";
import { incompleteMembers } from "../../../engine/blocks/place.ts";
import type { NodeTokens } from "./node_tokens.ts";
import { isRestartable } from "../../launch/start_command.ts";
import type { WorkerOptions, Workers } from "../../../platform/work/workers.ts";
import { backupRecords } from "../../../../shared/backup/backup_report.ts";

export interface NodeControlOptions extends CommonParts, Pick<NodeTokens, "tokens"> {
  readonly workers: Pick<Workers, "snapshot">;
  readonly health: NodeHealth;
  readonly settings: SavedSettings;
  readonly engines: NodeEngines;
  readonly events: EventHub;
  readonly nodes: () => readonly NodeSnapshot[];
  /** Stops the node, which then exits with 0. Must not throw. */
  readonly end: () => void;
  /** Exits without shutting down or notifying the other nodes. */
  readonly kill: (downtimeMs?: number) => void;
}

export interface NodeControl {
  readonly channel: Control;
  readonly jobs: Jobs;
  readonly actions: NodeActions;
  readonly policies: Policies & { readonly worker: WorkerOptions };
  readonly bulkJobs: BulkJobs;
  readonly collect: Collect;
  readonly growth: ReturnType<typeof createGrowth>;
  /** Whether this node leaves, and whether it can still stay. */
  leaving(): "no" | "begun" | "proposed";
  /** While true, this node confirms no copies and drops none. */
  handingOff(): boolean;
  lookup(key: string, cid: Cid | undefined): Promise<Lookup>;
  stop(): Promise<void>;
}

/** Removes unused blocks on all nodes, as a step of other work. @throws as collectAll() */
type Collect = (signal: AbortSignal) => Promise<string>;

/** For the jobs that people ask of a node with a full disk. */
const unsaved = { mayBeLost: true };
const askMs = 2_000;
const answerFirst = { ms: 150, checksMax: 100 } as const;
const endingOrder = /^POST \/(api\/nodes\/[^/]+|ui\/forms\/nodes)\/(kill|drill|stop)\b/;
/** The command line polls a job every 300 ms, and may know no other node than the leaving one. */
const lastPollMs = 750;

/** The control of a node, not started. @throws {SkyringError} corrupt */
export function makeControl(options: NodeControlOptions): NodeControl {
  const { config, live, seat, network, engines, nodes, log, events } = options;
  const { self, host, consensus } = network;
  const jobs = new Jobs({
    database: options.disk.database,
    node: self,
    name: seat.name,
    now: Date.now,
    onChange: (job) => changed(job),
    onFailed: ({ id, what }, error) => log.warn("job_failed", { id, what, error }),
  });
  const state = { handingOff: false };
  const ports = portsOf(options, (on) => void (state.handingOff = on));
  const channel = host.channel("control", controlChannelLimits);
  const look = () => lookNow(options);
  const control: Control = new Control({
    name: seat.name,
    look,
    settings: config.settings,
    channel,
    open: config.control === "any",
    now: Date.now,
    lastStampMs: () => options.network.clock.lastStampMs,
    clockEvidence: () => network.trustedClock.evidence(),
    obey: (order) => {
      options.network.scheduler.noteActivity();
      return local.obey(order);
    },
    jobs: () => jobs.list(),
    collect: engines.repair.collect,
    release: options.disk.brake.release,
    onTold: (job) => events.publish("job", { ...job }),
  });
  const local: LocalActions = createLocalActions({
    jobs,
    name: seat.name,
    leave: ports.leave,
    resize: ports.resize,
    stop: (how, downtimeMs) => afterAnswer(options, () => options[how](downtimeMs)),
    canRestart: () => isRestartable(config),
  });
  const collect = registerMaintenance(options, { jobs, control });
  const changed = (job: JobSnapshot) => {
    events.publish("job", { ...job });
    if (job.kind === "leave" && job.state === "done") void farewell(options, control, job);
    else control.tell(job, reachable(options));
  };
  const bulkJobs = bulkJobsOf(options, jobs);
  const actions = createNodeActions({
    name: seat.name,
    look,
    settings: config.settings,
    backupsOn: (id) => backupsOn(engines, id),
    cancelPoolJob: (id, atNode) => bulkJobs.cancel(id, atNode),
    poolJobs: followJobs(engines.catalog),
    self,
    consensus,
    control,
    jobs,
    nodes,
    clock: systemClock,
    obey: (order) => local.obey(order),
    peers: () => reachable(options),
    losses: (query) => lossesOf(lossPorts(options, query.signal), query),
    requestStart: (id) => startKilledNode(options, id),
    waysToStart: async (id) => ({
      start: options.network.healthFile.read().nodes[id]?.start,
      isWaiting: await options.network.drills.awaitsStart({
        id,
        addresses: lastAddressesOf(options, id),
      }),
    }),
    onKilled: options.health.noteKill,
    ...memberFacts(options),
  });
  const policies = makePolicies({ live, log, network, engines, nodes, jobs, actions, collect });
  return {
    channel: control,
    jobs,
    actions,
    policies,
    bulkJobs,
    collect,
    growth: createGrowth({
      ...ports.resize,
      review: () => reviewCapacity(options, local),
      diskMark: () => diskMarkOf(options),
    }),
    leaving: () => local.leaving(),
    handingOff: () => state.handingOff,
    lookup: (key, cid) => lookup(lookupPorts(options), { key, cid }),
    stop: async () => void await Promise.all([jobs.stop(), bulkJobs.stop()]),
  };
}

/** Calls `end` once the order has its response, which may have to wait for the audit log. */
function afterAnswer(options: NodeControlOptions, end: () => void, checks = 1): void {
  setTimeout(() => {
    const isAnswering = options.network.http.isAnswering(endingOrder);
    if (isAnswering && checks < answerFirst.checksMax) afterAnswer(options, end, checks + 1);
    else end();
  }, answerFirst.ms);
}

/** The targets of the backups that a node runs. */
export function backupsOn(
  { own }: Pick<NodeControlOptions["engines"], "own">,
  id: NodeId,
): string[] {
  return [...own.localIndex(backupRecords).all()]
    .flatMap(({ value }) => value.node === id ? [value.target] : []);
}

function memberFacts(
  { health, network: { self, host, netmap } }: NodeControlOptions,
): Pick<NodeActionsOptions, "nameOf" | "roomChange" | "isOnlyRelay" | "voting" | "mayLackCopies"> {
  return {
    nameOf: netmap.nameOf,
    roomChange: health.roomChange,
    isOnlyRelay: (id) => isOnlyRelay(health.report(), id),
    mayLackCopies: () =>
      mayLackCopies({
        incomplete: incompleteMembers(netmap),
        full: netmap.alive().filter((id) =>
          netmap.isUsable(id) && netmap.profileOf(id)?.phase.phase === "full"
        ),
        blocksShort: health.report().blocksShort,
      }),
    // A killed node loses its connections several seconds before it is declared dead.
    voting: () =>
      [self, ...netmap.aliveOthers().filter((id) => host.connected().includes(id))]
        .filter((id) => !netmap.profileOf(id)?.report?.cannotVote),
  };
}

function lastAddressesOf({ network }: NodeControlOptions, id: NodeId): readonly string[] {
  return (network.netmap.profileOf(id) ?? network.healthFile.read().nodes[id])?.addresses ?? [];
}

function startKilledNode(options: NodeControlOptions, id: NodeId): Promise<void> {
  const { network, tokens } = options;
  const [name, addresses] = [network.netmap.nameOf(id), lastAddressesOf(options, id)];
  return network.drills.requestStart({
    id,
    name,
    addresses,
    tokens: [tokens.own, ...tokens.others],
  });
}

function collectPorts(options: NodeControlOptions, control: Control): CollectPorts {
  const { engines, network: { self, netmap } } = options;
  return {
    self,
    control,
    others: () =>
      (netmap.roster()?.members ?? []).filter(({ id }) => id !== self)
        .map(({ id }) => ({ id, state: netmap.stateOf(id) })),
    nameOf: netmap.nameOf,
    collect: engines.repair.collect,
    release: options.disk.brake.release,
    clock: systemClock,
  };
}

/** What this node tells the pages of others. Texts are cut, because they may name files. */
function lookNow({ engines, network, workers }: NodeControlOptions): NodeLook {
  const { items } = engines.repair.wantedPage(undefined, lookRowsMax);
  const cut = (text: string) => text.slice(0, 1_024);
  return {
    wanted: items.map(({ cid, file }) => ({ cid, file: file === null ? null : cut(file) })),
    connections: network.host.peers().slice(0, lookRowsMax)
      .map(({ id, role, roundTripMs = null }) => ({ id, role, roundTripMs })),
    workers: workers.snapshot().slice(0, lookRowsMax).map((
      { name, state, progress, lastError },
    ) => ({
      name,
      state,
      progress: cut(progress),
      lastError: lastError === null ? null : cut(lastError),
    })),
  };
}

/** Registers the jobs `collect` and `heal`. @returns a collection that runs without a job */
function registerMaintenance(
  options: NodeControlOptions,
  { jobs, control }: { readonly jobs: Jobs; readonly control: Control },
): Collect {
  const collecting = collectPorts(options, control);
  jobs.register("collect", async (run) => void await collectAll(run, collecting), unsaved);
  jobs.register("heal", (run) => options.engines.repair.checkAll(run), unsaved);
  return (signal) => collectAll({ signal }, collecting);
}

function bulkJobsOf({ engines, network }: NodeControlOptions, jobs: Jobs): BulkJobs {
  const { own, accounts } = engines;
  const isUp = (node: string): boolean => network.netmap.isUsable(asNodeId(node));
  const time = { clock: systemClock, now: engines.files.now };
  return new BulkJobs({ ...time, node: network.self, jobs, own, accounts, isUp });
}

/** The node tells all others that its leave has ended, lets clients see that, and stops. */
async function farewell(
  options: NodeControlOptions,
  control: Control,
  job: JobSnapshot,
): Promise<void> {
  const told = await Promise.allSettled(
    reachable(options).map((id) => control.ask(id, { kind: "told", job }, { timeoutMs: askMs })),
  );
  options.log.info("node_left", {
    told: told.filter(({ status }) => status === "fulfilled").length,
  });
  await systemClock.sleep(lastPollMs);
  options.end();
}

function portsOf(
  options: NodeControlOptions,
  setHandingOff: (on: boolean) => void,
) {
  const { disk, seat, config, engines, network: { netmap, consensus, self } } = options;
  const rowOf = (id: string) => options.nodes().find((row) => row.id === id);
  const { folder } = seat.lock;
  const shared = {
    store: engines.store,
    exchange: engines.exchange,
    ring: netmap,
    clock: systemClock,
    consensus,
    setHandingOff,
    replicasOf: (cid: Cid) => engines.repair.sureReplicasOf(cid),
    preloadReplicas: engines.repair.preloadReplicas,
    presumeReplicas: engines.repair.presumeReplicas,
    askIfComplete: engines.repair.askIfComplete,
    remoteCopies: engines.repair.remoteCopies,
    filesWith: engines.repair.filesWith,
    tallyPages: engines.repair.tallyPages,
    freeOf: (id: NodeId) => {
      const row = rowOf(id);
      const report = netmap.profileOf(id)?.report;
      return row === undefined ? 0 : Math.max(0, capacityOf({ ...row, report }) - row.used);
    },
    referencesKnown: () => engines.repair.view.known,
  };
  const leave: LeavePorts = {
    ...shared,
    offered: () => engines.offers.done(),
    checkRecords: (signal) => engines.recordUpkeep.checkAll(signal),
    listQuarantined: () => disk.blocks.listQuarantined(),
    endCatalogRebuild: () => engines.sync.endRebuild(),
    replicas: () => options.live.get("replicas"),
    nameOf: (id) => rowOf(id)?.name ?? id,
    markDeparted: (how) => markDeparted(folder, self, how),
  };
  const resize = {
    ...shared,
    possible: () => possibleCapacity(disk.blocks, folder),
    asked: () =>
      givenCapacity(disk.database, config.capacity) ?? automaticCapacity(options) ??
        config.capacity,
    keep: (bytes: number) => disk.database.write([putCapacity(bytes, config.capacity)]),
  };
  return { leave, resize };
}

/** Living members, and connected peers that are not members. */
function reachable(options: NodeControlOptions): NodeId[] {
  const { self, host, netmap } = options.network;
  const ids = new Set([...netmap.alive(), ...host.connected()]);
  ids.delete(self);
  return [...ids];
}

/** The ports for checking which files depend on some nodes. */
export function lossPorts(
  options: Pick<NodeControlOptions, "engines" | "network" | "live">,
  signal: AbortSignal,
): LossesPorts {
  const { engines: { store, exchange, catalog }, network: { netmap } } = options;
  const ports = { store, exchange, ring: netmap, clock: systemClock };
  return {
    ...ports,
    catalog,
    alive: netmap.alive,
    badBlocksOf: (id) => {
      const report = netmap.profileOf(id)?.report;
      return report && (report.badBlocks?.found ?? 0);
    },
    usePages: options.engines.repair.usePages,
    nameOf: netmap.nameOf,
    retention: options.live.retention,
    loadInner: (cid) => fetchBlock(ports, cid, { signal }),
    syncCatalog: () => syncWithSurvivors({ ...options.engines, netmap }, signal),
  };
}

function lookupPorts(options: NodeControlOptions) {
  const { engines, live, network: { netmap } } = options;
  const { store, exchange, catalog, repair } = engines;
  const ports = { store, exchange, catalog, ring: netmap, clock: systemClock };
  return {
    ...ports,
    replicas: live.get("replicas"),
    replicasOf: (cid: Cid) => repair.replicasOf(cid),
    preloadReplicas: repair.preloadReplicas,
    hasRoster: () => netmap.roster() !== undefined,
    votersOf(slot: Slot) {
      const roster = netmap.roster();
      return roster?.voters && decidersOf(roster, slot);
    },
    findOwner: (position: bigint) => engines.chord.lookup(position),
  };
}

/** A node that is leaving keeps its capacity, because its handover was planned with it. */
async function reviewCapacity(options: NodeControlOptions, local: LocalActions): Promise<void> {
  if (local.leaving() === "no") await reviewShare(options, options.disk.blocks.use().blockBytes);
}
