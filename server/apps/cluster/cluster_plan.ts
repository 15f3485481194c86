// Reads what `deno task cluster` should run: how many nodes, on which ports, in which folders. It
// refuses wrong flags and used ports before any process starts.

import { join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import { unquoted } from "../../../shared/base/pasted.ts";
import { hasDeparted } from "../../engine/cluster/membership/departed.ts";
import { holdsDatabase } from "../../platform/disk/renewal.ts";
import { takeFlags } from "../launch/config.ts";
import type { Flags } from "../../platform/program/flags.ts";
import { readWhole } from "../../platform/program/typed_values.ts";
import { openPort } from "../../platform/net/sockets/free_port.ts";

export const clusterNodesMax = 50;
const gatewayPortDefault = 8_000;
/** Distance between the gateway's HTTP port and its line port. */
const gatewayLineOffset = 100;
const portsMax = 65_535;

/** One node of the plan. */
export interface PlannedNode {
  readonly name: string;
  readonly port: number;
  readonly p2pPort: number;
  readonly linePort: number;
  readonly folder: string;
}

/** The plan of a whole cluster. */
export interface ClusterPlan {
  readonly nodes: readonly PlannedNode[];
  readonly basePort: number;
  readonly gatewayPort: number;
  readonly wipe: boolean;
  /** Whether `wipe` needs no confirmation. */
  readonly force: boolean;
  /** Flags for every node. */
  readonly nodeArgs: readonly string[];
}

const ownFlags: Flags = {
  "nodes": "value",
  "base-port": "value",
  "gateway-port": "value",
  "wipe": "switch",
  "force": "switch",
};
/** Settings that the cluster itself chooses for each node. */
const chosenFlags = ["name", "port", "p2p-port", "line-port", "data", "edge"];

/** Reads the command line. @throws {SkyringError} bad_setting */
export function planCluster(args: readonly string[], dataRoot: string): ClusterPlan {
  const { flags, rest: nodeArgs } = takeFlags(args, ownFlags);
  const chosen = chosenFlags.find((flag) => flags.has(flag));
  if (chosen !== undefined) {
    const text = `Cannot use --${chosen} with a cluster: the cluster sets it for each node`;
    throw new SkyringError("bad_setting", text, { data: { setting: chosen } });
  }
  const integer = (flag: string, fallback: number, max: number) =>
    toInteger(flag, flags.get(flag) ?? String(fallback), max);
  const count = integer("nodes", 5, clusterNodesMax);
  const basePort = integer("base-port", 7_000, portsMax - 100 - clusterNodesMax);
  const gatewayPort = integer("gateway-port", gatewayPortDefault, portsMax - gatewayLineOffset);
  const nodes = Array.from(
    { length: count },
    (_, index) => plannedNode(index, { basePort, dataRoot }),
  );
  const [wipe, force] = [flags.has("wipe"), flags.has("force")];
  if (force && !wipe) throw new SkyringError("bad_setting", "Cannot use --force without --wipe");
  const plan = { nodes, basePort, gatewayPort, wipe, force, nodeArgs };
  refuseTwice(plan);
  return plan;
}

/** Node `index`, 0 or more, of a cluster. @throws never */
export function plannedNode(
  index: number,
  { basePort, dataRoot }: { readonly basePort: number; readonly dataRoot: string },
): PlannedNode {
  const port = basePort + 2 * index;
  return {
    name: `node-${index + 1}`,
    port,
    p2pPort: port + 1,
    linePort: basePort + 100 + index,
    folder: join(dataRoot, String(port)),
  };
}

/** The first `count` places that are not `taken`, and whose nodes have not left the pool. */
export async function freePlaces(
  count: number,
  { taken = new Set(), ...place }: Parameters<typeof plannedNode>[1] & {
    readonly taken?: Pick<ReadonlySet<string>, "has">;
  },
): Promise<PlannedNode[]> {
  const nodes: PlannedNode[] = [];
  for (let index = 0; index < clusterNodesMax && nodes.length < count; index++) {
    const node = plannedNode(index, place);
    if (!taken.has(node.name) && !await hasDeparted(node.folder)) nodes.push(node);
  }
  return nodes;
}

/** A plan in which the next places replace nodes that have left. @throws as planCluster() */
export async function withoutDeparted(plan: ClusterPlan, dataRoot: string): Promise<ClusterPlan> {
  if (plan.wipe) return plan;
  const nodes = await freePlaces(plan.nodes.length, { basePort: plan.basePort, dataRoot });
  refuseTwice({ ...plan, nodes });
  return { ...plan, nodes };
}

/** Whether only the first node may have data; then it founds a pool. @throws system errors */
export async function isNewPool({ nodes }: Pick<ClusterPlan, "nodes">): Promise<boolean> {
  for (const { folder } of nodes.slice(1)) {
    if (await holdsDatabase(folder)) return false;
  }
  return true;
}

/** All ports of a plan, including the gateway's. @throws never */
function portsOf(plan: Pick<ClusterPlan, "nodes" | "gatewayPort">): readonly number[] {
  const ofNodes = plan.nodes.flatMap(({ port, p2pPort, linePort }) => [port, p2pPort, linePort]);
  return [...ofNodes, plan.gatewayPort, plan.gatewayPort + gatewayLineOffset];
}

function refuseTwice(plan: ClusterPlan): void {
  const ports = portsOf(plan);
  const twice = ports.find((port, index) => ports.indexOf(port) !== index);
  if (twice === undefined) return;
  throw new SkyringError(
    "bad_setting",
    `Cannot use --gateway-port ${plan.gatewayPort}: port ${twice} would be used twice`,
    { data: { setting: "gateway-port", value: String(plan.gatewayPort) } },
  );
}

function toInteger(name: string, text: string, max: number): number {
  const value = readWhole(unquoted(text), { min: 1, max });
  if (value !== undefined) return value;
  throw new SkyringError(
    "bad_setting",
    `Cannot use ${name} "${text}": expected 1 to ${max}`,
    { data: { setting: name, value: text } },
  );
}

/** Refuses ports that are in use, and names them all. @throws {SkyringError} conflict */
export function requireFreePorts(
  plan: Pick<ClusterPlan, "nodes" | "gatewayPort">,
  hostname: string,
): void {
  requireFree(portsOf(plan), { hostname, what: "start cluster" });
}

/** The same for one node that starts later. @throws {SkyringError} conflict */
export function requireFreeNode(node: PlannedNode, hostname: string): void {
  requireFree([node.port, node.p2pPort, node.linePort], { hostname, what: `start ${node.name}` });
}

function requireFree(
  candidates: readonly number[],
  { hostname, what }: { readonly hostname: string; readonly what: string },
): void {
  const taken = candidates.filter((port) => openPort(hostname, port) === undefined);
  if (taken.length === 0) return;
  const ports = taken.length === 1 ? `port ${taken[0]} is` : `ports ${taken.join(", ")} are`;
  throw new SkyringError("conflict", `Cannot ${what}: ${ports} in use`, {
    data: { ports: taken.map(String) },
  });
}
