// The gateway as a process: flags, signals, output, exit code (0 stopped, 1 failed, 2 refused to
// start). Its folder under data/gateway/ has a lock file, by which the command line finds it.

import { dirname, join } from "node:path";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { withoutSecrets } from "../../../shared/base/visible.ts";
import { httpsUrlOf, publicUrlOf, takeFlags } from "../launch/config.ts";
import {
  type FolderHolder,
  foldersIn,
  holdersIn,
  lockFolder,
} from "../../platform/disk/folder_lock.ts";
import { hasRetiredSecret } from "../../platform/disk/pool_secret.ts";
import { readSecret, writeSecret } from "../../platform/disk/secret_file.ts";
import { lineHint } from "../../api/line/line_address.ts";
import { version } from "../../../shared/base/version.ts";
import { banner, createProcessLog, isForPerson } from "../launch/process_output.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { publishWithChain, readProcessConfig, tlsOf } from "../launch/process_config.ts";
import { itemsOf, readOrigin } from "../../platform/program/typed_values.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { gatewayFolder } from "./gateway_folder.ts";
import { type Gateway, type GatewayOptions, startGateway } from "./gateway.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { supervisorGone } from "../launch/supervisor.ts";
import { httpsSettings, managedHttpsOf } from "../launch/https_setup.ts";
import { type ConfigOf, flagRow, onlySettings } from "../launch/program_settings.ts";

const defaultPort = 8_000;
const linePortOffset = 100;
const fallbackNode = "http://127.0.0.1:8080";
const ownSettings = ["port", "linePort", "token", "tokenFile"] as const;
const nodeSettings = [
  ...httpsSettings,
  "tlsCert",
  "tlsKey",
  "proxyProtocol",
  "lineHost",
  "lineAuth",
  "noLineAuth",
  "group",
  "readToken",
  "public",
  "s3Domains",
  "siteDomains",
  "config",
] as const;
const keys = [...ownSettings, ...nodeSettings];
const help = `Usage: deno task gateway [--port 8000] [--nodes URL,URL] [flags]

  --nodes URL,URL   initial nodes (default: those running under data/)
  --port PORT       HTTP (default ${defaultPort})
  --line-port PORT  line protocol (default: the HTTP port + ${linePortOffset})
  --token, --token-file: the nodes' token (default: from a node under data/)
${flagRow(nodeSettings, "as for a node")}`;

type GatewayConfig = ConfigOf<typeof keys[number]>;

/** Runs a gateway until it is told to stop. @returns the exit code; never throws */
export async function runGatewayProcess(
  args: readonly string[],
  options: { readonly dataRoot: string },
): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    console.log(help);
    return 0;
  }
  const stopped = signalled();
  try {
    const { flags, rest } = takeFlags(args, { nodes: "value" });
    const named = flags.get("nodes");
    const nodes = named === undefined ? undefined : originsOf(named);
    const config = readConfig(rest);
    const log = createProcessLog(config);
    logUncaught(log);
    const holders = await holdersIn(options.dataRoot);
    const given = nodes ?? runningNodes(holders);
    const token = config.token ?? await tokenOf(given, holders);
    const running = await startSeated({
      config: { ...config, token },
      nodes: given,
      dataRoot: options.dataRoot,
      trustNodes: nodes !== undefined,
      tokenOfSettings: () => readConfig(rest).token,
    });
    const { line } = running.gateway;
    const dashboard = running.gateway.dashboard();
    if (config.log === "json") {
      log.info("gateway_listens", {
        pid: Deno.pid,
        http: running.gateway.http,
        line,
        nodes: given,
      });
    } else if (isForPerson(config)) {
      const title = `Skyring ${version}: the gateway is running.`;
      console.log(banner({ title, rows: { Nodes: given.join(", ") }, link: dashboard }));
    } else {
      console.log(`Skyring gateway, pid ${Deno.pid}`);
      console.log(`  dashboard  ${dashboard}\n  line       ${line}${lineHint(config)}`);
      console.log(`  nodes      ${given.join(", ")}`);
    }
    await stopped;
    await running.stop();
    return 0;
  } catch (error) {
    sayFailure(error, args);
    const refused = hasCode(error, "bad_setting", "locked");
    return refused ? 2 : 1;
  }
}

/** What a gateway gets besides its settings. */
export interface SeatedGateway {
  readonly config: GatewayConfig & { readonly token: string };
  readonly nodes: readonly string[];
  /** The user named the nodes: see NodeSetOptions. */
  readonly trustNodes?: boolean;
  /** Reads --token-file and skyring.json again. */
  readonly tokenOfSettings?: () => string | undefined;
  readonly dataRoot: string;
  readonly port?: number;
  readonly routes?: GatewayOptions["routes"];
}

/**
 * Starts a gateway and its lock file, by which the command line finds it.
 * @throws {SkyringError} as startGateway(), and locked
 */
export async function startSeated(
  options: SeatedGateway,
): Promise<{ readonly gateway: Gateway; stop(): Promise<void> }> {
  const { config } = options;
  const port = options.port ?? config.port ?? defaultPort;
  const { token } = config;
  const folder = join(gatewayFolder(options.dataRoot), String(port));
  const lock = await lockFolder(folder);
  try {
    await writeSecret(folder, "token", token);
    const log = createProcessLog(config);
    const gateway = await startGateway({
      host: config.host,
      port,
      lineHost: config.lineHost,
      lineAuth: config.lineAuth,
      linePort: options.port === undefined && config.linePort !== undefined
        ? config.linePort
        : port + linePortOffset,
      nodes: options.nodes,
      trustNodes: options.trustNodes ?? false,
      token,
      tokenSource: {
        read: async () => [
          ...await tokensOf(options.nodes, await holdersIn(options.dataRoot)),
          ...[options.tokenOfSettings?.() ?? []].flat(),
        ],
        changed: (next) => writeSecret(folder, "token", next),
      },
      readToken: config.readToken,
      trustedProxies: config.trustedProxies,
      proxyProtocol: config.proxyProtocol,
      allowHosts: config.allowHosts,
      s3Domains: config.s3Domains,
      siteDomains: config.siteDomains,
      isPublic: config.public,
      publicUrl: httpsUrlOf(config) ?? publicUrlOf(config),
      tls: tlsOf(config),
      https: managedHttpsOf(config, { folder, port, log, ownsPublicPorts: true }),
      log,
      routes: options.routes,
    });
    const info = {
      pid: Deno.pid,
      bootId: crypto.randomUUID(),
      name: "gateway",
      group: config.group,
      id: "",
      http: gateway.http,
      p2p: [],
      line: gateway.line,
      startedAt: Date.now(),
    };
    await publishWithChain(lock, { info, certificate: gateway.certificate, log });
    return {
      gateway,
      stop: async () => {
        await gateway.stop();
        await lock.release();
      },
    };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

function originsOf(text: string): readonly string[] {
  const origins = itemsOf(text).map((item) => {
    const origin = readOrigin(item);
    if (origin === undefined) throw badNodes(item);
    return origin;
  });
  if (origins.length === 0) throw badNodes(text);
  return [...new Set(origins)];
}

function badNodes(given: string): SkyringError {
  const text = withoutSecrets(given);
  return new SkyringError(
    "bad_setting",
    `Cannot use nodes "${text}": expected URLs of nodes (http://host:port), separated by commas`,
    { data: { setting: "nodes", value: text } },
  );
}

function runningNodes(holders: readonly FolderHolder[]): readonly string[] {
  const running = holders.flatMap(({ http }) => http ?? []);
  return running.length > 0 ? running.map((url) => new URL(url).origin) : [fallbackNode];
}

/** The token of the first of these nodes that runs here. @throws {SkyringError} bad_setting */
export async function tokenOf(
  nodes: readonly string[],
  holders: readonly FolderHolder[],
): Promise<string> {
  const [token] = await tokensOf(nodes, holders);
  if (token !== undefined) return token;
  const text = "Cannot run gateway: it needs the nodes' token; set --token or --token-file";
  throw new SkyringError("bad_setting", text, { data: { setting: "token" } });
}

async function tokensOf(
  nodes: readonly string[],
  holders: readonly FolderHolder[],
): Promise<string[]> {
  const ours = holders.filter(({ http }) => http !== null && nodes.includes(new URL(http).origin));
  const tokens = await Promise.all(ours.map(async ({ folder }) => {
    // A revoked node of a cluster still runs, and must not lead the gateway away from the pool.
    const isRetired = await hasRetiredSecret(folder, await foldersIn(dirname(folder)));
    return isRetired ? undefined : await readSecret(folder, "token");
  }));
  return tokens.filter((token) => token !== undefined);
}

function readConfig(args: readonly string[]): GatewayConfig {
  return onlySettings(readProcessConfig(args), { keys, program: "a gateway" });
}

/** Resolves at the first signal to stop. A second one ends the process at once. */
function signalled(): Promise<void> {
  return new Promise((resolve) => {
    let told = false;
    onStopSignals((signal) => {
      if (told && signal === "SIGTERM") Deno.exit(130);
      told = true;
      resolve();
    });
    void supervisorGone().then(resolve);
  });
}
