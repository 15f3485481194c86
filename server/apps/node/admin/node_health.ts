// Connects the health report and --notify with the parts of a node that know the facts.

import { backupRecords } from "../../../../shared/backup/backup_report.ts";
import { idEnding } from "../../../../shared/base/ids.ts";
import {
  type NodeReport,
  reportedNodesMax,
  reportedReasonCharactersMax,
  reportedTasksMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import { StallCounter } from "../../../../shared/upkeep/health/overload.ts";
import type { HealthReport } from "../../../../shared/upkeep/health/problem.ts";
import {
  dialableAddress,
  isLoopbackAddress,
  urlAddress,
} from "../../../platform/net/addresses/address.ts";
import { dependsOnRouterAddress } from "../../../platform/net/addresses/entry_addresses.ts";
import { dialAddressesOf } from "../../../platform/net/addresses/http_address.ts";
import type { PeerInfo } from "../../../platform/net/network.ts";
import { Notifier } from "../../../engine/upkeep/health/notifier.ts";
import { poolNotifyUrl, postsDailySummary } from "../../../engine/upkeep/health/notify_address.ts";
import { followJobs } from "../../../engine/jobs/bulk/job_records.ts";
import { followUnfinishedRenames } from "../../../engine/jobs/folders/unfinished_renames.ts";
import { sortedById } from "../../../engine/files/own/record_index.ts";
import { HealthWatch, type PoolHealth } from "../../../engine/upkeep/health/pool_health.ts";
import { postNotice, postSummary, type Sender } from "../../../engine/upkeep/health/webhook.ts";
import { copiesKnown } from "../../../api/rest/files/copies_known.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import type { NodeView } from "./node_view.ts";
import type { NodeAddress } from "./node_address.ts";
import { earlyPurgeRecords } from "../../../../shared/upkeep/health/early_purge.ts";
import {
  type AdvisedMember,
  staleReadsAdvice,
} from "../../../../shared/upkeep/health/stale_advice.ts";
import { hideSecrets } from "../../../platform/work/recent_log.ts";
import type { CredentialUpkeep } from "../../../engine/access/revocation/credential_upkeep.ts";
import type { WorkerOptions, Workers } from "../../../platform/work/workers.ts";
import { recordKinds, subjectOf } from "../../../engine/jobs/resets/record_kinds.ts";
import { computerRecords } from "../../../engine/access/people/computer_records.ts";
import { isStartedByHand, nodeStartOf, startOf } from "../../launch/start_command.ts";

/** The health report of a node, with its loops. */
export interface NodeHealth
  extends PoolHealth, Pick<HealthWatch, "roomChange" | "noteKill" | "lastRepair"> {
  readonly workers: Readonly<Record<"health" | "notify", WorkerOptions>>;
  /** Loads the records that reports need, so that they never wait for the disk. */
  preload(): void;
}

type HealthParts = CommonParts & {
  readonly workers: Workers;
  readonly engines: NodeEngines;
  readonly view: NodeView;
  readonly credentials: CredentialUpkeep;
  readonly address: NodeAddress;
};

/** Files that a problem names. */
const filesNamedMax = 10;
/** In a small pool, a node that is not idle probes each member within this time. */
const probedMs = 5_000;
const monotonic = () => performance.now();

/** The health of a node's pool, not started. */
export function makeHealth(parts: HealthParts): NodeHealth {
  const { config, seat, log, network, engines, view, workers } = parts;
  const { netmap, report } = network;
  let settled = false;
  const backups = () => sortedById(engines.own.localIndex(backupRecords).all());
  const earlyPurges = () => sortedById(engines.own.localIndex(earlyPurgeRecords).all());
  const computers = () => [...engines.own.localIndex(computerRecords).all()];
  const unreadable = engines.own.watch(recordKinds);
  const jobs = followJobs(engines.catalog);
  const renames = followUnfinishedRenames(engines);
  const watch = new HealthWatch({
    netmap,
    workers,
    removalInMs: network.opinions.removalInMs,
    awake: parts.disk.awake.now,
    sleptMs: network.sleptMs,
    now: Date.now,
    name: seat.name,
    replicas: () => parts.live.get("replicas"),
    policies: engines.policies.table,
    file: network.healthFile,
    features: network.features,
    history: () => network.consensus.history(),
    // A busy member may miss other questions, and still answer probes.
    isCut: (id) =>
      !network.host.streams.reachable(id) ||
      network.reach.isCut(id) && network.swim.answeredMsAgo(id) > probedMs,
    onNotSaved: (error) => log.warn("health_not_saved", { error }),
    own: () => ({
      settled: settled ||= copiesKnown({ ...view, now: Date.now }),
      refusal: view.refusal(),
      connected: network.host.connected(),
      backups: backups().map(({ value }) => value),
      computers: computers(),
      earlyPurges: earlyPurges().map(({ value }) => value),
      retentionMs: parts.live.retention.periodMs(),
      jobs: jobs(),
      revocation: parts.credentials.status(),
      renames: renames(),
      hasFiles: view.fileCount() > 0,
      unreadableRecords: unreadable.known().map(subjectOf),
      holds: engines.files.holds.all(),
      unreadableFiles: engines.repair.lostFiles(filesNamedMax),
    }),
  });
  const isManual = isStartedByHand(config);
  const start = nodeStartOf(startOf(config), { folder: seat.lock.folder, port: seat.port });
  const notifier = makeNotifier(parts, watch);
  const isOnNetwork = createNetworkCheck();
  report.add(() => watch.ownReport());
  report.add(() => taskReport(parts));
  report.add(network.absences.report);
  report.add(stallReport(parts));
  report.add(() => ({ damagedRecords: engines.recordUpkeep.report() }));
  report.add(() => ({ rollback: engines.rollbacks.report() }));
  report.add(() => ({
    links: linksOf(network.host.peers()),
    noRelay: config.noRelay || undefined,
    needsDns: needsDns(parts) || undefined,
    staleReads: config.staleReads,
    start,
    noService: isManual && isOnNetwork(network.host.addresses()) || undefined,
  }));
  report.add(() => ({ metadataMax: Math.floor(engines.store.use().metadataBytesMax) }));
  report.add(() => notifier.ownReport());
  return {
    report: () => withAdvice(watch.report(), parts),
    recentReport: () => withAdvice(watch.recentReport(), parts),
    room: () => watch.room(),
    outage: () => watch.outage(),
    lastRepair: () => watch.lastRepair(),
    noteKill: (id, by) => watch.noteKill(id, by),
    roomChange: (id, capacity) => watch.roomChange(id, capacity),
    accept: (isOn, code) => watch.accept(isOn, code),
    workers: { health: watch.worker(), notify: notifier.worker() },
    preload() {
      for (const load of [backups, computers, earlyPurges, jobs, renames]) load();
      unreadable.all().catch((error) => log.warn("records_not_checked", { error }));
    },
  };
}

function stallReport({ network: { netmap } }: HealthParts): () => NodeReport {
  const stalls = new StallCounter();
  netmap.onEvent(({ kind }) => kind === "paused" && stalls.add(monotonic()));
  return () => ({ overloaded: stalls.isOverloaded(monotonic()) || undefined });
}

function taskReport({ workers, engines }: HealthParts): NodeReport {
  const tasks = workers.overdueTasks();
  const isOverdue = tasks.some(({ name }) => name === "scrubber");
  const overdue = tasks.slice(0, reportedTasksMax).map(({ name, completedAt, reason }) => ({
    name,
    completedAt: Math.floor(completedAt),
    reason: hideSecrets(reason).slice(0, reportedReasonCharactersMax),
  }));
  return {
    scrub: { ...engines.repair.scrubReport(), isOverdue },
    overdue: overdue.length > 0 ? overdue : undefined,
  };
}

function withAdvice(report: HealthReport, parts: HealthParts): HealthReport {
  const { config, address } = parts;
  const advice = [
    // A node cannot know how many machines serve the domain of --https.
    ...config.https.length > 0 ? [] : address.pool.status().advice,
    ...staleReadsAdvice(advisedMembers(parts)),
  ];
  return advice.length === 0 ? report : { ...report, advice: [...advice, ...report.advice ?? []] };
}

function advisedMembers({ network: { netmap } }: HealthParts): AdvisedMember[] {
  const { members = [], council = [] } = netmap.roster() ?? {};
  return members.map(({ id, zone }) => ({
    name: netmap.nameOf(id),
    zone,
    isInCouncil: council.includes(id),
    servesStale: netmap.profileOf(id)?.report?.staleReads !== false,
  }));
}

/** How this node reaches the members, if it needs a relay for any. */
function linksOf(peers: readonly PeerInfo[]): NodeReport["links"] {
  const members = peers.filter(({ role }) => role === "member");
  if (members.every(({ via }) => via === undefined)) return undefined;
  const direct = new Set(members.filter(({ via }) => via === undefined).map(({ id }) => id));
  const relayed = new Set(members.map(({ id }) => id).filter((id) => !direct.has(id)));
  const some = (ids: ReadonlySet<string>) =>
    [...ids].sort().slice(0, reportedNodesMax).map((id) => idEnding(id));
  return relayed.size === 0 ? undefined : { relayed: some(relayed), direct: some(direct) };
}

/** Its result tells whether other machines can dial an address. It parses only a changed list. */
function createNetworkCheck(): (addresses: readonly string[]) => boolean {
  let [checked, isOnNetwork] = ["", false];
  return (addresses) => {
    if (addresses.join() === checked) return isOnNetwork;
    checked = addresses.join();
    return isOnNetwork = addresses.map(dialableAddress)
      .some((address) => address !== undefined && !isLoopbackAddress(address));
  };
}

function needsDns({ config, network: { netmap, host, self } }: HealthParts): boolean {
  if (config.advertise.length === 0) return false;
  const advertised = config.advertise.map((address) => urlAddress(address) ?? address);
  const others = (netmap.roster()?.members ?? []).filter(({ id }) => id !== self)
    .flatMap(({ id }) => netmap.profileOf(id) ?? []).flatMap(dialAddressesOf);
  const own = { advertised, all: host.addresses() };
  return dependsOnRouterAddress({ own, others, peers: host.peers() });
}

function makeNotifier(
  { config: { notify, notifyDaily, group }, seat, log, network, engines }: HealthParts,
  health: PoolHealth,
): Notifier {
  const sender = (): Sender => ({ group, node: seat.name, now: Date.now() });
  return new Notifier({
    url: async () => notify ?? await poolNotifyUrl(engines.own),
    monotonic,
    netmap: network.netmap,
    file: network.healthFile,
    problems: () => health.report().problems,
    post: (notice, { url, signal }) => postNotice(url, { notice, sender: sender(), signal }),
    now: Date.now,
    wantsSummary: async () => notifyDaily || await postsDailySummary(engines.own),
    postSummary: ({ url, signal }) =>
      postSummary(url, { report: health.report(), sender: sender(), signal }),
    onFailed: (error) => log.warn("notify_failed", { error }),
  });
}
