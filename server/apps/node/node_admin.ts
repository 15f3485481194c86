// Connects the dashboard's calls for logs, settings, restarts and backups to the parts of a node.

import type { CallNode } from "../../../shared/upkeep/admin/node_calls.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { routeCalls } from "../../engine/upkeep/admin/call_router.ts";
import { runRestart } from "../../engine/upkeep/admin/restart_job.ts";
import { poolNotifyUrl } from "../../engine/upkeep/health/notify_address.ts";
import { mayBindLowPorts } from "../../platform/net/bind_check.ts";
import { localUrl } from "../../platform/net/http_address.ts";
import { systemClock } from "../../platform/work/clock.ts";
import type { RecentLog } from "../../platform/work/recent_log.ts";
import { BackupSetup } from "../../backup/scheduled/backup_setup.ts";
import { NodeBackups } from "../../backup/scheduled/node_backups.ts";
import { httpsModeOf } from "../launch/https_setup.ts";
import type { NodeFacesOptions } from "./node_faces.ts";
import type { SavedSettings } from "./saved_settings.ts";
import { assertLocksAllow, lossPortsOf } from "./node_settings.ts";
import { poolFlags } from "../../../shared/upkeep/admin/pool_settings.ts";
import {
  commandWithDisk,
  pinnedStart,
  restartForAccess,
  startOf,
} from "../launch/start_command.ts";
import type { CommonParts } from "./engine_parts.ts";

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
    ...seat.secrets ?? [],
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
      "settings.read": () => settings.list(live),
      "settings.own": () => Object.fromEntries(poolFlags.map((flag) => [flag, live.own(flag)])),
      async "settings.save"(change) {
        await assertLocksAllow(parts, change.flag);
        await settings.save(change, lossPortsOf(parts));
      },
      "disk.command": ({ folder }) =>
        commandWithDisk(startOf(config), { current: seat.lock.folder, added: folder }),
      "https.command": (choice) => ({
        ...restartForAccess(choice, {
          config,
          start: pinnedStart(startOf(config), { folder: seat.lock.folder, port: seat.port }),
          mayBindLowPorts: mayBindLowPorts(),
        }),
        mode: httpsModeOf(config),
        localUrl: localUrl({ host: config.host, port: seat.port }),
      }),
      "blocks.unused": () => parts.engines.repair.measureUnused(),
      "restart.state": () => ({
        bootId,
        isReady: view.ready().ready,
        hasJob: control.jobs.unfinished("restart").length > 0,
        seesAll: view.nodes().every(({ state }) => state === "alive"),
      }),
      "restart.now"(start) {
        if (start.bootId === bootId) setTimeout(parts.restart, restartDelayMs);
      },
      "restart.job": ({ node }) => startRestart({ ...parts, callNode }, node),
      "backup.status": () => ({ allowedFolder: config.backupFolder, plans: backups.status() }),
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
  const ports = { call: callNode, nodes: view.nodes, clock: systemClock };
  control.jobs.register("restart", (run) => runRestart(ports, run), {
    runningMax: 1,
    mayBeLost: true,
  });
  return { callNode, backups };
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

/** Starts a job that restarts one node or all nodes. It fails if any of them forbids restarts. */
async function startRestart(
  { view, control, network: { self }, callNode }: AdminParts & { readonly callNode: CallNode },
  only: string | undefined,
): Promise<void> {
  const nodes = view.nodes().filter(({ id }) => id === (only ?? id))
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
  const what = `restart ${only === undefined ? "all nodes" : nodes[0]?.name}`;
  await control.jobs.start("restart", { what, params: { starts: starts.join() } });
}
