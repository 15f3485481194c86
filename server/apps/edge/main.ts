// Entry of `skyring edge` and `deno task edge`. It reads no files: settings are flags and
// environment variables, as hosts for such programs offer them.

import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { version } from "../../../shared/base/version.ts";
import { localUrl } from "../../platform/net/addresses/http_address.ts";
import { banner, createProcessLog, isForPerson } from "../launch/process_output.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { resolveConfig } from "../launch/config.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { ownArguments } from "../../platform/program/program.ts";
import { variableValue } from "../../platform/program/typed_values.ts";
import type { HttpServer } from "../../api/http/server.ts";
import { createEdgeServer } from "./edge_server.ts";
import { createPublicService, type EdgeParts, type EdgeService } from "./edge_service.ts";
import { edgeConfigOf, nodeSettings, trustedSettings } from "./edge_settings.ts";
import { flagRow } from "../launch/program_settings.ts";
import { FrequentBlocks } from "./frequent_blocks.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { bypassProxy } from "../launch/proxy_bypass.ts";
import { supervisorGone } from "../launch/supervisor.ts";
import { budgetLimitsOf } from "../../../shared/access/memory/request_shares.ts";
import { RequestMemory } from "../../api/http/request_memory.ts";
import { nodeMemory } from "../launch/machine_memory.ts";

const defaultPort = 8_000;
/** The process needs up to 256 MiB beside it, and small hosts offer 512 MB. */
const defaultCapacityMiB = 64;
const defaultCapacity = `${defaultCapacityMiB}MiB`;
const help = `Usage: deno task edge --join URL,URL [flags]

  --join URL,URL    nodes of the pool
  --token TOKEN     the pool's admin token; without it, only links and public files are served
  --capacity SIZE   memory for the most requested files (default ${defaultCapacity})
  --port PORT       HTTP (default ${defaultPort})
${flagRow(nodeSettings, "as for a node")}
${flagRow(trustedSettings, "only with --token")}

Each flag has an environment variable, such as SKYRING_JOIN. Without --token, these apply too:

  SKYRING_EDGE_KEY  an edge key, with which it reports the addresses of visitors to the nodes
  SKYRING_EDGE_API  true: also serve the HTTP API and WebDAV, to clients with their own keys`;

async function run(args: readonly string[]): Promise<Pick<HttpServer, "stop">> {
  const resolved = resolveConfig({
    args,
    environment: {
      ...Deno.env.toObject(),
      SKYRING_CAPACITY: variableValue(Deno.env.get("SKYRING_CAPACITY")) ?? defaultCapacity,
    },
    userFolder: "/",
    home: "/",
    tildeFolder: () => "/",
    exists: () => false,
    readFile: () => undefined,
  });
  const config = edgeConfigOf(resolved);
  const { host, port = defaultPort } = config;
  const nodes = config.join.filter((address) => /^https?:/.test(address))
    .map((address) => new URL(address).origin);
  if (nodes.length === 0) {
    throw new SkyringError("bad_setting", "Cannot run an edge node: it needs node URLs (--join)");
  }
  const log = createProcessLog(config);
  logUncaught(log);
  const parts = { config, port, nodes, log, store: new FrequentBlocks(config.capacity) };
  const service = await startService(parts);
  // The memory budget already covers a cache of the default size, so only the excess counts.
  const extraCacheBytes = Math.max(0, config.capacity - defaultCapacityMiB * MiB);
  const memory = new RequestMemory(budgetLimitsOf(nodeMemory() - extraCacheBytes));
  const server = createEdgeServer(service, { host, port, log, memory });
  await server.start();
  announce(service, parts);
  return server;
}

async function startService(parts: EdgeParts): Promise<EdgeService> {
  const { token } = parts.config;
  if (token === undefined) return createPublicService(parts);
  // Loading libp2p takes most of the startup time.
  const { startTrustedService } = await import("./trusted_service.ts");
  return await startTrustedService(parts, token);
}

function announce({ createLoginCode }: EdgeService, { config, port, nodes, log }: EdgeParts): void {
  const base = localUrl({ host: config.host, port });
  if (config.log === "json") return log.info("edge_listens", { http: base, nodes });
  const cache = `${config.capacity / 2 ** 20} MiB`;
  const link = createLoginCode && `${base}/?token=${createLoginCode()}`;
  if (link !== undefined && isForPerson(config)) {
    const title = `Skyring ${version}: the edge node is running.`;
    return console.log(banner({ title, rows: { Nodes: nodes.join(", "), Cache: cache }, link }));
  }
  console.log(`Skyring edge node, ${cache} of memory for files`);
  console.log(link ? `  dashboard  ${link}` : `  links      ${base}/s/...`);
  console.log(`  nodes      ${nodes.join(", ")}`);
  if (!link) console.log("Without --token, it serves no dashboard and no signed S3 requests.");
}

const args = ownArguments();
if (args.some((arg) => arg === "--help" || arg === "-h")) {
  console.log(help);
} else {
  bypassProxy("all");
  let server: Pick<HttpServer, "stop"> | undefined;
  const stopped = new Promise((resolve) => onStopSignals(resolve));
  void Promise.race([stopped, supervisorGone()])
    .then(() => server?.stop())
    .finally(() => Deno.exit(0));
  await run(args).then((started) => server = started, (error) => {
    sayFailure(error, args);
    Deno.exit(hasCode(error, "bad_setting") ? 2 : 1);
  });
}
