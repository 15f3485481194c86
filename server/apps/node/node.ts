// The composition root: makes the parts of a node, starts them in order, and stops them in reverse.
// It also connects the parts' events, and holds the rules for them: what counts as activity, which
// file changes appear in the activity history, and when the node restarts itself.
//
//   node_disk (database, blocks, identity) -> node_network (HTTP port, libp2p, liveness,
//   consensus) -> node_engines (catalog, records, pool) -> node_faces (HTTP app)

import { join } from "node:path";
import { dhtReplication } from "../../../shared/base/connection_limits.ts";
import { createPrng } from "../../../shared/base/prng.ts";
import type { ConsensusStatus } from "../../../shared/cluster/consensus/consensus_port.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import { beginningOf, foundsOf, refusalHelp, yieldToOtherPool } from "./beginning.ts";
import { publicUrlOf } from "../launch/config.ts";
import { nodeMemory } from "../launch/machine_memory.ts";
import { afterCheck } from "../../platform/disk/database_check.ts";
import { disownDatabase } from "../../platform/disk/identity.ts";
import { isConversion } from "../../../shared/upkeep/policies/conversion.ts";
import { isUnlistedName } from "../../../shared/names/own_names.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { decodeEntry, type FileEntry, lastAuthor } from "../../../shared/files/file_entry.ts";
import { arrivalOf, wasMovedAway } from "../../../shared/files/file_moves.ts";
import { isImpliedRecord } from "../../engine/files/folder_marks.ts";
import { startProviding } from "../../engine/upkeep/replication/provide.ts";
import {
  type RestoredDisk,
  watchRestoredDisk,
} from "../../engine/cluster/consensus/restored_disk.ts";
import { RecordSweep } from "../../engine/names/record_sweep.ts";
import { type SecondContents, startSecondContents } from "../../engine/names/second_contents.ts";
import { openSweepFile } from "../../engine/names/sweep_file.ts";
import { startSnapshots } from "../../engine/upkeep/rescue/snapshots.ts";
import { copiesKnown } from "../../api/rest/copies_known.ts";
import type { Features } from "../../engine/cluster/membership/features.ts";
import { startHistory } from "../../engine/cluster/membership/history_loop.ts";
import { withSingles } from "../../../shared/upkeep/replication/copy_count.ts";
import { PoolHistory } from "../../../shared/cluster/membership/pool_history.ts";
import { createSetBackCheck } from "../../platform/work/clock.ts";
import { idleBeatMs, IdleScheduler } from "../../platform/work/idle_scheduler.ts";
import { linkRecords } from "../../engine/access/links/link_records.ts";
import { withDiskAdvice } from "../../platform/disk/disk_failure.ts";
import { Workers } from "../../platform/work/workers.ts";
import { createEventHub } from "../../api/app/event_hub.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import type { App } from "../../api/app/routes.ts";
import { lineAddress } from "../../api/line/line_address.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { localUrl } from "../../platform/net/http_address.ts";
import { type NodeDisk, openNodeDisk } from "./node_disk.ts";
import type { CommonParts } from "./engine_parts.ts";
import { makeEngines } from "./node_engines.ts";
import { makeControl } from "./node_control.ts";
import { createTimings } from "./node_timings.ts";
import { Thumbnails } from "../../engine/files/thumbnails/thumbnails.ts";
import { inviteOf, makeApp, makeLine, makeS3Face, type NodeFacesOptions } from "./node_faces.ts";
import { makeNetwork, type NodeNetworkOptions } from "./node_network.ts";
import { makeHealth } from "./node_health.ts";
import { assertWritable, copied, faultOf, giveUp } from "./node_refusals.ts";
import type { NodeExit, RunningNode } from "./node_process.ts";
import { makeTokens } from "./node_tokens.ts";
import { createNodeView } from "./node_view.ts";
import { auditRoster } from "./node_accounts.ts";
import { makeCertificates, startHttps } from "./node_https.ts";
import { NodeAddress } from "./node_address.ts";
import { makeAdmin } from "./node_admin.ts";
import { SavedSettings } from "./saved_settings.ts";
import { RecentLog } from "../../platform/work/recent_log.ts";
import type { NodeBackups } from "../../backup/scheduled/node_backups.ts";
import { makeLiveSettings } from "./node_settings.ts";
import { carryOverSettings } from "../../engine/upkeep/admin/merged_settings.ts";
import { poolSettingsFeature } from "../../../shared/base/version.ts";
import { isMarkedForErasure } from "../../engine/cluster/membership/departed.ts";
import { eraseAndReport } from "./node_erasure.ts";
import { makeCredentials, startCredentials } from "./node_revocation.ts";

type NodeOptions = Pick<NodeNetworkOptions, "config" | "seat" | "log" | "speaks" | "transports">;

type StartOptions = NodeOptions & Pick<CommonParts, "live"> & {
  readonly log: RecentLog;
  readonly settings: SavedSettings;
};

/** All parts, made and not started. */
interface NodeParts extends Omit<NodeFacesOptions, "http"> {
  readonly app: App;
  readonly backups: NodeBackups;
  readonly startCommandSweep: () => void;
  /** HTTP base URLs for others and for this machine, once it listens. */
  readonly reach: { http: string | null; local: string; line: string | null };
  /** The loops over the registers and over small values of keys, once they run. */
  readonly sweeping: { records: RecordSweep | undefined; contents: SecondContents | undefined };
  readonly restored: RestoredDisk;
  readonly fail: (error: unknown) => void;
  /** Ends this start. The process then starts again as a new node with the same blocks. */
  readonly again: () => void;
}

const viewDelay = { ms: 500, idleMs: 5_000 };
/** A change of a file is news for so long. */
const newsMs = 60_000;
/** A stop that takes longer counts as finished. */
const endMsMax = 10_000;

/** Opens and starts a node. @throws {SkyringError} corrupt, disk_failed, bad_setting, conflict */
export async function startNode(
  given: NodeOptions,
): Promise<RunningNode & { readonly features: Features }> {
  const options = withSavedSettings(given);
  const exit = Promise.withResolvers<NodeExit>();
  const fail = (error: unknown) => {
    options.log.error("node_failed", { error: withDiskAdvice(error, options.seat.lock.folder) });
    exit.resolve(1);
  };
  const disk = await openNodeDisk({
    folder: options.seat.lock.folder,
    capacityBytes: options.config.capacity,
    renew: options.config.renew,
    newPool: options.config.newPool,
    hasOthers: options.seat.join.length > 0,
    now: Date.now,
    log: options.log,
    onFailed: fail,
  });
  const end = () => {
    // Erasure is the last step of the stop, and must not be cut short.
    isMarkedForErasure(options.seat.lock.folder)
      .then((erases) => erases ? stop() : within(stop(), endMsMax))
      .then(() => exit.resolve(0), fail);
  };
  let isForgotten = false;
  const again = () => {
    if (isForgotten) return;
    isForgotten = true;
    options.log.warn("forgotten", {
      why: "an operator ran forget for this node",
      next: "a new identity",
    });
    disownDatabase(options.seat.lock.folder).then(() => exit.resolve("again"), fail);
  };
  const restart = () => exit.resolve("again");
  const kill = (downtimeMs?: number) => exit.resolve(downtimeMs ? { downtimeMs } : "killed");
  const parts = await makeParts(options, { disk, fail, end, kill, again, restart }).catch(
    async (error) => {
      await disk.stop();
      throw error;
    },
  );
  const erase = () => eraseAndReport(parts);
  const stopping: (() => unknown)[] = [erase, () => disk.stop()];
  const stop = async () => {
    for (const stopPart of stopping.splice(0).reverse()) await stopPart();
    exit.resolve(0);
  };
  try {
    await startParts(parts, stopping);
    stopping.push(watchClock(parts, restart));
    parts.network.scheduler.allowIdle();
  } catch (error) {
    await stop();
    throw error;
  }
  const { identity: { id, bootId } } = disk;
  const { reach, network } = parts;
  const p2p = network.host.addresses();
  const { http, local, line } = reach;
  const dashboard = () => `${http}/?token=${parts.codes.make(parts.tokens.own)}`;
  const invite = () => inviteOf({ ...parts, http: () => parts.reach.http });
  const { view, health } = parts;
  const look = () => ({
    isReady: view.ready().ready,
    nodes: view.nodes(),
    health: health.report(),
  });
  const running = { id, bootId, http: local, dashboard, invite, p2p, line, look, stop };
  const { features, scheduler, http: { certificate } } = network;
  return { ...running, view, features, scheduler, certificate, exited: exit.promise };
}

function withSavedSettings(given: NodeOptions): StartOptions {
  const log = given.log instanceof RecentLog
    ? given.log
    : new RecentLog(() => given.log, given.config.logLevel);
  const settings = new SavedSettings(given.config, { folder: given.seat.lock.folder, log });
  const config = settings.config();
  return { ...given, log, settings, config, live: makeLiveSettings(config) };
}

/**
 * Many loops and caches remember times of the wall clock. After it was set back, each of them would
 * wait until that time comes again. A new start forgets them all. After a jump forward, some of
 * their deadlines may have passed. @returns its stop function
 */
function watchClock({ log, network }: NodeParts, startAgain: () => void): () => void {
  const setBackMs = createSetBackCheck({ wall: Date.now, monotonic: () => performance.now() });
  let sleptMs = 0;
  return network.scheduler.every({ ...viewDelay, idleMs: idleBeatMs }, () => {
    if (network.sleptMs() > sleptMs) network.scheduler.noteActivity();
    sleptMs = network.sleptMs();
    const byMs = setBackMs();
    if (byMs === undefined) return;
    log.warn("clock_set_back", { byMs, next: "the node is restarting" });
    startAgain();
  });
}

async function makeParts(
  options: StartOptions,
  given: {
    readonly disk: NodeDisk;
    readonly fail: (error: unknown) => void;
    readonly end: () => void;
    readonly kill: (downtimeMs?: number) => void;
    readonly again: () => void;
    readonly restart: () => void;
  },
): Promise<NodeParts> {
  const { seat, log } = options;
  const { disk, fail } = given;
  const reach: NodeParts["reach"] = { http: null, local: "", line: null };
  const sweeping: NodeParts["sweeping"] = { records: undefined, contents: undefined };
  const prng = createPrng(crypto.getRandomValues(new Int32Array(1))[0] ?? 1);
  const scheduler = new IdleScheduler();
  const clockIsRight = (): boolean => control.clock.fault() === undefined;
  const network = await makeNetwork({ ...options, disk, prng, fail, clockIsRight, scheduler });
  const workers = makeWorkers(options, network);
  const shared = { ...options, disk, network, workers, timings: createTimings() };
  const restored = watchRestoredDisk({
    self: network.self,
    log,
    halt: () => void network.consensus.stop(),
    roster: () => network.consensus.roster(),
    giveUp: () => void giveUp(seat, network).then(fail, fail),
  });
  const engines = await makeEngines({
    ...shared,
    prng,
    assertWritable: () => assertWritable({ view, network, control, restored }),
    assertClock: () => control.clock.assertRight(),
    clockCatchUp: () => control.clock.caughtUp(),
    clockIsRight,
    writable: () => view.maintains() && !control.handingOff() && disk.check.hasPassed(),
    quietMs: () => sweeping.records?.quietMs(),
  });
  const view = createNodeView({
    ...shared,
    engines,
    now: Date.now,
    copies: () => {
      const [copies, lacking] = [engines.repair.copies(), sweeping.contents?.lacking()];
      return copies && lacking !== undefined ? withSingles(copies, lacking) : undefined;
    },
    leaving: () => control.leaving() !== "no",
    fault: () => faultOf({ restored, control, check: disk.check, catalog: engines.catalog }),
    http: () => reach.http,
    line: () => reach.line,
  });
  const credentials = await makeCredentials(shared, engines);
  const core = {
    ...shared,
    engines,
    view,
    credentials,
    address: new NodeAddress({ ...shared, engines }),
  };
  const faces = { ...core, health: makeHealth(core), ...await makeVisitorParts(shared, engines) };
  const offered = () => engines.offers.done();
  const control = makeControl({ ...faces, ...given, nodes: view.nodes, offered });
  const fetch = async (request: Request): Promise<Response> => await front.app.fetch(request);
  const admin = makeAdmin({ ...faces, control, fetch, restart: given.restart });
  const front = makeApp({ ...faces, ...admin, control, http: () => reach.http });
  network.serve(front.app, makeS3Face(faces));
  return { ...faces, ...front, ...admin, ...given, control, reach, sweeping, restored };
}

function makeWorkers({ seat, log }: StartOptions, network: NodeParts["network"]): Workers {
  const { healthFile, scheduler } = network;
  const onFailed = (name: string, error: unknown): void =>
    log.warn("worker_failed", { name, error: withDiskAdvice(error, seat.lock.folder) });
  return new Workers(onFailed, scheduler, {
    saved: healthFile.read().ledger,
    save: (ledger) =>
      healthFile.save({ ledger }).catch((error) => log.warn("health_not_saved", { error })),
  });
}

/** What only the faces of a node use. */
async function makeVisitorParts(shared: CommonParts, engines: NodeParts["engines"]) {
  return {
    certificates: makeCertificates({ ...shared, engines }),
    events: createEventHub({ boot: shared.disk.identity.bootId, now: Date.now }),
    codes: new LoginCodes(() => performance.now(), shared.network.self),
    history: new PoolHistory(),
    thumbnails: new Thumbnails(join(shared.seat.lock.folder, "thumbnails"), nodeMemory()),
    ...await makeTokens(shared),
  };
}

/** Starts everything. Each part adds its stop function to `stopping`. */
async function startParts(parts: NodeParts, stopping: (() => unknown)[]): Promise<void> {
  const { network, engines, workers, config, disk } = parts;
  const { http, host, swim, goodbyes, netmap, consensus, scheduler } = network;
  connect(parts);
  stopping.push(disk.awake.watch(scheduler));
  const unsaved = (error: unknown) => parts.log.warn("start_not_prepared", { error });
  stopping.push(() => engines.catalog.close().catch(unsaved));
  stopping.push(() => parts.thumbnails.stop(), () => http.stop());
  const port = await http.start();
  const isSecure = config.tlsCert !== undefined;
  const local = localUrl({ host: config.host, port, isSecure });
  parts.reach.http = publicUrlOf(config) ?? local;
  // A certificate is most often for the advertised name alone.
  parts.reach.local = isSecure ? parts.reach.http : local;
  stopping.push(() => host.stop());
  await host.start();
  stopping.push(() => engines.exchange.stop());
  swim.start();
  stopping.push(async () => {
    await goodbyes.close(swim.others());
    await swim.stop({ clean: true });
  });
  const saved = consensus.roster();
  if (saved !== undefined) await adopt(parts, saved);
  const leaving = parts.control.leaving() === "proposed";
  consensus.start(leaving ? { kind: "leave" } : beginningOf(parts, foundsOf(parts)));
  stopping.push(async () => {
    await consensus.stop();
    const isSaved = !consensus.stuck() && engines.catalog.isSaved;
    if (isSaved) await parts.sweeping.records?.save().catch(unsaved);
    // No key is decided any more, so the last ones reach the catalog and then the other members.
    await engines.catalog.settled();
    engines.sync.stop();
  });
  stopping.push(keepSnapshots(parts), async () => {
    engines.chord.stop();
    await Promise.all([workers.stop(), network.absences.save()]);
    await engines.repair.stop();
  });
  await startLoops(parts);
  await startLine(parts, stopping);
  stopping.push(parts.address.start(), startHttps(parts), () => parts.control.stop());
  parts.control.start();
  parts.startCommandSweep();
  stopping.push(() => parts.backups.stop());
  await parts.backups.start();
  disk.check.start(() => consensus.wake());
  // The node may be ready before the first tick, and its name and addresses must be known by then.
  refresh(parts);
  stopping.push(scheduler.every(viewDelay, () => refresh(parts)), () => parts.events.stop());
  stopping.push(() => engines.changes.stop(), () => engines.presence.stop());
  parts.log.info("node_started", {
    id: disk.identity.id,
    members: netmap.roster()?.members.length,
  });
}

/** Starts the snapshots of the database. @returns what takes the last one */
function keepSnapshots({ seat, disk, network, engines, workers, log }: NodeParts): () => unknown {
  const { catalog, offers, sync } = engines;
  const members = () => {
    const { member, roster } = network.consensus.status();
    const isWhole = member && sync.synced && offers.done() && !catalog.rebuilding;
    return isWhole && disk.check.hasPassed() ? roster?.members.length : undefined;
  };
  const source = { folder: seat.lock.folder, database: disk.database, now: Date.now };
  const takeLast = startSnapshots({ ...source, catalog, workers, members, log });
  return () => takeLast().catch((error) => log.warn("snapshot_failed", { error }));
}

/** Starts the line protocol if it has a port. */
async function startLine(parts: NodeParts, stopping: (() => unknown)[]): Promise<void> {
  const server = makeLine(parts.app, parts);
  if (server === undefined) return;
  stopping.push(() => server.stop());
  const port = await server.start();
  parts.reach.line = lineAddress(parts.config.lineHost, port, parts.network.host.addresses());
}

async function startLoops(parts: NodeParts): Promise<void> {
  const { network, engines, workers, config, view } = parts;
  const { host, netmap, consensus } = network;
  const { database, check, runs } = parts.disk;
  const { catalog, offers, records } = engines;
  engines.mesh.start();
  parts.tokenTalk.start(workers);
  engines.chord.start();
  await engines.sync.start();
  engines.catalog.onChange(() => workers.noteDiskUse());
  engines.own.localIndex(linkRecords).load();
  engines.recovery.start(workers);
  engines.repair.start();
  engines.sets.start();
  offers.start((files) => {
    const hasSettings = network.features.isOn(poolSettingsFeature);
    const ports = { self: network.self, live: parts.live, own: engines.own, hasSettings };
    return carryOverSettings(ports, files);
  });
  parts.health.start();
  startCredentials(parts);
  startHistory({
    history: parts.history,
    workers,
    now: Date.now,
    nodes: () => view.nodes(),
    roster: () => netmap.roster(),
    settled: () => copiesKnown({ ...view, now: Date.now }),
  });
  parts.sweeping.records = new RecordSweep({
    database,
    isDiskFull: () => parts.disk.blocks.isDiskFull(),
    catalog,
    workers: afterCheck(workers, check),
    saved: await openSweepFile({ folder: parts.seat.lock.folder, ...runs }),
    ready: () => view.ready().ready && !consensus.stuck(),
    settledIn: () => offers.done() ? settledIn(consensus.status()) : undefined,
    takeWritten: () => consensus.takeWritten(),
    read: (key, options) => records.read(key, options),
  });
  parts.sweeping.contents = startSecondContents({
    database,
    catalog,
    workers,
    self: network.self,
    consensus,
    fresh: engines.freshCatalog,
    read: (key) => records.read(key),
  });
  startProviding({
    isPublic: config.public,
    needed: () => config.public || (netmap.roster()?.members.length ?? 0) > dhtReplication,
    catalog,
    workers,
    ring: netmap,
    now: Date.now,
    providers: host.providers,
  });
}

/** The epoch for which this node has read all its registers. */
function settledIn({ roster, arriving }: ConsensusStatus): number | undefined {
  return arriving === 0 ? roster?.epoch : undefined;
}

/** Connects the events of one part with the actions of others. */
function connect(parts: NodeParts): void {
  const { engines, events, log, fail } = parts;
  const { host, swim, netmap, consensus, scheduler } = parts.network;
  const trouble = (event: string) => (error: unknown) => log.warn(event, { error });
  parts.network.report.add(() => ({ collectorWaits: parts.disk.brake.waits() }));
  consensus.onRoster((roster) => void adopt(parts, roster).catch(trouble("roster_not_followed")));
  consensus.onDecided((key, value) =>
    void engines.records.decided(key, value)?.catch(trouble("catalog_merge_failed"))
  );
  host.onDiscovered((found) => engines.mesh.discovered(found));
  host.onPeer((event) => {
    scheduler.noteActivity();
    if (event.kind === "gone") {
      swim.lost(event.id);
      // It may have answered clients just before, without telling the other catalogs.
      engines.settle([event.id]).catch((error) => log.debug("votes_not_settled", { error }));
    }
    if (event.kind === "refused") log.warn("peer_refused", { ...event, ...refusalHelp(event) });
    if (event.kind === "refused") yieldToOtherPool(parts);
    if (event.kind === "copied_identity") fail(copied(parts.seat, event.address));
    if (event.kind === "restored_disk") parts.restored.shownBy(event.id);
    if (event.kind === "admitted") consensus.wake();
    if (event.kind === "admitted") engines.sync.wake();
  });
  netmap.onEvent((event) => {
    scheduler.noteActivity();
    if (event.kind === "profile") {
      engines.mesh.wake();
      engines.repair.profilesChanged();
    }
    if (event.kind !== "state") return;
    if (event.state === "alive") engines.repair.memberBack();
    const level = event.state === "suspect" ? "debug" : "info";
    log[level]("member_state", { id: event.id, state: event.state });
    events.publish("member", { id: event.id, state: event.state });
  });
  engines.catalog.onChange((changes) => {
    scheduler.noteActivity();
    for (const { entry: { key, value }, before } of changes) {
      if (key.kind !== "file" || isUnlistedName(key.name)) continue;
      if (isConversion(before?.value, value)) continue;
      if (isImpliedRecord({ name: key.name, body: value.body })) continue;
      const by = parts.network.features.isOn("accounts")
        ? lastAuthor(decodeEntry(value))
        : undefined;
      const change = { name: key.name, deleted: value.deleted, by };
      events.publish("file", change);
      // A node that joins copies old names, too.
      const [now] = value.stamp;
      if (Date.now() - now >= newsMs) continue;
      const entry = decodeEntry(value);
      // Leave two kinds of deletion out of the activity history: the old name of a renamed file,
      // and the name of an already deleted file, which changes when a file in the trash is moved.
      if (value.deleted && (wasMovedAway(entry) || before?.value.deleted !== false)) continue;
      if (entry.current?.isRenamed && now === before?.value.stamp[0]) continue;
      // Purging a file's versions rewrites its record, but stores nothing.
      if (before && keepsCurrent(before.value, entry)) continue;
      parts.history.file(key.name, { ...change, now, arrival: arrivalOf(key.name, entry) });
    }
  });
}

/** Whether a changed record still has the same upload as its current version. */
function keepsCurrent(before: Value, { current }: FileEntry): boolean {
  if (current?.writtenAt === undefined) return false;
  const old = decodeEntry(before).current;
  return old?.cid === current.cid && (old.writtenAt ?? before.stamp[0]) === current.writtenAt;
}

async function adopt({ network, engines, log, events }: NodeParts, roster: Roster): Promise<void> {
  auditRoster(roster, { network, accounts: engines.accounts })
    .catch((error) => log.warn("audit_not_stored", { error }));
  network.netmap.setRoster(roster);
  const members = roster.members.length;
  log.info("roster_adopted", { epoch: roster.epoch, members });
  events.publish("member", { epoch: roster.epoch, members });
  engines.mesh.wake();
  engines.repair.rosterChanged();
  await engines.sync.follow(roster);
  engines.offers.rosterChanged();
}

/** Updates the phase and the profile that other nodes see. */
function refresh(parts: NodeParts): void {
  const { view, network, engines, events, log, again, address } = parts;
  parts.workers.reviewTasks(parts.disk.awake.now());
  engines.repair.profilesChanged();
  if (network.consensus.status().forgotten) again();
  if (view.update()) {
    const { phase, because } = view.profile().phase;
    log.info("phase", { phase, because });
    events.publish("phase", { phase, because });
  }
  const [profile, others] = [view.profile(), network.swim.others()];
  address.update(profile.addresses);
  network.swim.setProfile({ ...profile, report: network.report.read() });
  network.goodbyes.follow(others);
  network.absences.follow(others);
  // Outages, repair and handovers advance by timeouts and retries, without any event.
  const isSettled = profile.ready && profile.arriving + profile.blocks.surplus === 0 &&
    network.netmap.alive().filter(network.netmap.lacksNothing).length === others.length + 1;
  if (!isSettled) network.scheduler.noteActivity();
  network.features.carryOver();
  network.voters.follow();
}
