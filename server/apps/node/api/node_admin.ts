// Connects the dashboard's calls for logs, settings, restarts and backups to the parts of a node.

import { allExpelledIn } from "../../../../shared/upkeep/health/expelled.ts";
import type {
  CallNode,
  CallOutput,
  NetworkSwitches,
} from "../../../../shared/upkeep/admin/node_calls.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { type CallHandlers, routeCalls } from "../../../engine/upkeep/admin/call_router.ts";
import {
  type NetworkPorts,
  planNetwork,
  prepareNetworkJob,
  runNetworkJob,
} from "../../../engine/upkeep/admin/network_job.ts";
import type { JobParams } from "../../../engine/upkeep/admin/jobs.ts";
import { isOwnIp } from "../../../platform/net/discovery/lan_discovery.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { hostOf, machineZone } from "../../launch/machine.ts";
import { obstacleTo, withSwitches } from "../../launch/network_switches.ts";
import { runRestart } from "../../../engine/upkeep/admin/restart_job.ts";
import { poolNotifyUrl } from "../../../engine/upkeep/health/notify_address.ts";
import { mayBindLowPorts } from "../../../platform/net/sockets/bind_check.ts";
import { localUrl } from "../../../platform/net/addresses/http_address.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import type { RecentLog } from "../../../platform/work/recent_log.ts";
import { BackupSetup } from "../../../backup/scheduled/backup_setup.ts";
import { NodeBackups } from "../../../backup/scheduled/node_backups.ts";
import { httpsModeOf } from "../../launch/https_setup.ts";
import type { NodeFacesOptions } from "./node_faces.ts";
import type { SavedSettings } from "../admin/saved_settings.ts";
import { assertLocksAllow, lockingBucket, lossPortsOf } from "../admin/node_settings.ts";
import { lockSensitiveFlags, poolFlags } from "../../../../shared/upkeep/admin/pool_settings.ts";
import {
  commandWithDisk,
  pinnedStart,
  restartForAccess,
  serviceCommandOf,
  startOf,
} from "../../launch/start_command.ts";
import { diskBudgetOf } from "../../../../shared/upkeep/admin/disk_share.ts";
import { givenCapacity } from "../../../engine/cluster/membership/capacity_row.ts";
import { freeBytes } from "../../../platform/disk/disk_space.ts";
import { deviceOf, isCapacitySet, shareDisk } from "../admin/automatic_capacity.ts";
import { backupsOn } from "../admin/node_control.ts";
import { transfersOf } from "../../../../shared/access/memory/transfer_rows.ts";
import { timeSync } from "../../../engine/upkeep/health/pool_load.ts";
import type { CommonParts } from "../base/engine_parts.ts";

interface AdminParts
  extends CommonParts, Pick<NodeFacesOptions, "engines" | "control" | "view" | "tokens" | "codes"> {
  readonly log: RecentLog;
  readonly settings: SavedSettings;
  readonly restart: () => void;
  /** Sends a request to this node's HTTP app, without a socket. */
  readonly fetch: (request: Request) => Promise<Response> | Response;
}

/** The delay before a restart, so that the node can still send its reply and the next page. */
const restartDelayMs = 1_000;

/** Creates the call router and the backup scheduler. The caller starts and stops the scheduler. */
export function makeAdmin(
  parts: AdminParts,
): { readonly callNode: CallNode; readonly backups: NodeBackups } {
  const { config, seat, log, settings, tokens, view, control, live } = parts;
  const { bootId } = parts.disk.identity;
  const backups = makeBackups(parts);
  const setup = new BackupSetup(backups);
  log.secrets = () => [
    tokens.own,
    ...tokens.others,
    ...seat.secrets,
    ...parts.network.keyring.secrets(),
    config.readToken,
    config.secretKey,
    config.notify,
  ];
  const callNode: CallNode = routeCalls({
    self: parts.network.self,
    control: control.channel,
    nodes: view.nodes,
    handlers: {
      "login.redeem": ({ code }) => parts.codes.take(code, [tokens.own, ...tokens.others]),
      "device.find": ({ code }) => parts.engines.accounts.deviceRequests.get(code) ?? null,
      "log.read": (filter) => log.read(filter),
      async "settings.read"() {
        const lockedBy = await undefinedIf(isRefusal, lockingBucket(parts));
        return settings.list(live).map((one) =>
          lockSensitiveFlags.includes(one.flag) ? { ...one, lockedBy } : one
        );
      },
      "settings.own": () => Object.fromEntries(poolFlags.map((flag) => [flag, live.own(flag)])),
      async "settings.save"(change) {
        await assertLocksAllow(parts, change);
        await settings.save(change, lossPortsOf(parts));
      },
      "disk.command": ({ folder: added, bytes }) => ({
        ...commandWithDisk(startOf(config), {
          current: seat.lock.folder,
          added,
          capacities: new Map([
            ...config.diskCapacities,
            ...bytes ? [[added, bytes] as const] : [],
          ]),
        }),
        setsSize: true,
      }),
      "https.command": (choice) => ({
        ...restartForAccess(choice, {
          config: settings.base,
          start: pinnedStart(startOf(config), { folder: seat.lock.folder, port: seat.port }),
          mayBindLowPorts: mayBindLowPorts(),
        }),
        mode: httpsModeOf(config),
        localUrl: localUrl({ host: config.host, port: seat.port }),
      }),
      ...networkCalls({ ...parts, backups }, () => callNode),
      "blocks.unused": () => parts.engines.repair.measureUnused(),
      "transfers.read": ({ user }) =>
        transfersOf(parts.network.http.memory?.requests() ?? [], user),
      "timing.probe": async () => ({ syncMs: await timeSync(seat.lock.folder) }),
      "restart.state": () => ({
        bootId,
        isReady: view.ready().ready,
        hasJob: control.jobs.unfinished("restart").length > 0,
        seesAll: view.nodes().every(({ state }) => state === "alive"),
      }),
      "restart.now"(start) {
        if (start.bootId !== bootId) return;
        parts.network.report.add(() => ({ restarts: true }));
        setTimeout(parts.restart, restartDelayMs);
      },
      async "restart.job"({ node: only }) {
        const nodes = view.nodes().filter(({ id }) => id === (only ?? id));
        const what = `restart ${only === undefined ? "all nodes" : nodes[0]?.name}`;
        await startRestart({ ...parts, callNode }, { what, ids: nodes.map(({ id }) => id) });
      },
      "backup.status": () => ({
        allowedFolder: config.backupFolder,
        restoresPool: true,
        plans: backups.status(),
      }),
      "backup.formerReceivers": () => backups.plans.formerReceivers(),
      "backup.test": (form) => setup.test(form),
      "backup.draft": ({ draft }) => setup.draft(draft),
      "backup.create": (proof) => setup.create(proof),
      "backup.change": (change) => setup.change(change),
      "backup.remove": ({ id }) => backups.remove(id),
      "backup.start": ({ id, task }) => backups.begin(id, task),
      "backup.cancel": ({ id }) => backups.cancel(id),
      "backup.browse": (place) => backups.browse(place),
    },
  });
  const ports = restartPorts(parts, callNode);
  // Both jobs have one kind, so that only one of them restarts nodes at a time.
  control.jobs.register(
    "restart",
    (run) => "network" in run.params ? runNetworkJob(ports, run) : runRestart(ports, run),
    { runningMax: 1, mayBeLost: true },
  );
  return { callNode, backups };
}

function restartPorts(
  { view, control, engines, network: { self, host, consensus, netmap } }: AdminParts,
  call: CallNode,
): NetworkPorts {
  const isElsewhere = (member: string): boolean =>
    host.peers().some(({ id, via, address }) =>
      id === member &&
      (via !== undefined || !isLoopback(hostOf(address)) && !isOwnIp(hostOf(address)))
    );
  return {
    self,
    call,
    actions: control.actions,
    nodes: view.nodes,
    clock: systemClock,
    isElsewhere,
    expelled: () =>
      [...allExpelledIn(consensus.history()).keys()]
        .filter((id) => !consensus.roster()?.lost.includes(id))
        .map((id) => ({ id, name: netmap.nameOf(id) })),
    hasBackups: (id) => backupsOn(engines, asNodeId(id)).length > 0,
  };
}

function networkCalls(
  parts: AdminParts & { readonly backups: NodeBackups },
  router: () => CallNode,
): Pick<CallHandlers, Extract<keyof CallHandlers, `network.${string}` | "capacity.share">> {
  return {
    "network.read": async (wish) => ({
      ...readNetwork(parts, wish),
      setup: await readSetup(parts),
    }),
    async "capacity.share"() {
      const budgetBytes = proposedBudget(parts) ?? parts.settings.diskShare()?.budgetBytes;
      // All members are online, so a stopped node's folder is no longer part of the pool.
      if (budgetBytes !== undefined) await shareDisk(parts, { budgetBytes, among: "running" });
    },
    "network.save": (wish) => parts.settings.saveNetwork(wish),
    "network.plan": (wish) => planNetwork(restartPorts(parts, router()), wish),
    async "network.job"(wish) {
      const job = await prepareNetworkJob(restartPorts(parts, router()), wish);
      return { id: await startRestart({ ...parts, callNode: router() }, job) };
    },
  };
}

function readNetwork(
  { config, settings, disk }: AdminParts,
  wish: NetworkSwitches,
): CallOutput<"network.read"> {
  const next = withSwitches(settings.base, wish);
  return {
    ...settings.network(),
    ...obstacleTo(wish, { base: settings.base, kind: startOf(config).kind }),
    bootId: disk.identity.bootId,
    hasSecret: true,
    isOpen: !isLoopback(config.host),
    isPublic: config.public,
    mode: httpsModeOf(config),
    needsRestart: next.host !== config.host || next.httpsLan !== config.httpsLan,
    obeysOthers: config.control === "any",
  };
}

async function readSetup(
  parts: AdminParts & { readonly backups: NodeBackups },
): Promise<CallOutput<"network.read">["setup"]> {
  const { config, seat: { port, lock: { folder } }, backups } = parts;
  const start = startOf(config);
  const isInTerminal = start.kind === "terminal";
  return {
    disk: `${machineZone(config.advertise)} ${await deviceOf(folder) ?? folder}`,
    budgetBytes: proposedBudget(parts),
    mayRetire: isInTerminal && start.disks.length <= 1 && backups.status().length === 0,
    serviceCommand: isInTerminal ? serviceCommandOf(start, { config, folder, port }) : null,
  };
}

/** Null if someone has chosen the node's capacity, or it already has a share of its disk. */
function proposedBudget(parts: AdminParts): number | null {
  const { config, disk, seat, settings } = parts;
  const isDecided = isCapacitySet(parts) || settings.diskShare() !== undefined ||
    givenCapacity(disk.database, config.capacity) !== undefined;
  return isDecided
    ? null
    : diskBudgetOf(freeBytes(seat.lock.folder) + disk.blocks.use().blockBytes);
}

function makeBackups(parts: AdminParts): NodeBackups {
  const { config, seat, log, tokens, view, network, engines: { own } } = parts;
  return new NodeBackups({
    log,
    own,
    self: network.self,
    nodes: view.nodes,
    allowedFolder: config.backupFolder,
    dataFolder: seat.lock.folder,
    sender: { group: config.group, node: seat.name },
    isReady: () => view.ready().ready,
    notifyUrl: async () => config.notify ?? await poolNotifyUrl(own),
    async fetch(request) {
      request.headers.set("authorization", `Bearer ${tokens.own}`);
      return await parts.fetch(request);
    },
  });
}

/** Starts a job that restarts these nodes, and returns its ID. Each must permit restarts. */
async function startRestart(
  { view, control, network: { self }, callNode }: AdminParts & { readonly callNode: CallNode },
  { what, ids, params }: {
    readonly what: string;
    readonly ids: readonly string[];
    readonly params?: JobParams;
  },
): Promise<string> {
  const nodes = view.nodes().filter(({ id }) => ids.includes(id))
    .sort((one, other) => Number(one.id === self) - Number(other.id === self));
  if (nodes.length === 0) throw new SkyringError("not_found", "Cannot find that node");
  const starts = await Promise.all(nodes.map(async ({ id }) => {
    // Check that the node permits restarts. This call does not restart it, since a node restarts
    // only if `bootId` matches its current boot ID.
    await callNode(id, "restart.now", { bootId: "" });
    return `${id}:${(await callNode(id, "restart.state", {})).bootId}`;
  }));
  await Promise.all(
    view.nodes().map(async ({ id, name }) => {
      // Ignore nodes that are offline or too old to reply, since they cannot be running a restart.
      const state = await callNode(id, "restart.state", {}).catch(() => undefined);
      if (state?.hasJob) {
        throw new SkyringError(
          "conflict",
          `Cannot restart now: ${name} is already running a restart`,
        );
      }
    }),
  );
  const job = { what, params: { ...params, starts: starts.join() } };
  return (await control.jobs.start("restart", job)).id;
}
