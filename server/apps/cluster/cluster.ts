// Runs several supervised nodes on one machine. Node 0 founds the group, and the others join it.
// Nodes can be added, stopped, started and removed at any time. The cluster ends by itself when all
// nodes have ended without an order to stop.
//
// Invariants: only one node changes at a time. Ports and folders are checked before a node starts,
// so a refused start leaves nothing behind.

import { dirname, join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import { hasDeparted } from "../../engine/cluster/membership/departed.ts";
import { holderOf, holdersIn, isHeld } from "../../platform/disk/folder_lock.ts";
import { hasRetiredSecret } from "../../platform/disk/pool_secret.ts";
import { inheritSecret } from "../launch/inherited_secret.ts";
import { localUrl } from "../../platform/net/addresses/http_address.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import type { Config } from "../launch/config.ts";
import { clusterMemory, memoryVariable } from "../launch/machine_memory.ts";
import { allocatorVariables, nodeRights } from "../launch/permissions.ts";
import { homeFolder, partArguments, programFolder } from "../../platform/program/program.ts";
import { founderVariable } from "../launch/supervisor.ts";
import {
  clusterNodesMax,
  type ClusterPlan,
  freePlaces,
  isNewPool,
  type PlannedNode,
  requireFreeNode,
} from "./cluster_plan.ts";
import { SupervisedNode, type SupervisedState } from "./supervised_node.ts";
import { spaceUnitVariables } from "../../platform/work/space_unit.ts";

/** Long enough for the first start, which downloads packages. */
const founderWaitMs = 120_000;
const founderPollMs = 100;

/** What a cluster needs besides its plan. */
export interface ClusterOptions {
  readonly plan: ClusterPlan;
  /** The settings of all nodes that the cluster itself needs. */
  readonly config:
    & Pick<Config, "host" | "tlsCert" | "tlsKey">
    & Partial<Pick<Config, "backupFolder">>;
  /** Folder that holds the nodes' folders. */
  readonly dataRoot: string;
  /** Another folder that nodes may read: the user's folder. */
  readonly userFolder: string;
  /** Environment for every node. */
  readonly environment: Readonly<Record<string, string>>;
  /** The variables with the pool's secrets, which process lists would show as flags. */
  readonly credentials?: Readonly<Record<string, string>>;
  /** The program of a node; tests use a small one. */
  readonly entry: string;
  /** Called with each line that a node prints. */
  readonly say: (name: string, line: string) => void;
  /** Called with all nodes when one has changed. */
  readonly onChange: (nodes: readonly ClusterNode[]) => void;
}

/** One node of a cluster, as users see it. */
export interface ClusterNode extends Omit<PlannedNode, "folder"> {
  readonly state: SupervisedState;
  readonly pid: number | null;
  /** How many times it has started. */
  readonly starts: number;
  readonly http: string;
}

/** A change to one node's process. */
export type NodeAction = "start" | "stop" | "kill" | "pause" | "resume" | "remove";

/** A running cluster. Changes throw SkyringError not_found or conflict. */
export interface Cluster {
  nodes(): readonly ClusterNode[];
  /** Adds a node at the first free place. @throws {SkyringError} conflict */
  add(): Promise<ClusterNode>;
  /**
   * After "stop", or "kill" (which imitates a crash), the node stays a member but does not restart
   * until "start". "remove" stops it and drops it from the cluster, but keeps its data folder.
   */
  change(action: NodeAction, name: string): Promise<ClusterNode>;
  /** Resolves when all nodes have ended by themselves. */
  readonly ended: Promise<void>;
  stopAll(): Promise<void>;
}

/** The part of a cluster that its gateway may use. */
export type ClusterOrders = Omit<Cluster, "ended" | "stopAll">;

interface Slot {
  readonly planned: PlannedNode;
  supervised: SupervisedNode;
  /** Stopped by an order, so the cluster runs on without it. */
  stopped: boolean;
}

/**
 * Checks folders, then starts the nodes on ports that are free. Resolves when all have started.
 * @throws {SkyringError} locked: no node was started
 */
export async function startCluster(
  options: ClusterOptions,
  signal: AbortSignal,
): Promise<Cluster> {
  const { plan } = options;
  for (const { folder } of plan.nodes) await requireFree(folder, "start cluster");
  for (const { folder } of plan.wipe ? plan.nodes : []) {
    await removeIfThere(folder, { recursive: true });
  }
  const isNew = await isNewPool(plan);
  // The first node joins any others that run under data/. It must not take its own for such.
  const atOnce = (await holdersIn(options.dataRoot)).length === 0 && plan.nodes.length > 1;
  const environment = { ...options.environment, ...atOnce && { [founderVariable]: "1" } };
  const slots = new Map<string, Slot>();
  const ended = Promise.withResolvers<void>();
  const nodes = () => [...slots.values()].map((slot) => rowOf(slot, options));
  const changed = () => options.onChange(nodes());
  const credentialsOf = await chooseCredentials(options);
  const launch = (planned: PlannedNode, later: boolean) => {
    inheritSecret(planned.folder, plan.nodes.map(({ folder }) => folder));
    const own = { ...environment, ...credentialsOf(planned) };
    const given = { ...options, environment: own, slots, later, isNew, onProcess: changed };
    const supervised = supervise(planned, given);
    const slot: Slot = { planned, supervised, stopped: false };
    slots.set(planned.name, slot);
    void supervised.ended.then(() => {
      const all = [...slots.values()];
      const over = all.every((each) => each.supervised.state === "ended" && !each.stopped);
      if (over && all.length > 0) ended.resolve();
      changed();
    });
    changed();
    return slot;
  };
  const stopAll = async () => {
    await Promise.all([...slots.values()].map(({ supervised }) => supervised.stop()));
  };
  const [first] = plan.nodes.slice(0, atOnce ? undefined : 1).map((node) => launch(node, false));
  if (first && plan.nodes.length > 1) {
    await untilReachable(first.planned, first.supervised, signal).catch(async (error) => {
      await stopAll();
      throw error;
    });
  }
  for (const other of plan.nodes.slice(slots.size)) if (!signal.aborted) launch(other, false);
  return {
    ...changesOf({ options, slots, launch, changed }),
    nodes,
    ended: ended.promise,
    stopAll,
  };
}

/**
 * Withholds the credentials from every folder with a retired secret, since its node may be revoked.
 * One that was merely offline gets the new ones from the pool.
 */
export async function chooseCredentials(
  { plan, dataRoot, credentials }: Pick<ClusterOptions, "plan" | "dataRoot" | "credentials">,
): Promise<(node: PlannedNode) => ClusterOptions["credentials"]> {
  const places = await freePlaces(clusterNodesMax, { basePort: plan.basePort, dataRoot });
  const folders = places.map(({ folder }) => folder);
  const areRetired = await Promise.all(folders.map((folder) => hasRetiredSecret(folder, folders)));
  return ({ folder }) => areRetired[folders.indexOf(folder)] ? undefined : credentials;
}

interface Room {
  readonly options: ClusterOptions;
  readonly slots: Map<string, Slot>;
  readonly launch: (planned: PlannedNode, later: boolean) => Slot;
  readonly changed: () => void;
}

function changesOf({ options, slots, launch, changed }: Room): Pick<Cluster, "add" | "change"> {
  const turns = new Semaphore(() => 1);
  const begin = async (planned: PlannedNode) => {
    if (await hasDeparted(planned.folder)) {
      const text = `Cannot start ${planned.name}: it has left the pool. Add a node instead`;
      throw new SkyringError("conflict", text);
    }
    requireFreeNode(planned, options.config.host);
    await requireFree(planned.folder, `start ${planned.name}`);
    return rowOf(launch(planned, true), options);
  };
  const change = async (action: NodeAction, name: string): Promise<ClusterNode> => {
    const slot = slots.get(name);
    if (slot === undefined) {
      throw new SkyringError("not_found", `Cannot find node ${name} in this cluster`);
    }
    const { supervised } = slot;
    const state = supervised.state;
    const refuse = (): never => {
      const message = `Cannot ${action} ${name}: it is ${state}`;
      throw new SkyringError("conflict", message, { data: { state } });
    };
    switch (action) {
      case "start":
        return state === "ended" ? await begin(slot.planned) : refuse();
      case "pause":
      case "resume":
        if (!supervised.setPaused(action === "pause")) refuse();
        break;
      case "stop":
      case "kill":
        if (state === "ended") refuse();
        slot.stopped = true;
        await supervised[action]();
        break;
      case "remove":
        slot.stopped = true;
        await supervised.stop();
        slots.delete(name);
    }
    return rowOf(slot, options);
  };
  return {
    add: () => turns.run(() => nextPlace(slots, options).then(begin)).finally(changed),
    change: (action, name) => turns.run(() => change(action, name)).finally(changed),
  };
}

/** The first free place of the cluster. */
async function nextPlace(
  slots: ReadonlyMap<string, Slot>,
  { plan: { basePort }, dataRoot }: ClusterOptions,
): Promise<PlannedNode> {
  const [place] = await freePlaces(1, { basePort, dataRoot, taken: slots });
  if (place !== undefined) return place;
  throw new SkyringError("conflict", `Cannot add a node: the limit is ${clusterNodesMax} nodes`, {
    data: { limit: clusterNodesMax },
  });
}

/** The URL of a node for the cluster and its other nodes. @throws never */
export function nodeUrl(
  { host, tlsCert }: ClusterOptions["config"],
  { port }: Pick<PlannedNode, "port">,
): string {
  return localUrl({ host, port, isSecure: tlsCert !== undefined });
}

function rowOf({ planned, supervised }: Slot, { config }: ClusterOptions): ClusterNode {
  const { folder: _folder, ...place } = planned;
  return {
    ...place,
    state: supervised.state,
    pid: supervised.pid ?? null,
    starts: supervised.starts,
    http: nodeUrl(config, planned),
  };
}

function supervise(
  node: PlannedNode,
  options: ClusterOptions & {
    readonly slots: ReadonlyMap<string, Slot>;
    /** It starts later than the cluster. */
    readonly later: boolean;
    /** This node founds a new pool. */
    readonly isNew: boolean;
    readonly onProcess: () => void;
  },
): SupervisedNode {
  const { plan, config, entry, userFolder, slots, onProcess } = options;
  const settings = [join(homeFolder(), "skyring.json"), config.tlsCert, config.tlsKey];
  const rights = nodeRights({
    read: [programFolder, dirname(node.folder), userFolder, config.backupFolder, ...settings],
    write: [dirname(node.folder), config.backupFolder],
    chain: config.tlsCert,
  });
  // deno-fmt-ignore
  const own = [
    "--name", node.name, "--data", node.folder, "--port", String(node.port),
    "--p2p-port", String(node.p2pPort), "--line-port", String(node.linePort),
  ];
  let started = options.later;
  const joinFlags = () => {
    // In a new pool, each node joins the first. Later, every node joins the running ones, even the
    // first node if it lost its data. So nobody founds a second pool.
    const peers = started
      ? [...slots.values()].map(({ planned }) => planned)
      : plan.nodes.slice(0, options.isNew ? 1 : undefined);
    started = true;
    const urls = peers.filter(({ name }) => name !== node.name)
      .map((peer) => nodeUrl(config, peer));
    return urls.length === 0 ? [] : ["--join", urls.join(",")];
  };
  const given = plan.nodeArgs.some((arg) => /^--join(=|$)/.test(arg));
  const args = () => [
    ...partArguments(entry, rights),
    ...own,
    ...(given ? [] : joinFlags()),
    ...plan.nodeArgs,
  ];
  return new SupervisedNode({
    args,
    onProcess,
    environment: {
      ...allocatorVariables,
      ...options.environment,
      ...spaceUnitVariables([node.folder]),
      SKYRING_CWD: userFolder,
      [memoryVariable]: String(clusterMemory(Math.max(plan.nodes.length, slots.size + 1))),
    },
    say: (line) => options.say(node.name, line),
  });
}

async function untilReachable(
  founder: PlannedNode,
  supervised: SupervisedNode,
  signal: AbortSignal,
): Promise<void> {
  const deadline = performance.now() + founderWaitMs;
  const isOver = () => supervised.state === "ended";
  while (!signal.aborted && !isOver() && performance.now() < deadline) {
    const holder = await holderOf(founder.folder);
    if (holder && holder.p2p.length > 0) return;
    await waitFor(founderPollMs);
  }
  if (isOver()) {
    throw new SkyringError("unavailable", `Cannot start cluster: ${founder.name} exited`);
  }
}

async function requireFree(folder: string, what: string): Promise<void> {
  if (!await isHeld(folder)) return;
  const holder = await holderOf(folder);
  const who = holder ? `node ${holder.name} (pid ${holder.pid})` : "another process";
  throw new SkyringError("locked", `Cannot ${what}: ${who} is using ${folder}`);
}
