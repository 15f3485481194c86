// Entry of `skyring edge` and `deno task edge`. It reads no files: settings are flags and
// environment variables, as hosts for such programs offer them.

import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { version } from "../../../shared/base/version.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import { localUrl } from "../../platform/net/http_address.ts";
import { isLoopback } from "../../platform/net/loopback.ts";
import { banner, createProcessLog, isForPerson } from "../launch/process_output.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { NodeSet } from "../gateway/node_set.ts";
import { resolveConfig } from "../launch/config.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { ownArguments } from "../../platform/program/program.ts";
import { variableValue } from "../../platform/program/typed_values.ts";
import { serveEdge } from "./edge.ts";
import { joinAsEdge } from "./edge_blocks.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { bypassProxy } from "../launch/proxy_bypass.ts";
import { supervisorGone } from "../launch/supervisor.ts";
import { codesThrough, loginThrough, visitorsOf } from "../gateway/node_visitors.ts";

const defaultPort = 8_000;
/** The process needs about 180 MiB beside it, and small hosts offer 512 MB. */
const defaultCapacity = "32MiB";
/** How long transfers may continue after a stop signal. Deno Deploy kills the process after 5 s. */
const drainMsMax = 4_000;
const help = `Usage: deno task edge --join URL,URL --token TOKEN [flags]

  --join URL,URL    nodes of the pool
  --token TOKEN     the pool's admin token
  --capacity SIZE   memory for the most requested files (default ${defaultCapacity})
  --port PORT       HTTP (default ${defaultPort})
  --host, --allow-host, --trusted-proxy, --public, --read-token, --s3-domain, --site-domain,
  --log, --log-level: as for a node

Each flag has an environment variable, such as SKYRING_JOIN.`;

async function run(args: readonly string[]): Promise<Deno.HttpServer> {
  const config = resolveConfig({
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
  const { token, host, port = defaultPort } = config;
  const nodes = config.join.filter((address) => /^https?:/.test(address))
    .map((address) => new URL(address).origin);
  if (token === undefined || nodes.length === 0) {
    const lacks = token === undefined ? "the admin token (--token)" : "node URLs (--join)";
    throw new SkyringError("bad_setting", `Cannot run an edge node: it needs ${lacks}`);
  }
  const log = createProcessLog(config);
  logUncaught(log);
  const known = new NodeSet({
    self: `${host}:${port}`,
    given: nodes,
    trustGiven: true,
    token,
    log,
  });
  await known.start();
  const blocks = await joinAsEdge({ nodes, token: () => known.token, bytesMax: config.capacity });
  const ownCodes = new LoginCodes(() => performance.now());
  const desk = {
    codes: codesThrough(known, ownCodes),
    accounts: visitorsOf(known),
    logIn: loginThrough(known, log),
    log,
    now: Date.now,
    config: {
      version,
      port,
      loopback: isLoopback(host),
      get token() {
        return known.token;
      },
      readToken: config.readToken,
      trustedProxies: config.trustedProxies,
      allowHosts: config.allowHosts.map((name) => name.toLowerCase()),
      tls: false,
      isPublic: config.public,
    },
  };
  return Deno.serve(
    {
      hostname: host,
      port,
      onListen: () => {
        const base = localUrl({ host, port });
        if (config.log === "json") return log.info("edge_listens", { http: base, nodes });
        const link = `${base}/?token=${ownCodes.make(known.token)}`;
        if (isForPerson(config)) {
          const rows = { Nodes: nodes.join(", "), Cache: `${config.capacity / 2 ** 20} MiB` };
          const title = `Skyring ${version}: the edge node is running.`;
          return console.log(banner({ title, rows, link }));
        }
        console.log(`Skyring edge node, ${config.capacity / 2 ** 20} MiB of memory for files`);
        console.log(`  dashboard  ${link}`);
        console.log(`  nodes      ${nodes.join(", ")}`);
      },
    },
    serveEdge({
      desk,
      domains: { s3Domains: config.s3Domains, siteDomains: config.siteDomains },
      nodes: known,
      blocks,
      log,
    }),
  );
}

const args = ownArguments();
if (args.some((arg) => arg === "--help" || arg === "-h")) {
  console.log(help);
} else {
  bypassProxy("all");
  let server: Deno.HttpServer | undefined;
  const stopped = new Promise((resolve) => onStopSignals(resolve));
  void Promise.race([stopped, supervisorGone()])
    .then(() => server && within(server.shutdown(), drainMsMax))
    .finally(() => Deno.exit(0));
  await run(args).then((started) => server = started, (error) => {
    sayFailure(error, args);
    Deno.exit(hasCode(error, "bad_setting") ? 2 : 1);
  });
}
