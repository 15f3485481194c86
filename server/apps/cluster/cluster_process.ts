// The cluster as a process: flags, signals, output, exit code. It may start any program, so it
// listens to no port, and its gateway is another process. It ends all processes on Ctrl-C, SIGTERM
// and the death of its parent. If it is killed, they end too, because they watch its pipes.

import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import type { Config } from "../launch/config.ts";
import { settingsHelp } from "../launch/settings_help.ts";
import { ensureSecret, readSecret } from "../../platform/disk/secret_file.ts";
import { createProcessLog } from "../launch/process_output.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { readProcessConfig } from "../launch/process_config.ts";
import { userFolder } from "../../platform/program/program.ts";
import { type Cluster, type ClusterNode, nodeUrl, startCluster } from "./cluster.ts";
import {
  type ClusterPlan,
  planCluster,
  requireFreePorts,
  withoutDeparted,
} from "./cluster_plan.ts";
import { startClusterOutput } from "./cluster_output.ts";
import { type GatewayChild, startGatewayChild } from "./gateway_child.ts";
import { startProcessGuard } from "./process_guard.ts";
import { counted } from "../../../shared/base/words.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { askLine, isYes } from "../../platform/work/question.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { bypassProxy } from "../launch/proxy_bypass.ts";
import { hasRetiredSecret, outdatedInvitationWarning } from "../../platform/disk/pool_secret.ts";
import { choosePool } from "../../../shared/cluster/membership/pool_choice.ts";
import { readHomeFolders } from "../node/seat/home_folders.ts";
import { describeStart } from "../node/seat/neighbours.ts";
import { takePoolSecret } from "../node/seat/secret_choice.ts";

const parentPollMs = 500;

/** The nodes' common token and secret. The first data folder that is up to date keeps them. */
export async function shareSecrets(
  config: Config,
  all: readonly string[],
): Promise<Config & { readonly token: string; readonly secrets: readonly string[] }> {
  const areRetired = await Promise.all(all.map((folder) => hasRetiredSecret(folder, all)));
  const [founder = all[0] ?? "", ...others] = all.filter((_, at) => !areRetired[at]);
  await Deno.mkdir(founder, { recursive: true, mode: 0o700 });
  const own = await describeStart(config, founder);
  // The cluster's nodes can read only the folders under data/, and so join only those.
  const nearby = await readHomeFolders({ ...config, folder: founder });
  const { kind, folders } = choosePool(own, nearby.filter(({ isBeside }) => isBeside));
  const running = kind === "join" ? folders[0] : undefined;
  // A first node that has lost its folder must return to the pool of the others.
  const source = others.map((folder) => nearby.find((other) => other.folder === folder))
    .find((other) => other?.hasPool && other.secrets.length > 0) ?? running;
  const secrets = await takePoolSecret(config, { folder: founder, source: source?.folder });
  const outdated = outdatedInvitationWarning(config, { folder: founder, chosen: secrets[0] });
  if (outdated !== undefined) console.error(`skyring: ${outdated.why}; ${outdated.help}`);
  const given = config.token ?? await readSecret(founder, "token") ?? source?.tokens[0];
  if (given !== undefined) return { ...config, secrets, token: given };
  const { text: token } = await ensureSecret(founder, "token");
  if (!isLoopback(config.host)) console.log(`token ${token} (shown once)`);
  return { ...config, secrets, token };
}

function watchEnds(stop: AbortController): void {
  onStopSignals(() => stop.abort());
  const parent = Deno.ppid;
  const timer = setInterval(() => {
    if (Deno.ppid !== parent) stop.abort();
  }, parentPollMs);
  Deno.unrefTimer(timer);
}

/**
 * Runs a cluster until it gets an order to stop. `entry` is the program of a node, and `dataRoot`
 * holds the data folders. @returns the exit code; never throws
 */
export async function runClusterProcess(
  args: readonly string[],
  options: { readonly entry: string; readonly dataRoot: string },
): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    console.log(
      "Usage: deno task cluster [--nodes 5] [--base-port 7000] [--gateway-port 8000]\n" +
        "                         [--wipe [--force]] [node flags]\n" +
        "  --nodes N            number of nodes\n" +
        "  --base-port PORT     first node's HTTP port; each further node adds 2\n" +
        "  --gateway-port PORT  HTTP port of the gateway\n" +
        "  --wipe               permanently deletes the nodes' data before they start\n" +
        "  --force              skips the confirmation of --wipe; required without a terminal\n\n" +
        settingsHelp(),
    );
    return 0;
  }
  const stop = new AbortController();
  watchEnds(stop);
  bypassProxy("all");
  try {
    const plan = await withoutDeparted(planCluster(args, options.dataRoot), options.dataRoot);
    await runPlanned(plan, { ...options, signal: stop.signal });
    return 0;
  } catch (error) {
    sayFailure(error, args);
    return hasCode(error, "bad_setting") ? 2 : 1;
  }
}

async function runPlanned(
  plan: ClusterPlan,
  options: {
    readonly entry: string;
    readonly dataRoot: string;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const { entry, dataRoot, signal } = options;
  const given = readProcessConfig(plan.nodeArgs);
  logUncaught(createProcessLog(given));
  const output = startClusterOutput(given, { nodeCount: plan.nodes.length, dataRoot });
  const { say } = output;
  requireFreePorts(plan, given.host);
  if (plan.wipe && !plan.force) await confirmWipe(plan, signal);
  const config = await shareSecrets(given, plan.nodes.map(({ folder }) => folder));
  const guard = startProcessGuard((line) => say("cluster", line));
  let cluster: Cluster | undefined;
  let gateway: GatewayChild | undefined;
  const changed = (nodes: readonly ClusterNode[] = cluster?.nodes() ?? []) => {
    guard.watch([...nodes, { pid: gateway?.pid() }].flatMap(({ pid }) => pid ?? []));
    if (cluster !== undefined) gateway?.tell(nodes);
  };
  try {
    const serving = startGatewayChild({
      gateway: {
        config,
        nodes: plan.nodes.map((node) => nodeUrl(config, node)),
        port: plan.gatewayPort,
        dataRoot,
      },
      userFolder: userFolder(),
      cluster: () => cluster,
      signal,
      onProcess: changed,
      output,
    }).then((started) => gateway = started);
    const running = startCluster({
      plan,
      dataRoot,
      userFolder: userFolder(),
      entry,
      config,
      environment: output.environment,
      credentials: { SKYRING_TOKEN: config.token, SKYRING_SECRET: config.secrets.join() },
      say,
      onChange: changed,
    }, signal).then((started) => cluster = started);
    // If one of the two fails, the other must be known before it can be stopped.
    await Promise.allSettled([serving, running]);
    const [, { ended }] = await Promise.all([serving, running]);
    changed();
    await untilAborted(ended, signal);
  } finally {
    output.stopping();
    await gateway?.stop();
    await cluster?.stopAll();
    await guard.stop();
  }
  output.stopped();
}

/** Asks before `--wipe` deletes data. @throws {SkyringError} stopped, without consent */
async function confirmWipe({ nodes }: ClusterPlan, signal: AbortSignal): Promise<void> {
  const sizes = nodes.map(({ folder }) => bytesIn(folder));
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  if (bytes === 0) return;
  const count = counted(sizes.filter((size) => size > 0).length, "node");
  const question = `Permanently delete all files on ${count} (${formatSize(bytes)})? [y/N] `;
  const answer = await askLine(question, signal);
  if (answer !== undefined && isYes(answer)) return;
  const advice = answer === undefined ? "confirm with --force" : "start the cluster without --wipe";
  throw new SkyringError("stopped", `Nothing was deleted; ${advice}`);
}

function bytesIn(folder: string): number {
  let bytes = 0;
  try {
    for (const { name, isDirectory } of Deno.readDirSync(folder)) {
      const path = `${folder}/${name}`;
      bytes += isDirectory ? bytesIn(path) : Deno.lstatSync(path).size;
    }
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return bytes;
}
