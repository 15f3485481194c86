// Fresh nodes of one home that nobody introduced, each with its own --data: they must end in one
// roster, with every file that any of them had.

import { get, store } from "./content.ts";
import { freePort } from "./free_port.ts";
import { NodeChild } from "./node_child.ts";
import { until } from "./until.ts";

/** Nodes of one group, in one temporary folder. */
export class Gathering {
  readonly nodes: NodeChild[] = [];
  readonly #folder: string;
  readonly #group = `home-${crypto.randomUUID().slice(0, 8)}`;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Runs `use` and ends every node in any case. */
  static async with(use: (gathering: Gathering) => Promise<void>): Promise<void> {
    const gathering = new Gathering(await Deno.makeTempDir({ prefix: "skyring-gathering-" }));
    try {
      await use(gathering);
    } finally {
      await Promise.all(gathering.nodes.map((node) => node.end()));
      await Deno.remove(gathering.#folder, { recursive: true });
    }
  }

  /** Starts fresh nodes at the same moment. */
  async start(count: number): Promise<NodeChild[]> {
    const started = Array.from({ length: count }, () => {
      const node = new NodeChild({
        name: `n${this.nodes.length}`,
        folder: this.#folder,
        port: freePort(),
        p2pPort: freePort(),
        flags: [`--group=${this.#group}`, "--capacity=1GiB"],
      });
      this.nodes.push(node);
      node.spawn();
      return node;
    });
    await Promise.all(started.map((node) => node.listening()));
    return started;
  }

  /** Stores one file through each of these nodes, under the node's name. */
  async fill(nodes: readonly NodeChild[]): Promise<void> {
    for (const node of nodes) await store(node, `from/${node.name}`, node.name);
  }

  /** Waits until all nodes are in one roster, and each gives every file of `authors`. */
  async together(authors: readonly NodeChild[]): Promise<void> {
    let last = "";
    const detail = () => last + this.nodes.map((node) => node.output().slice(-2_000)).join("\n");
    await until(`one roster of ${this.nodes.length}`, async () => {
      const rosters = await Promise.all(
        this.nodes.map(async (node) => (await node.json("/api/status")).roster),
      );
      last = JSON.stringify(rosters.map(({ lineage, members }) => [lineage.slice(0, 6), members]));
      return new Set(rosters.map(({ lineage }) => lineage)).size === 1 &&
        rosters.every(({ members }) => members === this.nodes.length);
    }, { everyMs: 200, detail });
    for (const node of this.nodes) {
      for (const { name } of authors) {
        await until(`the file of ${name} at ${node.name}`, async () => {
          const { status, text } = await get(node, `from/${name}`);
          return status === 200 && text === name;
        }, { everyMs: 200, detail });
      }
    }
  }
}
