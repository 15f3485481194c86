// The members of the pool, and the node that answers.

import type { nodeAnswer, statusAnswer } from "../../shared/api/node_answers.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import { callApi, itemsOf } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";

/** A member of the pool. */
export type NodeInfo = Shaped<typeof nodeAnswer>;

/** The node that answers. */
export type NodeStatus = Shaped<typeof statusAnswer>;

/** The nodes of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Nodes {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** All members, also those that do not answer. */
  async list(options: CallOptions = {}): Promise<readonly NodeInfo[]> {
    const { nodeApi } = await loadEndpoints();
    const nodes: NodeInfo[] = [];
    for await (const node of itemsOf(this.#connection, nodeApi.listNodes, options)) {
      nodes.push(node);
    }
    return nodes;
  }

  /** One member, by its name or id. */
  async get(node: string, options: CallOptions = {}): Promise<NodeInfo> {
    const { nodeApi } = await loadEndpoints();
    return await callApi(this.#connection, nodeApi.getNode, { ...options, params: { id: node } });
  }

  /** The node that this client talks to. */
  async status(options: CallOptions = {}): Promise<NodeStatus> {
    const { nodeApi } = await loadEndpoints();
    return await callApi(this.#connection, nodeApi.getStatus, options);
  }
}

/** Few pages use these operations, so the others do not download their schemas. */
function loadEndpoints() {
  return import("../../shared/api/endpoints/node_endpoints.ts");
}
