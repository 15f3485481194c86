// Starts the gateway of a cluster as its own process, and again when it dies. The gateway serves
// the network with few permissions. The cluster may start programs, so it listens to no port. They
// exchange lines of text (order_line.ts).

import { SkyringError } from "../../../shared/base/errors.ts";
import { gatewayFolder } from "../gateway/gateway_folder.ts";
import { clusterMemory, memoryVariable } from "../launch/machine_memory.ts";
import { gatewayRights } from "../launch/permissions.ts";
import { partArguments, partFile, programFolder } from "../../platform/program/program.ts";
import type { ClusterNode, ClusterOrders } from "./cluster.ts";
import type { ClusterOutput } from "./cluster_output.ts";
import { carryOut, readFromGateway, type ToGateway } from "./order_line.ts";
import { SupervisedNode } from "./supervised_node.ts";

const entry = partFile("server/apps/cluster/gateway_main.ts");

export interface GatewayChildOptions {
  /** The gateway's settings. */
  readonly gateway: Extract<ToGateway, { kind: "begin" }>["gateway"];
  /** Another folder that it may read: the user's folder. */
  readonly userFolder: string;
  /** Undefined while the cluster starts. */
  readonly cluster: () => ClusterOrders | undefined;
  readonly output: ClusterOutput;
  /** Stops the wait for its start. */
  readonly signal: AbortSignal;
  /** Called when its process id has changed. */
  readonly onProcess: () => void;
}

/** A gateway process that starts again when it dies. */
export interface GatewayChild {
  pid(): number | undefined;
  /** Tells it the present nodes. */
  tell(nodes: readonly ClusterNode[]): void;
  stop(): Promise<void>;
}

/** Starts a gateway. @returns once it serves; @throws {SkyringError} unavailable when it cannot */
export async function startGatewayChild(options: GatewayChildOptions): Promise<GatewayChild> {
  const { gateway, userFolder, cluster, output, signal, onProcess } = options;
  const say = (line: string) => output.say("gateway", line);
  const { config, dataRoot } = gateway;
  const ready = Promise.withResolvers<void>();
  let send: (message: ToGateway) => void = () => undefined;
  const rights = gatewayRights({
    read: [programFolder, dataRoot, userFolder, config.tlsCert, config.tlsKey],
    write: gatewayFolder(dataRoot),
    httpsLan: config.httpsLan,
    chain: config.tlsCert,
  });
  const supervised = new SupervisedNode({
    args: () => partArguments(entry, rights),
    environment: {
      ...output.environment,
      [memoryVariable]: String(clusterMemory(gateway.nodes.length)),
    },
    say,
    onProcess,
    talk: (write) => {
      send = (message) => write(JSON.stringify(message));
      send({ kind: "begin", gateway });
      send({ kind: "nodes", nodes: cluster()?.nodes() ?? null });
      return (line) => {
        const message = readFromGateway(line);
        if (message === undefined) return say(line);
        if (message.kind === "nodes_ready") return output.ready();
        if (message.kind !== "ready") return void carryOut(cluster(), message).then(send);
        output.serving(message);
        ready.resolve();
      };
    },
  });
  const ended = supervised.ended.then(() => {
    throw new SkyringError("unavailable", "Cannot start cluster: its gateway exited");
  });
  ended.catch(() => undefined); // handled below, or the gateway was stopped
  signal.addEventListener("abort", () => ready.resolve(), { once: true });
  await Promise.race([ready.promise, ended]);
  return {
    pid: () => supervised.pid,
    tell: (nodes) => send({ kind: "nodes", nodes }),
    stop: () => supervised.stop(),
  };
}
