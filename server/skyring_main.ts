// The command `skyring`: runs a node, a cluster, a gateway or an edge node, manages services, or
// runs a verb of the command line client. `deno task node` starts here, too. It runs in Deno, in
// Node.js, and as a single file.

import { pathToFileURL } from "node:url";
import process from "node:process";
import { parseAhead, requireNewDeno, startDeno } from "./apps/launch/deno_program.ts";
import {
  askedPart,
  clientFile,
  homeFolder,
  isCheckout,
  isPackage,
  isProgramName,
  isSingleFile,
  npmCommandVariable,
  partArguments,
  partFile,
  programFile,
  quickestOf,
  serviceLogVariable,
  userDataFolder,
} from "./platform/program/program.ts";
import { variableValue } from "./platform/program/typed_values.ts";

const isDeno = "Deno" in globalThis;
const words = process.argv.slice(2);
const [name, ...args] = words;
// A task keeps its data in the checkout. The installed command never does.
if (process.env.SKYRING_CWD === undefined) {
  process.env.SKYRING_HOME = variableValue(process.env.SKYRING_HOME) ?? userDataFolder();
}

/** Runs what the user asked for. @returns its exit code, or nothing when the part ends by itself */
async function run(): Promise<number | void> {
  requireNewDeno();
  const inside = askedPart();
  if (inside !== undefined) return await load(inside);
  const log = process.env[serviceLogVariable];
  if (log !== undefined) {
    delete process.env[serviceLogVariable];
    const { runWithLog } = await import("./apps/launch/service_log.ts");
    const script = isSingleFile
      ? []
      : partArguments(partFile("server/skyring_main.ts"), ["--allow-all"]);
    return await runWithLog([...script, ...words], log);
  }
  if (process.platform === "darwin") {
    const { limitOwnLog } = await import("./apps/launch/service_log.ts");
    limitOwnLog(`${homeFolder()}/logs`);
  }
  if ((name === "service" || name === "connect") && !isDeno) {
    process.env[npmCommandVariable] = JSON.stringify([process.execPath, process.argv[1]]);
  }
  // `cluster` with a word after it is an order to a running cluster, so a verb of the client.
  const isOrder = name === "cluster" && /^\w/.test(args[0] ?? "");
  if (isOrder || !isProgramName(name)) return await runClient();
  // A client command starts sooner without these.
  const { readSettings, rightsOfGateway, rightsOfNode } = await import("./apps/launch/launch.ts");
  const { machineZone, machineZoneVariable } = await import("./apps/launch/machine.ts");
  const { memoryVariable, nodeMemory } = await import("./apps/launch/machine_memory.ts");
  const { runNodes } = await import("./apps/launch/node_launch.ts");
  const { bypassProxy } = await import("./apps/launch/proxy_bypass.ts");
  const rightsOf = {
    node: rightsOfNode,
    gateway: rightsOfGateway,
    cluster: () => ["--allow-all"],
    edge: () => ["--no-prompt", "--allow-net", "--allow-env"],
    service: () => ["--allow-all"],
  };
  const file = programFile(name);
  const needsAllRights = name === "cluster" || name === "service";
  // A gateway's requests go straight to its nodes, so its polls must, too.
  bypassProxy(name === "gateway" ? "all" : "loopback");
  // Its nodes are in the zone of every other node of this machine.
  if (name === "cluster") process.env[machineZoneVariable] = machineZone([]);
  if (name !== "node" && name !== "service") process.env[memoryVariable] = String(nodeMemory());
  const isHelp = args.some((arg) => ["--help", "-h"].includes(arg));
  const isNode = name === "node" && !isHelp;
  if (isNode && args.includes("--temporary")) {
    const { runTemporaryNode } = await import("./apps/launch/temporary_node.ts");
    return await runTemporaryNode(args);
  }
  const startsNodes = isNode || name === "cluster" && !isHelp;
  if (isPackage && startsNodes) parseAhead(programFile("node"));
  if (isCheckout && startsNodes) {
    const { buildInBackground } = await import("./apps/launch/background_build.ts");
    buildInBackground();
  }
  // A single file takes no --cert, so it starts itself again with the variable that does the same.
  const isServer = isSingleFile && !isHelp && (name === "node" || name === "gateway");
  const chain = isServer && rightsOf[name](args).find((flag) => flag.startsWith("--cert="));
  if (chain) process.env.DENO_CERT = chain.slice("--cert=".length);
  if (isNode && (!isSingleFile || chain || readSettings(args).config.disks.length > 1)) {
    return await runNodes(args);
  }
  // A single file has all rights of the user, whatever it runs.
  if (isSingleFile && !chain || isDeno && needsAllRights) return await load(quickestOf(file));
  const rights = rightsOf[name](isHelp ? [] : args);
  const all = [...partArguments(file, rights), ...args];
  return await startDeno(all, { isSupervised: !needsAllRights }).ended;
}

async function runClient(): Promise<number | void> {
  const client = clientFile();
  // V8's flags nearly halve the memory of these commands, and only a new process accepts them.
  const needsV8Flags = !isSingleFile && (name === "backup" || name === "rescue");
  if (isDeno && !needsV8Flags) return await load(client);
  const flags = ["--allow-all"];
  if (needsV8Flags) {
    const { v8Arguments } = await import("./apps/launch/permissions.ts");
    flags.push(...v8Arguments());
  }
  const all = [...partArguments(client, flags), ...words];
  return await startDeno(all, { isSupervised: false }).ended;
}

async function load(file: string): Promise<void> {
  await import(pathToFileURL(file).href);
}

try {
  const code = await run();
  if (code !== undefined) process.exit(code);
} catch (error) {
  const { sayFailure } = await import("./apps/launch/plain_or_json.ts");
  sayFailure(error, args);
  process.exit(2);
}
