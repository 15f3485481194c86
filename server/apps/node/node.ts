// Starts the parts of a node in order, and stops them in reverse. node_parts.ts makes them,
// node_events.ts connects their events, and node_workers.ts lists the background work.
//
//   node_disk (database, blocks, identity) -> node_network (HTTP port, libp2p, liveness,
//   consensus) -> node_engines (catalog, records, pool) -> node_faces (HTTP app)

import { beginningOf, foundsOf } from "./beginning.ts";
import { publicUrlOf } from "../launch/config.ts";
import { disownDatabase } from "../../platform/disk/identity.ts";
import type { Features } from "../../engine/cluster/membership/features.ts";
import { linkRecords } from "../../engine/access/links/link_records.ts";
import { withDiskAdvice } from "../../platform/disk/disk_failure.ts";
import { lineAddress } from "../../api/line/line_address.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { localUrl } from "../../platform/net/addresses/http_address.ts";
import { automaticCapacity, shareDiskIfNew } from "./admin/automatic_capacity.ts";
import { openNodeDisk } from "./base/node_disk.ts";
import { inviteOf, makeLine } from "./api/node_faces.ts";
import type { NodeNetworkOptions } from "./base/node_network.ts";
import type { NodeExit, RunningNode } from "./node_process.ts";
import { startHttps } from "./admin/node_https.ts";
import { SavedSettings } from "./admin/saved_settings.ts";
import { RecentLog } from "../../platform/work/recent_log.ts";
import { makeLiveSettings } from "./admin/node_settings.ts";
import { hasDeparted, markForgotten } from "../../engine/cluster/membership/departed.ts";
import { eraseAndReport } from "./admin/node_erasure.ts";
import { adopt, connect, refresh, refreshDelay, watchClock } from "./node_events.ts";
import { collectGarbage, releaseWhenIdle } from "../../platform/work/idle_memory.ts";
import { makeParts, type NodeParts, type StartOptions } from "./node_parts.ts";
import { avoidTakenName } from "./name_clash.ts";
import { listWorkers } from "./node_workers.ts";

type NodeOptions = Pick<NodeNetworkOptions, "config" | "seat" | "log" | "speaks" | "transports">;

/** A stop that takes longer counts as finished. */
const endMsMax = 10_000;
/** How long a stop waits for the voters of the writes that are under way. */
const drainMsMax = 3_000;
/** The file index is suspended once it has been unused for one whole interval. */
const indexRest = { ms: 20_000, idleMs: 20_000 } as const;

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
  await shareDiskIfNew(options);
  const disk = await openNodeDisk({
    folder: options.seat.lock.folder,
    capacityBytes: options.config.capacity,
    automaticBytes: automaticCapacity(options),
    renew: options.config.renew,
    newPool: options.config.newPool,
    hasOthers: options.seat.join.length > 0,
    now: Date.now,
    log: options.log,
    onFailed: fail,
  });
  const end = () => {
    // Deleting the credentials or data is the last step of the stop, and must not be cut short.
    hasDeparted(options.seat.lock.folder)
      .then((hasLeft) => hasLeft ? stop() : within(stop(), endMsMax))
      .then(() => exit.resolve(0), fail);
  };
  let isForgotten = false;
  const stayOut = () => {
    if (isForgotten) return;
    isForgotten = true;
    const { folder } = options.seat.lock;
    options.log.warn("forgotten", { why: "an admin ran forget for this node" });
    // The mark comes first: with only the new identity, a crash would let the node rejoin unasked.
    markForgotten(folder, disk.identity.id)
      .then(() => disownDatabase(folder))
      .then(() => exit.resolve("again"), fail);
  };
  const restart = () => exit.resolve("again");
  const kill = (downtimeMs?: number) => exit.resolve(downtimeMs ? { downtimeMs } : "killed");
  const parts = await makeParts(options, { disk, fail, end, kill, stayOut, restart }).catch(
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
    stopping.push(watchClock(parts, restart), await avoidTakenName(parts, restart));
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
  const invite = () => inviteOf({ config: options.config, network, http: () => reach.http });
  const { view, health } = parts;
  const look = () => ({
    isReady: view.ready().ready,
    nodes: view.nodes(),
    health: health.report(),
    outage: health.outage(),
  });
  const running = { id, bootId, http: local, dashboard, invite, p2p, line, look, stop };
  const { features, scheduler, http: { certificate } } = network;
  const { host, httpsLan } = options.config;
  const lifecycle = { exited: exit.promise, releaseMemoryWhenIdle: () => releaseMemory(parts) };
  return { ...running, ...lifecycle, host, httpsLan, view, features, scheduler, certificate };
}

function releaseMemory({ network: { scheduler }, disk, engines }: NodeParts): () => void {
  const release = () => {
    disk.buffers.clear();
    disk.blocks.dropBuffers();
    collectGarbage();
  };
  const residentBytes = () => Deno.memoryUsage().rss;
  const isTransferring = (lingerMs: number): boolean =>
    engines.activity.isTransferring(lingerMs) || engines.isServingBlocks(lingerMs);
  const cancels = [
    releaseWhenIdle({ scheduler, activity: { isTransferring }, release, residentBytes }),
    scheduler.every(indexRest, () => void engines.catalog.index.suspendIfUnused()),
  ];
  return () => cancels.forEach((cancel) => cancel());
}

function withSavedSettings(given: NodeOptions): StartOptions {
  const log = given.log instanceof RecentLog
    ? given.log
    : new RecentLog(() => given.log, given.config.logLevel);
  const settings = new SavedSettings(given.config, { folder: given.seat.lock.folder, log });
  settings.checkNetwork(given.seat);
  const config = settings.config();
  return { ...given, log, settings, config, live: makeLiveSettings(config) };
}

/** Starts everything. Each part adds its stop function to `stopping`. */
async function startParts(parts: NodeParts, stopping: (() => unknown)[]): Promise<void> {
  const { network, engines, workers, config, disk } = parts;
  const { http, host, swim, goodbyes, netmap, consensus, scheduler } = network;
  connect(parts);
  stopping.push(disk.awake.watch(scheduler));
  const unsaved = (error: unknown) => parts.log.warn("start_not_prepared", { error });
  stopping.push(() => engines.catalog.close().catch(unsaved));
  // The first request, or a resumed job, may already ask which backups this node runs.
  await parts.backups.plans.load();
  stopping.push(() => parts.thumbnails.stop(), () => http.stop());
  const port = await http.start();
  const isSecure = config.tlsCert !== undefined;
  const local = localUrl({ host: config.host, port, isSecure });
  parts.reach.http = publicUrlOf(config) ?? local;
  // A certificate is most often for the advertised name alone.
  parts.reach.local = isSecure ? parts.reach.http : local;
  stopping.push(() => network.handover.stop(), () => host.stop());
  await host.start();
  stopping.push(() => engines.exchange.stop());
  swim.start();
  stopping.push(async () => {
    await goodbyes.close(swim.others());
    await swim.stop({ clean: true });
  });
  const saved = consensus.roster();
  if (saved !== undefined) await adopt(parts, saved);
  // The pool of a node that has lost its database may still exist, so its neighbours keep waiting.
  else if (!disk.returns) await parts.seat.lock.publishWait(parts.seat.awaits);
  const leaving = parts.control.leaving() === "proposed";
  consensus.start(leaving ? { kind: "leave" } : beginningOf(parts, foundsOf(parts)));
  stopping.push(async () => {
    await within(consensus.drain(), drainMsMax);
    await consensus.stop();
    const isSaved = !consensus.stuck() && engines.catalog.isSaved;
    if (isSaved) await parts.recordSweep.save().catch(unsaved);
    // No key is decided any more, so the last ones reach the catalog and then the other members.
    await engines.catalog.settled();
    engines.sync.stop();
  });
  stopping.push(() =>
    parts.snapshots.takeLast().catch((error) => parts.log.warn("snapshot_failed", { error }))
  );
  stopping.push(async () => {
    engines.chord.stop();
    await Promise.all([workers.stop(), network.absences.save(), network.trustedClock.save()]);
    await engines.repair.stop();
  });
  await engines.sync.start();
  engines.own.localIndex(linkRecords).load();
  parts.health.preload();
  await startLine(parts, stopping);
  for (const worker of listWorkers(parts)) workers.start(worker);
  stopping.push(parts.address.start(), startHttps(parts), () => parts.control.stop());
  parts.control.jobs.resume();
  stopping.push(() => parts.backups.stop());
  parts.backups.wake();
  disk.check.start(() => consensus.wake());
  // The node may be ready before the first tick, and its name and addresses must be known by then.
  refresh(parts);
  stopping.push(scheduler.every(refreshDelay, () => refresh(parts)), () => parts.events.stop());
  // New members get their council seats, and become ready, only once all profiles report this.
  consensus.onServing(() => refresh(parts));
  stopping.push(() => consensus.onServing(() => {}));
  stopping.push(() => engines.changes.stop(), () => engines.presence.stop());
  parts.log.info("node_started", {
    id: disk.identity.id,
    members: netmap.roster()?.members.length,
  });
}

/** Starts the line protocol if it has a port. */
async function startLine(parts: NodeParts, stopping: (() => unknown)[]): Promise<void> {
  const server = makeLine(parts.app, parts);
  if (server === undefined) return;
  stopping.push(() => server.stop());
  const port = await server.start();
  parts.reach.line = lineAddress(parts.config.lineHost, port, parts.network.host.addresses());
}
