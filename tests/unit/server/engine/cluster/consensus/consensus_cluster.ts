// Several consensus drivers in one process. Each has a database in a folder of its own, and a
// network of direct calls connects them. `drop` ends a node as kill -9 would: nothing more leaves
// or arrives.

import { join } from "node:path";
import { Offers } from "../../../../../../server/engine/names/offers.ts";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import { consensusMigrations } from "../../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { catalogMigrations } from "../../../../../../server/engine/names/catalog_table.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  countStart,
  startsSeen,
} from "../../../../../../server/engine/cluster/consensus/roster_table.ts";
import {
  ConsensusDriver,
} from "../../../../../../server/engine/cluster/consensus/consensus_driver.ts";
import { decodeRecordMessages } from "../../../../../../shared/cluster/consensus/record_message.ts";
import { registerKey } from "../../../../../../shared/cluster/consensus/register_key.ts";
import { Workers } from "../../../../../../server/platform/work/workers.ts";
import type {
  Channel,
  ChannelHandler,
  Network,
} from "../../../../../../server/platform/net/network.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";

/** Virtual time. The longest wait is a merge: a few greetings and roster changes, a second each. */
const untilMsMax = 8_000;

export interface TestNode {
  readonly id: NodeId;
  readonly driver: ConsensusDriver;
  readonly database: Database;
  readonly workers: Workers;
  readonly offers: Offers;
}

export interface TestCluster {
  readonly nodes: ReadonlyMap<NodeId, TestNode>;
  /** Counts the register messages between nodes from now on, by kind. */
  countMessages(): Readonly<Record<string, number>>;
  /** Starts a node, or restarts it with its old folder. */
  start(name: string, beginning?: "found" | "join"): Promise<TestNode>;
  /** Cuts these nodes off from all others. Without nodes, the network is whole again. */
  cut(names: readonly string[]): void;
  /** From now on all others believe that this node is dead for longer than the grace. */
  giveUp(id: NodeId): void;
  /** Ends a node without a goodbye: its driver is cut off, not stopped. */
  drop(node: TestNode): Promise<void>;
  stop(): Promise<void>;
}

type Handlers = Map<string, Map<NodeId, ChannelHandler>>;

/** A cluster in `folder`. Its nodes see each other at once. */
export function createTestCluster(folder: string): TestCluster {
  const nodes = new Map<NodeId, TestNode>();
  const handlers: Handlers = new Map();
  const apart = new Set<NodeId>();
  const overdue = new Set<NodeId>();
  const decided = new Set<string>();
  const counters: Record<string, number>[] = [];
  const salt = "00112233445566778899aabbccddeeff";

  async function start(name: string, beginning: "found" | "join" = "join"): Promise<TestNode> {
    const id = asNodeId(`12D3KooW${name}`);
    const database = await openDatabase({
      path: join(folder, `${name}.sqlite`),
      migrations: [catalogMigrations, ...consensusMigrations],
    });
    const boot = startsSeen(database) + 1;
    await countStart(database, boot);
    const driver = new ConsensusDriver({
      self: id,
      boot,
      database,
      seed: boot * 1_000 + name.length,
      network: networkOf(id, { nodes, handlers, apart, counters }),
      opinions: {
        alive: () => [...nodes.keys()],
        overdue: () => [...overdue],
        reports: () =>
          [...nodes.values()].map(({ id, driver }) => {
            const { roster, arriving } = driver.status();
            return { id, epoch: roster?.epoch ?? 0, arriving };
          }),
      },
      now: () => performance.now(),
      wallNow: Date.now,
      strictNow: Date.now,
      clockIsRight: () => true,
      onFailed: (error) => {
        throw error;
      },
    });
    // No node here has a catalog, so an empty one answers for lost registers. It does know which
    // keys exist: the driver asks for a key first, and then whether that key is probably new.
    let lookedUp = "";
    driver.onDecided((key) => decided.add(registerKey(key)));
    driver.onRoster(({ epoch }) => queueMicrotask(() => driver.copied(epoch)));
    driver.useCatalog({
      known: (key) => {
        lookedUp = registerKey(key);
        return undefined;
      },
      isInMemory: () => true,
      isWhole: () => !decided.has(lookedUp),
      rows: (questions) =>
        Promise.resolve(questions.map((question) => ({
          ...question,
          yes: true,
          rows: [],
          next: null,
        }))),
    });
    const workers = new Workers({
      conditions: conditionsWith(),
      onFailed(name, error) {
        throw new Error(`worker ${name} failed`, { cause: error });
      },
    });
    const offers = new Offers({
      database,
      catalog: { getAny: () => undefined },
      part: 0,
      wallNow: () => undefined,
      hasFeature: () => true,
      onSecondName: () => undefined,
      lineage: () => driver.status().member ? driver.roster()?.lineage : undefined,
      operate: (key, change, limits) => driver.operate(key, change, limits),
      offering: () => {
        const members = driver.roster()?.members ?? [];
        if (!members.some((one) => one.id === id)) return undefined;
        return [
          ...members.filter((one) => one.id !== id && one.offers === true).map((one) => one.id),
          ...driver.membersToCome(),
        ];
      },
      mayOffer: () => driver.roster()?.members.find((one) => one.id === id)?.offers === true,
      ask: (peer, key) => {
        const other = nodes.get(peer);
        return other === undefined
          ? Promise.reject(new Error("away"))
          : Promise.resolve(other.offers.left(key));
      },
      now: () => performance.now(),
    });
    workers.start(offers.worker());
    const node = { id, driver, database, workers, offers };
    nodes.set(id, node);
    const offer = { capacity: 10 * 2 ** 30, zone: name };
    const founds = beginning === "found" ? "at once" : "never";
    driver.start({ kind: "begin", ...offer, salt, founds });
    return node;
  }

  async function drop(node: TestNode): Promise<void> {
    nodes.delete(node.id);
    for (const byNode of handlers.values()) byNode.delete(node.id);
    await node.workers.stop();
    await node.driver.stop();
    await node.database.stop();
  }

  return {
    nodes,
    start,
    countMessages() {
      const counts = {};
      counters.push(counts);
      return counts;
    },
    giveUp: (id) => void overdue.add(id),
    cut(names) {
      apart.clear();
      for (const name of names) apart.add(asNodeId(`12D3KooW${name}`));
    },
    drop,
    async stop() {
      for (const node of [...nodes.values()]) await drop(node);
    },
  };
}

function networkOf(
  self: NodeId,
  world: {
    readonly nodes: ReadonlyMap<NodeId, TestNode>;
    readonly handlers: Handlers;
    readonly apart: ReadonlySet<NodeId>;
    readonly counters: readonly Record<string, number>[];
  },
): Pick<Network, "channel"> {
  return {
    channel(name): Channel {
      const byNode = world.handlers.get(name) ?? new Map<NodeId, ChannelHandler>();
      world.handlers.set(name, byNode);
      return {
        name,
        request: () => Promise.reject(new Error("consensus only sends notices")),
        notify(to, message) {
          const copy = message.slice();
          for (const counts of name === "record" ? world.counters : []) {
            const decoded = decodeRecordMessages(copy);
            for (const { body: { kind } } of decoded.ok ? decoded.messages : []) {
              counts[kind] = (counts[kind] ?? 0) + 1;
            }
          }
          queueMicrotask(() => {
            if (world.apart.has(self) !== world.apart.has(to)) return;
            if (world.nodes.has(self)) void byNode.get(to)?.(self, copy);
          });
        },
        handle: (handler) => void byNode.set(self, handler),
      };
    },
  };
}

/** Waits until `truth()`. Fails after `untilMsMax` with the text of `show()`. */
export async function until(
  truth: () => boolean,
  { show = () => "" }: { readonly show?: () => string } = {},
): Promise<void> {
  const end = Date.now() + untilMsMax;
  while (!truth()) {
    if (Date.now() > end) throw new Error(`did not happen within ${untilMsMax} ms: ${show()}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
