// The messages between a cluster and its gateway: one JSON message per line, over the gateway's
// standard input and output. The gateway listens to the network and may start no program. The
// cluster may start any program and listens to no port. So only a few kinds of orders exist, and
// the cluster checks each one.

import * as v from "valibot";
import {
  type ErrorCode,
  type ErrorData,
  messageOf,
  SkyringError,
} from "../../../shared/base/errors.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import type { SeatedGateway } from "../gateway/gateway_process.ts";
import type { ClusterNode, ClusterOrders, NodeAction } from "./cluster.ts";

/** From the cluster to its gateway. */
export type ToGateway =
  /** The first message: the gateway's settings. */
  | { readonly kind: "begin"; readonly gateway: Omit<SeatedGateway, "routes"> }
  /** The present nodes; null during the start. After a change, it comes before the answer. */
  | { readonly kind: "nodes"; readonly nodes: readonly ClusterNode[] | null }
  | { readonly kind: "done"; readonly id: number; readonly node: ClusterNode }
  | {
    readonly kind: "refused";
    readonly id: number;
    readonly code: ErrorCode;
    readonly message: string;
    readonly data: ErrorData;
  };

const fromGateway = v.variant("kind", [
  v.object({ kind: v.literal("ready"), dashboard: v.string(), line: v.string() }),
  v.object({ kind: v.literal("nodes_ready") }),
  v.object({ kind: v.literal("add"), id: v.number() }),
  v.object({
    kind: v.picklist(["start", "stop", "kill", "pause", "resume", "remove"]),
    id: v.number(),
    name: v.string(),
  }),
]);

/** From the gateway to its cluster. */
export type FromGateway = v.InferOutput<typeof fromGateway>;

/** Reads a line of the gateway; undefined when it is not a valid message. @throws never */
export function readFromGateway(line: string): FromGateway | undefined {
  // A library in that process may print other lines.
  return parseJsonAs(fromGateway, line);
}

const internal: ErrorCode = "internal";

/** Runs an order. @returns the answer for the gateway; never throws */
export async function carryOut(
  cluster: ClusterOrders | undefined,
  order: Exclude<FromGateway, { kind: "ready" | "nodes_ready" }>,
): Promise<ToGateway> {
  const { id } = order;
  try {
    if (cluster === undefined) {
      throw new SkyringError("not_ready", "Cannot change nodes: the cluster is starting");
    }
    if (order.kind === "add") return { kind: "done", id, node: await cluster.add() };
    return { kind: "done", id, node: await cluster.change(order.kind, order.name) };
  } catch (error) {
    const { code, data } = error instanceof SkyringError ? error : { code: internal, data: {} };
    return { kind: "refused", id, code, message: messageOf(error), data };
  }
}

/** The cluster for code in the gateway. */
export interface RemoteCluster {
  /** Undefined while the cluster starts. */
  readonly orders: () => ClusterOrders | undefined;
  /** Handles a message from the cluster. */
  receive(message: Exclude<ToGateway, { kind: "begin" }>): void;
}

/** Sends orders with `send`, one line each. They throw the same errors as those of a cluster. */
export function createRemoteCluster(send: (order: FromGateway) => void): RemoteCluster {
  const waiting = new Map<number, PromiseWithResolvers<ClusterNode>>();
  let nodes: readonly ClusterNode[] | null = null;
  let lastId = 0;
  const ask = (order: { kind: "add" } | { kind: NodeAction; name: string }) => {
    const answer = Promise.withResolvers<ClusterNode>();
    lastId += 1;
    waiting.set(lastId, answer);
    send({ ...order, id: lastId });
    return answer.promise;
  };
  const orders: ClusterOrders = {
    nodes: () => nodes ?? [],
    add: () => ask({ kind: "add" }),
    change: (kind, name) => ask({ kind, name }),
  };
  return {
    orders: () => nodes === null ? undefined : orders,
    receive: (message) => {
      if (message.kind === "nodes") {
        nodes = message.nodes;
        return;
      }
      const answer = waiting.get(message.id);
      waiting.delete(message.id);
      if (message.kind === "done") answer?.resolve(message.node);
      else answer?.reject(new SkyringError(message.code, message.message, message));
    },
  };
}
