// The members of the pool, and the node that answers.

import { nodeApi } from "../../shared/api/endpoints/node_endpoints.ts";
import { nodeAnswer, statusAnswer } from "../../shared/api/node_answers.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { readShape } from "./answer_shape.ts";
import { pathFor, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { pagesOf } from "./pages.ts";

const fields = ["id", "name", "zone", "state", "http", "capacity", "used", "share"] as const;
const nodeShape = fieldsOf(nodeAnswer, fields);
const statusShape = fieldsOf(statusAnswer, [...fields, "group", "version", "writable"]);

/** A member of the pool. */
export interface NodeInfo {
  readonly id: string;
  readonly name: string;
  /** What fails together with this node, normally its machine. */
  readonly zone: string;
  /** "left": it was stopped on purpose and is still a member. */
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** The address of its HTTP API. */
  readonly http: string | null;
  /** Bytes that it offers, and bytes in use. */
  readonly capacity: number;
  readonly used: number;
  /** The part of all data that belongs there, 0 to 1. */
  readonly share: number;
}

/** The node that answers. */
export interface NodeStatus extends NodeInfo {
  readonly group: string;
  readonly version: string;
  /** False while too few nodes answer to change anything. */
  readonly writable: boolean;
}

/** The nodes of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Nodes {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** All members, also those that do not answer. */
  async list(options: CallOptions = {}): Promise<readonly NodeInfo[]> {
    const nodes: NodeInfo[] = [];
    for await (const { items } of pagesOf(this.#connection, pathFor(nodeApi.listNodes), options)) {
      nodes.push(...items.map((item) => readShape(nodeShape, item)));
    }
    return nodes;
  }

  /** One member, by its name or id. */
  async get(node: string, options: CallOptions = {}): Promise<NodeInfo> {
    const request = requestFor(nodeApi.getNode, { ...options, params: { id: node } });
    return readShape(nodeShape, (await this.#connection.askJson(...request)).value);
  }

  /** The node that this client talks to. */
  async status(options: CallOptions = {}): Promise<NodeStatus> {
    return readShape(
      statusShape,
      (await this.#connection.askJson(...requestFor(nodeApi.getStatus, options))).value,
    );
  }
}
