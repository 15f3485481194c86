// Makes the network of a node without starting it: the HTTP port, libp2p over that port and TCP,
// liveness, the netmap and consensus.

import { HybridClock } from "../../../../shared/cluster/consensus/clock.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { version } from "../../../../shared/base/version.ts";
import type { Prng } from "../../../../shared/base/prng.ts";
import { needing, ownSpeech, type Speaks } from "../../../../shared/peer/speech.ts";
import { type Config, publicUrlOf } from "../../launch/config.ts";
import { tlsOf } from "../../launch/process_config.ts";
import { createStartMarks } from "../../../engine/cluster/consensus/start_marks.ts";
import { ConsensusDriver } from "../../../engine/cluster/consensus/consensus_driver.ts";
import { createSteadyClock, systemClock } from "../../../platform/work/clock.ts";
import { type Goodbyes, openGoodbyes } from "../../../engine/cluster/membership/goodbyes.ts";
import { createNetmap, type Netmap } from "../../../engine/cluster/membership/netmap.ts";
import { DirectSockets } from "../../../platform/net/addresses/direct_visits.ts";
import { handoverReport } from "../../../engine/cluster/consensus/handover_report.ts";
import { Features } from "../../../engine/cluster/membership/features.ts";
import { createVoters } from "../../../engine/cluster/membership/voters.ts";
import { RefusedMembers } from "../../../engine/cluster/membership/refused_members.ts";
import { markedFeatures } from "../../../platform/disk/feature_marks.ts";
import { createReach, type Reach } from "../../../engine/cluster/membership/reach.ts";
import { createOwnReport, type OwnReport } from "../../../engine/cluster/membership/own_report.ts";
import {
  type Opinions,
  opinionsOf,
  othersVote,
} from "../../../engine/cluster/membership/opinions.ts";
import { VotedChanges } from "../../../engine/names/voted_changes.ts";
import { lanCertificateOf } from "../../../api/http/managed_https.ts";
import { budgetLimitsOf } from "../../../../shared/access/memory/request_shares.ts";
import { RequestMemory } from "../../../api/http/request_memory.ts";
import { nodeMemory } from "../../launch/machine_memory.ts";
import { problemResponse } from "../../../api/http/problems.ts";
import type { App } from "../../../api/app/routes.ts";
import type { S3Handler } from "../../../api/http/raw_request.ts";
import { asS3Error, errorAnswer } from "../../../api/s3/s3_answers.ts";
import { createHttpServer, type HttpServer } from "../../../api/http/server.ts";
import type { IdleScheduler } from "../../../platform/work/idle_scheduler.ts";
import type { Log } from "../../../platform/work/log.ts";
import { urlAddress } from "../../../platform/net/addresses/address.ts";
import { createHost, type Host, type HostOptions } from "../../../platform/net/host/host.ts";
import { swimChannelLimits, SwimDriver } from "../../../engine/cluster/membership/swim_driver.ts";
import type { NodeDisk } from "./node_disk.ts";
import type { Seat } from "../seat/seat.ts";
import { readHomeFolders } from "../seat/home_folders.ts";
import { usesDiscovery } from "../seat/neighbours.ts";
import { SecretHandover } from "../../../engine/cluster/membership/secret_handover.ts";
import { readCursorGrace } from "../../../platform/disk/cursor_grace.ts";
import { openFirstSecret } from "../../../platform/disk/first_secret.ts";
import { readGeneratedSecret } from "../../../platform/disk/generated_secret.ts";
import { maySocketOpen } from "../../../api/http/socket_origins.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { type HealthFile, openHealthFile } from "../../../engine/upkeep/health/health_file.ts";
import { voterPathsOf } from "../../../engine/cluster/membership/voter_paths.ts";
import { isPrimaryNode, managedHttpsOf } from "../../launch/https_setup.ts";
import type { LiveSettings } from "../../../engine/upkeep/admin/live_settings.ts";
import { automatic } from "../../../../shared/upkeep/admin/pool_settings.ts";
import {
  type AbsenceWatch,
  watchAbsences,
} from "../../../engine/cluster/membership/absence_watch.ts";
import { Keyring } from "../../../engine/cluster/membership/keyring.ts";
import {
  noteMissedGeneration,
  readMissedGeneration,
} from "../../../platform/disk/missed_revocation.ts";
import { withoutRetired } from "../../../platform/disk/pool_secret.ts";
import type { TrustedClock } from "../../../engine/cluster/consensus/trusted_clock.ts";
import { openTrustedClock } from "./node_time.ts";
import { awaitsStart, requestStart } from "./start_requests.ts";

const startingAnswer = (resource: string) =>
  errorAnswer(asS3Error(starting), { resource, requestId: "" });
const starting = new SkyringError("not_ready", "Cannot serve the request: the node is starting");

/**
 * Gateways, monitoring, open pages and idle `sync` commands call these routes, which must not keep
 * a node active. If one of them changes a record, the catalog reports that activity.
 */
const pollingUrl =
  /^\w+:\/\/[^/]+\/(ready|health|metrics|ui\/part\/state|api\/(nodes|changes|syncs(\/\w+)?))(\?|$)/;
const sockets = { awaitsStart, requestStart, createHost, createHttpServer };

export interface NodeNetworkOptions {
  readonly config: Config;
  /** Read the pool-wide settings here, not in `config`. */
  readonly live: LiveSettings;
  readonly seat: Seat;
  readonly log: Log;
  readonly disk: NodeDisk;
  readonly prng: Prng;
  readonly scheduler: IdleScheduler;
  readonly fail: (error: unknown) => void;
  /** Whether this node's clock agrees with the others'. Called after all parts are made. */
  readonly clockIsRight: () => boolean;
  /** The protocol versions of this program; only tests replace them. */
  readonly speaks?: Speaks | undefined;
  /** Replaces libp2p and node:http, for the simulator. */
  readonly transports?: typeof sockets | undefined;
}

export interface NodeNetwork {
  readonly self: NodeId;
  readonly scheduler: IdleScheduler;
  readonly http: HttpServer;
  /** Sets the app that answers requests. Before that, they get 503. */
  serve(app: App, s3: S3Handler): void;
  /** The names of --allow-host and of the pool, in lower case. The array is updated in place. */
  readonly allowHosts: readonly string[];
  /** Accepts the pool's host names, and adds them to the certificate of --https-lan. */
  setPoolHosts(names: readonly string[]): void;
  readonly directSockets: DirectSockets;
  readonly host: Host;
  readonly swim: SwimDriver;
  readonly goodbyes: Goodbyes;
  readonly absences: AbsenceWatch;
  readonly opinions: Pick<Opinions, "removalInMs">;
  readonly healthFile: HealthFile;
  readonly netmap: Netmap;
  /** Members that do not answer this node. */
  readonly reach: Reach;
  /** What the parts of this node tell the pool about its health. */
  readonly report: OwnReport;
  /** Reaches the nodes that wait in a failure drill. */
  readonly drills: Pick<typeof sockets, "awaitsStart" | "requestStart">;
  readonly consensus: ConsensusDriver;
  readonly features: Features;
  readonly voters: ReturnType<typeof createVoters>;
  readonly votes: VotedChanges;
  readonly clock: HybridClock;
  readonly trustedClock: TrustedClock;
  /** How long this process has slept since its start, in milliseconds. */
  readonly sleptMs: () => number;
  readonly keyring: Keyring;
  readonly handover: SecretHandover;
  /** A host with this node's identity that needs no disk. Use it only after `host` has stopped. */
  createBareHost(): Promise<Host>;
  /** Signs share links. @throws {SkyringError} not_ready */
  shareKey(): Uint8Array;
  /** Makes the secrets of access keys, the newest first. @throws {SkyringError} not_ready */
  accessKeys(): readonly Uint8Array[];
}

/** Makes the network of a node. @throws {SkyringError} bad_setting */
export async function makeNetwork(options: NodeNetworkOptions): Promise<NodeNetwork> {
  const { disk: { identity, database, awake }, log, prng, fail, scheduler } = options;
  const self = identity.id;
  const front = makeHttp(options);
  const secrets = await currentSecrets(options);
  const host = await makeHost(options, { ...front, secrets, origins: () => netmap });
  const { refused, ...membership } = await makeMembership(options, {
    host,
    history: () => consensus.history(),
  });
  const netmap: Netmap = membership.netmap;
  const votes = new VotedChanges(() => performance.now(), (id) => host.timing.distanceMs(id) > 0);
  const time = { wall: Date.now, monotonic: () => performance.now() };
  const trustedClock = await openTrustedClock(options, membership);
  const [steady, clock] = [
    createSteadyClock(time),
    new HybridClock({ ...time, times: trustedClock }),
  ];
  const opinions = makeOpinions(options, { host, ...membership });
  const consensus = new ConsensusDriver({
    self,
    boot: identity.boot,
    database,
    network: host,
    paths: voterPathsOf(host.streams, netmap),
    scheduler,
    onFailed: fail,
    mayVote: options.disk.check.mayVote,
    now: steady.now,
    wallNow: Date.now,
    strictNow: clock.strict,
    maintenanceTime: options.live.maintenanceTime,
    clockIsRight: options.clockIsRight,
    seed: prng.int(2 ** 31),
    opinions,
    onBadMessage: (from, reason) => log.warn("consensus_bad_message", { from, reason }),
    onStamp: (stamp) => clock.observe(stamp),
    onVote: (register, vote) => votes.note(register, vote),
    othersVote: () => othersVote(netmap),
    onNoRoom: (isNew) => {
      if (isNew) {
        log.warn("disk_full", {
          what: "this node cannot accept metadata changes until its disk has free space",
        });
      }
      options.disk.blocks.noteDiskFull().catch(fail);
    },
  });
  const keys = await makeKeys(options, { consensus, host, secrets });
  const features = new Features({
    consensus,
    placing: netmap.roster,
    members: netmap.snapshot,
    marked: () => markedFeatures(database),
    clock: systemClock,
  });
  consensus.onRoster(({ features }) => features && host.dismissUnfit());
  const report = createOwnReport();
  const clocks = { now: Date.now, awake: awake.now };
  report.add(handoverReport(() => consensus.status(), { ...clocks, nameOf: netmap.nameOf }));
  report.add(() => ({ refused: refused.among(netmap.roster()?.members ?? []) }));
  report.add(() => trustedClock.report());
  const { sleptMs } = steady; // watchClock() reads this clock every second
  const voters = createVoters({ consensus, features, netmap, clock: systemClock });
  const parts = { ...front, host, ...membership, consensus, features, voters, votes, clock };
  const drills = options.transports ?? sockets;
  return { self, scheduler, sleptMs, report, trustedClock, opinions, drills, ...keys, ...parts };
}

function makeOpinions(
  { disk: { identity, awake }, live }: NodeNetworkOptions,
  { host, netmap, absences }: Pick<NodeNetwork, "host" | "netmap" | "absences">,
): Opinions {
  return opinionsOf({
    netmap,
    absences,
    self: identity.id,
    graceMs: () => configuredGraceMs(live),
    awayMs: () => live.get("away"),
    connected: () => host.connected(),
    now: awake.now,
  });
}

function configuredGraceMs(live: LiveSettings): number | undefined {
  return live.get("grace") === automatic ? undefined : live.get("grace");
}

/** The configured secrets, unless a revocation has replaced them. */
async function currentSecrets(
  { config, seat, log }: NodeNetworkOptions,
): Promise<readonly string[]> {
  const secrets = await withoutRetired(seat.lock.folder, seat.secrets);
  if (config.secrets?.some((secret) => !secrets.includes(secret))) {
    const help = "`skyring revoke` has replaced the pool secret, so --secret is ignored; " +
      "the current one is in the data folder's `secret` file";
    log.warn("secret_retired", { help });
  }
  return secrets;
}

async function makeKeys(
  options: NodeNetworkOptions,
  { consensus, host, secrets }: Pick<NodeNetwork, "consensus" | "host"> & {
    readonly secrets: readonly string[];
  },
): Promise<
  Pick<NodeNetwork, "keyring" | "handover" | "shareKey" | "accessKeys" | "createBareHost">
> {
  const { config, seat, log, disk: { identity }, transports = sockets } = options;
  const { folder } = seat.lock;
  const keyring = new Keyring({
    group: config.group,
    folder,
    self: { id: identity.id, privateKey: identity.privateKey.raw },
    secrets,
    firstSecret: await openFirstSecret(folder, consensus.roster()?.lineage),
    cursorGrace: await readCursorGrace(folder),
    host,
    roster: () => consensus.roster(),
    now: Date.now,
  });
  consensus.onRoster(() => keyring.follow());
  const secret = (): string => keyring.secrets()[0] ?? "";
  host.keys.resume(
    await readMissedGeneration(folder, secret()),
    (generation) =>
      noteMissedGeneration(folder, { generation, secret: secret() })
        .catch((error) => log.warn("revocation_not_noted", { error })),
  );
  return {
    keyring,
    handover: await openHandover(options, { consensus, host, keyring }),
    shareKey: () => keyring.keys().share,
    accessKeys: () => keyring.keys().access,
    createBareHost: () => transports.createHost(bareHostOptions(options, keyring.secrets())),
  };
}

async function openHandover(
  { config, seat: { lock: { folder }, join }, log, disk: { identity } }: NodeNetworkOptions,
  { consensus, host, keyring }: Pick<
    NodeNetwork,
    "consensus" | "host" | "keyring"
  >,
): Promise<SecretHandover> {
  const handover = new SecretHandover({
    group: config.group,
    folder,
    self: { id: identity.id, privateKey: identity.privateKey.raw },
    keyring,
    host,
    roster: () => consensus.roster(),
    isConfigured: config.secrets !== undefined,
    async neighbourSecret(peer) {
      if (join.length === 0) return undefined;
      const nearby = await readHomeFolders({ ...config, folder });
      const other = nearby.find(({ holder }) => holder?.id === peer);
      return other && await readGeneratedSecret(other.folder);
    },
    log,
  });
  await handover.open();
  host.keys.handover = handover;
  host.onPeer(({ kind }) => void (kind === "admitted" && handover.review()));
  consensus.onRoster(() => handover.review());
  return handover;
}

/** Who belongs to the pool and who answers. */
async function makeMembership(
  { disk: { identity, database, awake }, seat, log, prng, scheduler, live }: NodeNetworkOptions,
  { host, history }: { readonly host: Host; readonly history: ConsensusDriver["history"] },
) {
  const goodbyes = openGoodbyes(database, (error) => log.warn("goodbye_not_kept", { error }));
  const healthFile = await openHealthFile(
    seat.lock.folder,
    (error) => log.warn("health_file_unreadable", { error }),
  );
  const swim = new SwimDriver({
    self: identity.id,
    boot: identity.boot,
    prng,
    log,
    now: () => performance.now(),
    scheduler,
    left: goodbyes.left,
    timing: host.timing,
    channel: host.channel("swim", swimChannelLimits),
  });
  const reach = createReach(() => performance.now(), {
    timing: host.timing,
    reachable: (id) => host.streams.reachable(id),
  });
  const refused = new RefusedMembers(() => performance.now());
  host.onPeer((event) => refused.note(event));
  const netmap = createNetmap({
    history,
    clashWith: (id) => refused.clashWith(id),
    liveness: swim,
    goodbyes,
    keptName: (id) => healthFile.read().nodes[id]?.name,
    connected: (id) => host.connected().includes(id),
    isCut: reach.isCut,
    peers: () => host.peers(),
    wallNow: Date.now,
    now: awake.now,
  });
  const absences = watchAbsences({
    netmap,
    saved: healthFile.read().absences,
    save: (absences) =>
      healthFile.save({ absences }).catch((error) => log.warn("health_not_saved", { error })),
    graceMs: () => configuredGraceMs(live),
    now: awake.now,
  });
  return { swim, goodbyes, absences, healthFile, netmap, reach, refused };
}

function makeHttp(
  { config, seat, log, disk: { buffers }, scheduler, transports = sockets }: NodeNetworkOptions,
) {
  let app: App | undefined;
  let s3: S3Handler | undefined;
  const allowHosts = config.allowHosts.map((name) => name.toLowerCase());
  const http = transports.createHttpServer(
    async (request, connection) => {
      if (!pollingUrl.test(request.url)) {
        scheduler.noteActivity(request.method === "GET" ? "routine" : "change");
      }
      return await app?.fetch(request, connection) ?? problemResponse(starting);
    },
    {
      host: config.host,
      port: seat.port,
      version,
      log,
      memory: new RequestMemory(budgetLimitsOf(nodeMemory())),
      onWritten: buffers.giveBack,
      s3: {
        domains: config,
        answer: (request) => s3?.(request) ?? Promise.resolve(startingAnswer(request.target)),
      },
      proxyProtocol: config.proxyProtocol,
      tls: tlsOf(config),
      https: managedHttpsOf(
        { ...config, allowHosts },
        { folder: seat.lock.folder, port: seat.port, ownsPublicPorts: isPrimaryNode(), log },
      ),
    },
  );
  const serve = (served: App, face: S3Handler) => {
    app = served;
    s3 = face;
  };
  const setPoolHosts = (names: readonly string[]) => {
    allowHosts.splice(config.allowHosts.length, Infinity, ...names);
    lanCertificateOf(http.https)?.checkNames();
  };
  return { http, serve, allowHosts, setPoolHosts, directSockets: new DirectSockets() };
}

async function makeHost(
  options: NodeNetworkOptions,
  { http, allowHosts, directSockets, origins, secrets }:
    & Pick<NodeNetwork, "http" | "allowHosts" | "directSockets">
    & {
      origins: () => Netmap;
      secrets: readonly string[];
    },
): Promise<Host> {
  const { config, seat, disk: { database, blocks }, log, speaks, transports = sockets } = options;
  return await transports.createHost({
    ...bareHostOptions(options, secrets),
    holds: (cid) => blocks.has(cid),
    onChannelFailure: (channel, error) => log.warn("channel_failed", { channel, error }),
    marks: createStartMarks(database, (error) => log.warn("start_mark_failed", { error })),
    speech: () => needing(speaks ?? ownSpeech, markedFeatures(database)),
    // Members dial the first URL because it is in the profile.
    announce: config.advertise.filter((address) => address !== publicUrlOf(config))
      .map((address) => address.startsWith("/") ? address : urlAddress(address) ?? address),
    blockPort: config.blockPort,
    noRelay: config.noRelay,
    upgrade: {
      server: http.node,
      directSockets,
      allows: (headers) =>
        maySocketOpen(headers, {
          host: config.host,
          port: seat.port,
          allowHosts,
          members: () => origins().snapshot(),
        }),
    },
    mdns: usesDiscovery(config),
    public: config.public,
  });
}

function bareHostOptions(
  { config, seat, disk: { identity } }: NodeNetworkOptions,
  secrets: readonly string[],
): HostOptions {
  return {
    group: config.group,
    privateKey: identity.privateKey,
    secrets,
    bootId: identity.bootId.slice(0, 16),
    starts: identity.boot,
    listen: [listenAddress(config.host, seat.p2pPort)],
    announce: [],
    mdns: false,
    public: false,
    profile: isLoopback(config.host) ? "local" : "normal",
  };
}

function listenAddress(host: string, port: number): string {
  const bare = host.replace(/^\[|\]$/g, "");
  if (bare === "localhost") return `/ip4/127.0.0.1/tcp/${port}`;
  return `/${
    bare.includes(":") ? "ip6" : /^[\d.]+$/.test(bare) ? "ip4" : "dns"
  }/${bare}/tcp/${port}`;
}
