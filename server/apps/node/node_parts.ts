// The composition root: makes the parts of a node in the order of their dependencies, and starts
// none of them. Each part receives what it uses by name.
//
// A few parts must ask one that is made after them. They get a function, which nothing calls before
// the node starts. The conditions of the workers read most of the later parts that way.

import { join } from "node:path";
import { createPrng } from "../../../shared/base/prng.ts";
import type { ConsensusStatus } from "../../../shared/cluster/consensus/consensus_port.ts";
import { nodeMemory } from "../launch/machine_memory.ts";
import {
  type RestoredDisk,
  watchRestoredDisk,
} from "../../engine/cluster/consensus/restored_disk.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { damagedKeyOf } from "../../engine/names/catalog_damage.ts";
import { RecordSweep } from "../../engine/names/record_sweep.ts";
import { createSecondContents, type SecondContents } from "../../engine/names/second_contents.ts";
import { openSweepFile } from "../../engine/names/sweep_file.ts";
import { createSnapshots, type Snapshots } from "../../engine/upkeep/rescue/snapshots.ts";
import { withSingles } from "../../../shared/upkeep/replication/copy_count.ts";
import { PoolHistory } from "../../../shared/cluster/membership/pool_history.ts";
import { IdleScheduler } from "../../platform/work/idle_scheduler.ts";
import { withDiskAdvice } from "../../platform/disk/disk_failure.ts";
import { Workers } from "../../platform/work/workers.ts";
import { createEventHub } from "../../api/app/event_hub.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import type { App } from "../../api/app/routes.ts";
import type { NodeDisk } from "./base/node_disk.ts";
import { makeEngines } from "./engines/node_engines.ts";
import { makeControl } from "./admin/node_control.ts";
import { createTimings } from "./base/node_timings.ts";
import { Thumbnails } from "../../engine/files/thumbnails/thumbnails.ts";
import { makeApp, makeS3Face, type NodeFacesOptions } from "./api/node_faces.ts";
import { makeNetwork, type NodeNetworkOptions } from "./base/node_network.ts";
import { makeHealth } from "./admin/node_health.ts";
import { assertWritable, faultOf, giveUp } from "./node_refusals.ts";
import { makeTokens } from "./admin/node_tokens.ts";
import { createNodeView } from "./admin/node_view.ts";
import { makeCertificates } from "./admin/node_https.ts";
import { NodeAddress } from "./admin/node_address.ts";
import { makeAdmin } from "./api/node_admin.ts";
import type { SavedSettings } from "./admin/saved_settings.ts";
import type { RecentLog } from "../../platform/work/recent_log.ts";
import type { NodeBackups } from "../../backup/scheduled/node_backups.ts";
import { makeCredentials } from "./admin/node_revocation.ts";
import { type Conditions, createConditions } from "../../../shared/upkeep/worker_conditions.ts";
import type { Services } from "../../api/app/services.ts";
import type { ClockWatch } from "../../engine/cluster/consensus/clock_watch.ts";
import { makeClock } from "./base/node_clock.ts";

/** What a node is started with. */
export interface StartOptions
  extends Pick<NodeNetworkOptions, "config" | "live" | "seat" | "speaks" | "transports"> {
  readonly log: RecentLog;
  readonly settings: SavedSettings;
}

/** The open data folder, and the ways in which this start can end. */
interface NodeRun {
  readonly disk: NodeDisk;
  readonly fail: (error: unknown) => void;
  readonly end: () => void;
  readonly kill: (downtimeMs?: number) => void;
  /** Ends a node that an admin has forgotten. Its next start refuses, and says how to rejoin. */
  readonly stayOut: () => void;
  readonly restart: () => void;
}

/** All parts, made and not started. */
export interface NodeParts
  extends
    Omit<NodeFacesOptions, "http" | "callNode" | "timings">,
    Pick<NodeRun, "fail" | "stayOut"> {
  readonly conditions: Conditions;
  readonly workers: Workers;
  readonly clock: ClockWatch;
  readonly restored: RestoredDisk;
  readonly recordSweep: RecordSweep;
  readonly secondContents: SecondContents;
  readonly snapshots: Snapshots;
  readonly backups: NodeBackups;
  readonly app: App;
  readonly services: Services;
  /** HTTP base URLs for others and for this machine, once it listens. */
  readonly reach: { http: string | null; local: string; line: string | null };
}

/** Makes the parts. @throws {SkyringError} corrupt, disk_failed, bad_setting */
export async function makeParts(
  { config, live, seat, log, settings, speaks, transports }: StartOptions,
  { disk, fail, end, kill, stayOut, restart }: NodeRun,
): Promise<NodeParts> {
  const { database, check, runs } = disk;
  const { folder } = seat.lock;
  const reach: NodeParts["reach"] = { http: null, local: "", line: null };
  const prng = createPrng(crypto.getRandomValues(new Int32Array(1))[0] ?? 1);
  const scheduler = new IdleScheduler();
  const timings = createTimings();
  const conditions: Conditions = createConditions(() => (
    { consensus, netmap, sync, catalog, offers, clock, restored, check, control, view }
  ));
  const clockIsRight = (): boolean => conditions.hold(["isClockRight"]);

  const network = await makeNetwork({
    config,
    live,
    seat,
    log,
    disk,
    prng,
    scheduler,
    fail,
    clockIsRight,
    speaks,
    transports,
  });
  const { self, consensus, netmap, healthFile } = network;
  const workers = new Workers({
    conditions,
    scheduler,
    maintenanceTime: live.maintenanceTime,
    onFailed: (name, error) => {
      log.warn("worker_failed", { name, error: withDiskAdvice(error, folder) });
      // Some workers read the tables directly, so nobody else has seen the damage.
      const damaged = damagedKeyOf(error);
      if (damaged !== undefined) engines.recordUpkeep.noteDamage(registerKey(damaged));
    },
    storage: {
      saved: healthFile.read().ledger,
      save: (ledger) =>
        healthFile.save({ ledger }).catch((error) => log.warn("health_not_saved", { error })),
    },
  });
  const restored = watchRestoredDisk({
    self,
    log,
    halt: () => void consensus.stop(),
    roster: () => consensus.roster(),
    giveUp: () => void giveUp(seat, network).then(fail, fail),
  });

  const engines = await makeEngines({
    config,
    live,
    seat,
    log,
    disk,
    network,
    conditions,
    timings,
    prng,
    assertWritable: () => assertWritable({ view, network, clock, restored }),
    assertClock: () => clock.assertRight(),
    clockCatchUp: () => clock.caughtUp(),
    clockIsRight,
    // No node may collect blocks that a damaged or overwritten record could name.
    quietMs: (): number | undefined =>
      engines.recordUpkeep.hasDamage || engines.rollbacks.isSaving
        ? undefined
        : recordSweep.quietMs(),
  });
  const { catalog, sync, offers, records } = engines;
  const recordSweep: RecordSweep = new RecordSweep({
    database,
    catalog,
    isDiskFull: () => disk.blocks.isDiskFull(),
    saved: await openSweepFile({ folder, run: runs.run, last: runs.last }),
    settledIn: () => offers.done() ? settledIn(consensus.status()) : undefined,
    takeWritten: () => consensus.takeWritten(),
    read: (key, options) => records.read(key, options),
  });
  const secondContents = createSecondContents({
    database,
    catalog,
    self,
    consensus,
    fresh: engines.freshCatalog,
    read: (key) => records.read(key),
  });
  const snapshots = createSnapshots({
    folder,
    database,
    catalog,
    conditions,
    log,
    members: () => consensus.status().roster?.members.length,
    now: Date.now,
  });

  const view = createNodeView({
    config,
    seat,
    disk,
    network,
    workers,
    engines,
    now: Date.now,
    copies: () => {
      const [copies, lacking] = [engines.repair.copies(), secondContents.lacking()];
      return copies && lacking !== undefined ? withSingles(copies, lacking) : undefined;
    },
    leaving: () => control.leaving() !== "no",
    fault: () => faultOf({ restored, clock, check, catalog }),
    http: () => reach.http,
    line: () => reach.line,
  });
  const credentials = makeCredentials({ seat, network }, engines);
  const address = new NodeAddress({ config, live, seat, log, disk, network, engines });
  const health = makeHealth({
    config,
    live,
    seat,
    log,
    disk,
    network,
    workers,
    engines,
    view,
    credentials,
    address,
  });
  const certificates = makeCertificates({ network, log, engines });
  const events = createEventHub({ boot: disk.identity.bootId, now: Date.now });
  const codes = new LoginCodes(() => performance.now(), self);
  const history = new PoolHistory();
  const thumbnails = new Thumbnails(join(folder, "thumbnails"), nodeMemory());
  const { tokens, tokenTalk } = await makeTokens({ config, seat, log, network });

  const control = makeControl({
    config,
    settings,
    live,
    seat,
    log,
    disk,
    network,
    workers,
    engines,
    health,
    events,
    tokens,
    nodes: view.nodes,
    end,
    kill,
  });
  const clock = makeClock(network, control.channel);
  const { callNode, backups } = makeAdmin({
    config,
    live,
    seat,
    log,
    disk,
    network,
    engines,
    control,
    view,
    tokens,
    codes,
    settings,
    restart,
    fetch: async (request): Promise<Response> => await app.fetch(request),
  });

  const { app, services } = makeApp({
    config,
    live,
    seat,
    log,
    disk,
    network,
    workers,
    timings,
    engines,
    control,
    view,
    health,
    credentials,
    address,
    events,
    history,
    thumbnails,
    codes,
    certificates,
    tokens,
    tokenTalk,
    callNode,
    http: () => reach.http,
  });
  network.serve(app, makeS3Face({ config, tokens, engines, network }));
  return {
    config,
    live,
    seat,
    log,
    disk,
    network,
    conditions,
    workers,
    restored,
    engines,
    recordSweep,
    secondContents,
    snapshots,
    view,
    credentials,
    address,
    health,
    certificates,
    events,
    codes,
    history,
    thumbnails,
    tokens,
    tokenTalk,
    control,
    clock,
    backups,
    app,
    services,
    reach,
    fail,
    stayOut,
  };
}

/** The epoch for which this node has read all its registers. */
function settledIn({ roster, arriving }: ConsensusStatus): number | undefined {
  return arriving === 0 ? roster?.epoch : undefined;
}
