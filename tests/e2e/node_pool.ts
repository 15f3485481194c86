// A pool of real node processes on loopback, in one temporary folder, all ended by its end.

import { messageOf } from "../../shared/base/errors.ts";
import { lookAt, type SettleOptions, untilSettled } from "../settled.ts";
import { freePort } from "./free_port.ts";
import { NodeChild, type NodeChildOptions, type Program } from "./node_child.ts";

export interface PoolOptions {
  readonly nodes: number;
  /** Flags of every node. */
  readonly flags?: readonly string[];
  /** Flags of one node beside those. */
  readonly flagsOf?: (index: number) => readonly string[];
  /** Parent of the data folders, when it is not to be made. */
  readonly folder?: string;
  /** The program of all nodes, if it is not that of this checkout. */
  readonly program?: Program;
  readonly place?: (index: number) => Partial<NodeChildOptions>;
}

/** A pool whose nodes are alive members of one roster, ready for writes. */
export class NodePool {
  readonly nodes: NodeChild[] = [];
  readonly group = `e2e-${crypto.randomUUID().slice(0, 8)}`;
  readonly folder: string;
  readonly #options: PoolOptions;

  private constructor(options: PoolOptions, folder: string) {
    this.#options = options;
    this.folder = folder;
  }

  /** Makes a pool and waits until it has settled. */
  static async start(options: PoolOptions): Promise<NodePool> {
    const folder = options.folder ?? await Deno.makeTempDir({ prefix: "skyring-pool-" });
    const pool = new NodePool(options, folder);
    try {
      for (let index = 0; index < options.nodes; index++) {
        const node = pool.add();
        node.spawn();
        if (index === 0) await node.listening();
      }
      await pool.settled();
      return pool;
    } catch (error) {
      await pool.end();
      throw error;
    }
  }

  /** Runs `use` with a pool and ends it in every case. */
  static async with(options: PoolOptions, use: (pool: NodePool) => Promise<void>): Promise<void> {
    const pool = await NodePool.start(options);
    try {
      await use(pool);
    } finally {
      await pool.end();
    }
  }

  node(index: number): NodeChild {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`The pool has no node ${index}`);
    return node;
  }

  /** The flag for a node that cannot take the secret from this home, such as an older one. */
  get secretFlag(): string {
    return `--secret=${Deno.readTextFileSync(`${this.node(0).data}/secret`).trim()}`;
  }

  /** One more node of the group, not started; the first founds, the others join the first two. */
  add(more: Partial<NodeChildOptions> = {}): NodeChild {
    const index = this.nodes.length;
    const { flags = [], flagsOf = () => [], place = () => ({}) } = this.#options;
    const join = this.nodes.slice(0, 2).map(({ url }) => url).join(",");
    const node = new NodeChild({
      name: `n${index}`,
      folder: this.folder,
      port: freePort(),
      p2pPort: freePort(),
      ...place(index),
      ...more,
      flags: [
        ...[`--group=${this.group}`, "--no-mdns", "--capacity=4GiB", "--zone=here"],
        ...(join === "" ? [] : [`--join=${join}`]),
        ...flags,
        ...flagsOf(index),
        ...(more.flags ?? []),
      ],
    });
    node.program = this.#options.program ?? node.program;
    this.nodes.push(node);
    return node;
  }

  /** Waits until the running nodes are a settled pool. @throws with what each node sees */
  async settled(options: SettleOptions = {}): Promise<void> {
    const running = this.nodes.filter((node) => node.running);
    await untilSettled(() => Promise.all(running.map(lookAt)), options).catch(async (cause) => {
      throw new Error(`${messageOf(cause)}\n${await this.#views()}`, { cause });
    });
  }

  /** For each running node: its roster, its phase, and the members that do not seem alive. */
  async #views(): Promise<string> {
    const views = this.nodes.filter((node) => node.running).map(async (node) => {
      const { roster, phase } = await node.json("/api/status");
      const { items } = await node.json("/api/nodes");
      const away = items.filter((item: { state: string }) => item.state !== "alive")
        .map((item: { name: string; state: string }) => `${item.name} ${item.state}`);
      const { epoch, members, council } = roster;
      return `${node.name}: epoch ${epoch}, ${members} members, council of ${council.length}, ` +
        `${phase.phase} (${phase.because}); ${away.join(", ") || "all alive"}`;
    });
    const settled = await Promise.allSettled(views);
    return settled.map((view) => view.status === "fulfilled" ? view.value : "no answer").join("\n");
  }

  /** Ends every process and removes the folders. */
  async end(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.end()));
    if (this.#options.folder === undefined) await Deno.remove(this.folder, { recursive: true });
  }
}
