// Connects the parts that run operators' orders: jobs, the control channel, leave, resize, forget,
// collect, and the check of the clock. They are made with the engines and started after them.

import { isOnlyRelay } from "../../../shared/upkeep/health/link_problems.ts";
import { mayLackCopies } from "../../../shared/upkeep/admin/kill_risks.ts";
import { capacityOf } from "../../../shared/upkeep/health/room.ts";
import type { NodeHealth } from "./node_health.ts";
import { isBarred } from "../../engine/access/people/seeders.ts";
import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { asNodeId, type Cid, type NodeId, type Slot } from "../../../shared/base/ids.ts";
import { lookRowsMax, type NodeLook } from "../../../shared/upkeep/admin/control_message.ts";
import type { JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { capacityAtStart, putCapacity } from "../../engine/cluster/membership/capacity_row.ts";
import { markDeparted } from "../../engine/cluster/membership/departed.ts";
import { systemClock } from "../../platform/work/clock.ts";
import { ClockWatch } from "../../engine/cluster/consensus/clock_watch.ts";
import { collectAll, type CollectPorts } from "../../engine/upkeep/admin/collect_job.ts";
import { Control, controlChannelLimits } from "../../engine/upkeep/admin/control.ts";
import { Jobs } from "../../engine/upkeep/admin/jobs.ts";
import type { LeavePorts } from "../../engine/upkeep/admin/leave.ts";
import { startGrowth } from "../../engine/upkeep/admin/resize.ts";
import { createLocalActions, type LocalActions } from "../../engine/upkeep/admin/local_actions.ts";
import { type Lookup, lookup } from "../../engine/files/lookup.ts";
import { syncWithSurvivors } from "../../engine/names/fresh_catalog.ts";
import { lossesOf, type LossesPorts } from "../../engine/upkeep/replication/losses.ts";
import {
  createNodeActions,
  type NodeActions,
  type NodeActionsOptions,
} from "../../engine/upkeep/admin/node_actions.ts";
import { fetchBlock } from "../../engine/blocks/pull.ts";
import { poolSpaceOf } from "../../../shared/files/version_ages.ts";
import { nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import { decidersOf } from "../../../shared/cluster/ring/placement.ts";
import { startBucketWork } from "../../engine/upkeep/lifecycle/bucket_work.ts";
import { startVersionLimit } from "../../engine/files/version_limit.ts";
import type { EventHub } from "../../api/app/event_hub.ts";
import type { CommonParts } from "./engine_parts.ts";
import { possibleCapacity } from "./node_disk.ts";
import type { NodeEngines } from "./node_engines.ts";
import { takesRoom } from "../../engine/upkeep/policies/conversion_job.ts";
import type { Policies } from "../../engine/upkeep/policies/policy_service.ts";
import { dutyWorkers, isOnDuty } from "./node_network.ts";
import { startTombstoneTask } from "../../engine/cluster/consensus/tombstone_task.ts";
import { startRecordCleanup } from "./record_cleanup.ts";
import { makePolicies } from "./node_policies.ts";
import { startAccountWork } from "../../engine/access/people/account_work.ts";
import { BulkJobs } from "../../engine/jobs/bulk/bulk_jobs.ts";
import { followJobs } from "../../engine/jobs/bulk/job_records.ts";
import { createRenameSweep } from "../../engine/files/abandoned_renames.ts";
import { incompleteMembers } from "../../engine/blocks/place.ts";
import type { NodeTokens } from "./node_tokens.ts";
import { isRestartable } from "../launch/start_command.ts";
import { requestStart } from "./start_requests.ts";

export interface NodeControlOptions extends CommonParts, NodeTokens {
  readonly health: NodeHealth;
  readonly engines: NodeEngines;
  readonly events: EventHub;
  readonly nodes: () => readonly NodeSnapshot[];
  /** Whether the pool has all records that this node brought from an earlier pool. */
  readonly offered: () => boolean;
  /** Stops the node, which then exits with 0. Must not throw. */
  readonly end: () => void;
  /** Exits without shutting down or notifying the other nodes. */
  readonly kill: (downtimeMs?: number) => void;
}

export interface NodeControl {
  readonly channel: Control;
  readonly jobs: Jobs;
  readonly actions: NodeActions;
  readonly policies: Policies;
  readonly bulkJobs: BulkJobs;
  readonly clock: ClockWatch;
  /** Whether this node leaves, and whether it can still stay. */
  leaving(): "no" | "begun" | "proposed";
  /** While true, this node confirms no copies and drops none. */
  handingOff(): boolean;
  lookup(key: string, cid: Cid | undefined): Promise<Lookup>;
  /** Continues the jobs of an earlier process, after the loops have started. */
  start(): void;
  stop(): Promise<void>;
}

/** Removes unused blocks on all nodes, as a step of other work. @throws as collectAll() */
type Collect = (signal: AbortSignal) => Promise<string>;

/** For the jobs that people ask of a node with a full disk. */
const unsaved = { mayBeLost: true };
const askMs = 2_000;
const answerFirstMs = 150;
/** The command line polls a job every 300 ms, and may know no other node than the leaving one. */
const lastPollMs = 750;
/** A mass change is noticed so soon. */
const holdsMs = 2_000;
const bulkSweepMs = 5_000;
/** After a member reconnects, file writes wait at most this long for its latest timestamp. */
const stampAskMs = 1_000;

/** The control of a node, not started. @throws {SkyringError} corrupt */
export function makeControl(options: NodeControlOptions): NodeControl {
  const { config, seat, network: { self, host, consensus }, engines, log, events } = options;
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
  const about = { name: seat.name, look: () => lookNow(options), settings: config.settings };
  const control: Control = new Control({
    ...about,
    channel,
    open: config.control === "any",
    now: Date.now,
    lastStampMs: () => options.network.clock.lastStampMs,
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
    stop: (how, downtimeMs) => void setTimeout(() => options[how](downtimeMs), answerFirstMs),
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
    ...about,
    cancelPoolJob: (id, atNode) => bulkJobs.cancel(id, atNode),
    poolJobs: followJobs(engines.catalog),
    self,
    consensus,
    control,
    jobs,
    nodes: options.nodes,
    clock: systemClock,
    obey: (order) => local.obey(order),
    peers: () => reachable(options),
    losses: (query) => lossesOf(lossPorts(options, query.signal), query),
    requestStart: (id) => startKilledNode(options, id),
    ...memberFacts(options),
  });
  const policies = makePolicies({ ...options, jobs, actions, collect });
  const clock = makeClock(options, control);
  reportFacts(options, clock);
  return {
    channel: control,
    jobs,
    actions,
    policies,
    bulkJobs,
    clock,
    leaving: () => local.leaving(),
    handingOff: () => state.handingOff,
    lookup: (key, cid) => lookup(lookupPorts(options), { key, cid }),
    start: () => {
      clock.start();
      jobs.resume();
      sweepBulkJobs(options, bulkJobs);
      limitVersions(options, { actions, collect });
      startRecordUpkeep(options, clock);
      policies.start();
      options.network.report.add(startGrowth(ports.resize, options.workers));
    },
    stop: async () => void await Promise.all([jobs.stop(), bulkJobs.stop()]),
  };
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

function startKilledNode({ network, tokens }: NodeControlOptions, id: NodeId): Promise<void> {
  const { netmap, healthFile } = network;
  const { addresses = [] } = netmap.profileOf(id) ?? healthFile.read().nodes[id] ?? {};
  const name = netmap.nameOf(id);
  return requestStart({ id, name, addresses, tokens: [tokens.own, ...tokens.others] });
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

/** Tells the pool about this node's blocks, disk and clock. */
function reportFacts({ network, engines, disk }: NodeControlOptions, clock: ClockWatch): void {
  network.report.add(() => ({
    ...engines.repair.report(),
    diskFull: disk.blocks.isDiskFull() || undefined,
    cannotVote: network.consensus.stuck() || undefined,
    indexFailed: engines.catalog.index.hasFailed || undefined,
    slowDatabase: disk.database.isSlow() || undefined,
    slowDisk: disk.database.syncs.slowness(),
    clock: clock.report(),
  }));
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

function sweepBulkJobs(options: NodeControlOptions, bulkJobs: BulkJobs): void {
  const { workers, network, engines } = options;
  const sweepRenames = createRenameSweep(engines.files);
  const step = async () => {
    const { member, readOnly } = network.consensus.status();
    if (!member || readOnly || !engines.sync.synced) {
      return { more: false, progress: "waiting until the pool is writable" };
    }
    const taken = await bulkJobs.sweep({ isOnDuty: isOnDuty(options.network) });
    await sweepRenames();
    return { more: false, progress: taken === 0 ? "no job to take over" : `took over ${taken}` };
  };
  workers.start({ name: "jobs", everyMs: bulkSweepMs, step });
}

function startRecordUpkeep(options: NodeControlOptions, clock: ClockWatch): void {
  const { engines: { pool, own, catalog, sync, wantedBuckets: wanted }, network } = options;
  const common = {
    workers: dutyWorkers(options),
    isWritable: () => network.consensus.status().member && sync.synced,
    isOnDuty: () => isOnDuty(options.network) && sync.synced,
  };
  const [{ accounts }, { host }] = [options.engines, network];
  startBucketWork({ ...common, pool, own, accounts, catalog, now: Date.now, wanted });
  const { tokens } = options;
  host.barTabs((id) => isBarred({ accounts, tokens }, { id }));
  const tabs = {
    connected: () => host.peers().filter(({ role }) => role === "tab"),
    drop: (tab: NodeId) => host.dropTab(tab, "the ticket of this browser peer was revoked"),
  };
  const retentionMs = (): number => options.live.retention.periodMs();
  const clockIsRight = (): boolean => clock.fault() === undefined;
  const zoneOf = (node: NodeId): string | undefined =>
    network.netmap.roster()?.members.find(({ id }) => id === node)?.zone;
  const isClockConfirmed = (): boolean =>
    clock.confirmedBy().flatMap((id) => zoneOf(id) ?? [])
      .some((zone) => zone !== zoneOf(network.self));
  startRecordCleanup({ ...common, own, clockIsRight, isClockConfirmed, retentionMs });
  const { workers, disk: { database, awake } } = options;
  startTombstoneTask({ database, workers, netmap: network.netmap, now: awake.now });
  startAccountWork({ ...common, accounts, tokens, tabs });
}

function limitVersions(
  options: NodeControlOptions,
  { actions, collect }: { readonly actions: NodeActions; readonly collect: Collect },
): void {
  const { live, engines, workers, nodes } = options;
  const { holds } = engines.files;
  const idle = { more: false, progress: "another node is responsible" };
  const step = async (signal: AbortSignal) =>
    isOnDuty(options.network) ? await holds.look(signal) : idle;
  workers.start({ name: "holds", everyMs: holdsMs, step });
  startVersionLimit({
    holds,
    catalog: engines.catalog,
    pool: engines.wholePool,
    workers: dutyWorkers(options),
    clock: systemClock,
    share: () => live.get("versions-share"),
    retention: live.retention,
    nodeCount: () => nodes().filter(({ capacity }) => capacity > 0).length,
    reportPurge: engines.files.reportPurge,
    isConverting: () =>
      actions.jobs().some((job) =>
        takesRoom(job, Date.now()) && options.network.netmap.isUsable(asNodeId(job.node))
      ),
    // Until its catalog has synced, a restarted node may not know of a hold.
    isOnDuty: () => isOnDuty(options.network) && engines.sync.synced,
    space: () => {
      const holders = nodesOfForm(
        engines.policies.policyFor("") ?? { replicas: live.get("replicas") },
      );
      // An offline member counts with its last figures: versions that are given up never return.
      return poolSpaceOf(nodes(), holders);
    },
    collect,
  });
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
    offered: options.offered,
    replicas: () => options.live.get("replicas"),
    nameOf: (id) => rowOf(id)?.name ?? id,
    markDeparted: (how) => markDeparted(folder, self, how),
  };
  const resize = {
    ...shared,
    possible: () => possibleCapacity(disk.blocks, folder),
    asked: () => capacityAtStart(disk.database, config.capacity),
    keep: (bytes: number) => disk.database.write([putCapacity(bytes, config.capacity)]),
  };
  return { leave, resize };
}

function makeClock(options: NodeControlOptions, control: Control): ClockWatch {
  const { host, netmap, clock } = options.network;
  const askTime = async (...request: Parameters<Control["ask"]>): Promise<number | undefined> => {
    const reply = await undefinedIf(isSkyringError, control.ask(...request));
    return reply?.kind === "time" ? reply.at : undefined;
  };
  const watch = new ClockWatch({
    clock,
    peers: () => netmap.aliveOthers(),
    ask: (peer, signal) => askTime(peer, { kind: "time" }, { timeoutMs: askMs, signal }),
    askLastStamp: (peer) => askTime(peer, { kind: "stamp" }, { timeoutMs: stampAskMs }),
    workers: options.workers,
    now: Date.now,
    monotonic: () => performance.now(),
  });
  host.onPeer((event) => {
    if (event.kind !== "admitted" || event.role !== "member") return;
    watch.catchUpWith(event.id);
    watch.wake(event.id);
  });
  netmap.onEvent((event) => {
    if (event.kind !== "state" && event.kind !== "resumed") return;
    const peers = netmap.aliveOthers().filter((id) => event.kind === "resumed" || id === event.id);
    for (const id of peers) if (host.connected().includes(id)) watch.catchUpWith(id);
    watch.wake(event.kind === "state" ? event.id : undefined);
  });
  return watch;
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
