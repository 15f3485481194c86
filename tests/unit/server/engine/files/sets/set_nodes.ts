// Several nodes with file sets in one process: real catalogs and records, blocks in memory, and
// registers that all nodes share. A node hears of the others' records only when told to.

import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import type { Value } from "../../../../../../shared/cluster/consensus/value.ts";
import type { CatalogEntry } from "../../../../../../shared/names/catalog_entry.ts";
import { Activity } from "../../../../../../server/engine/files/activity.ts";
import { Catalog } from "../../../../../../server/engine/names/catalog.ts";
import { catalogMigrations } from "../../../../../../server/engine/names/catalog_table.ts";
import type { CatalogSync } from "../../../../../../server/engine/names/catalog_sync.ts";
import { clockMigrations, Records } from "../../../../../../server/engine/names/records.ts";
import { createSets, type Sets } from "../../../../../../server/engine/files/sets/set_service.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import type { Channel, ChannelHandler } from "../../../../../../server/platform/net/network.ts";
import { type Clock, systemClock } from "../../../../../../server/platform/work/clock.ts";
import type { Form } from "../../../../../../shared/upkeep/policies/form.ts";
import { createTestPool, type TestPool } from "../../blocks/test_pool.ts";

export interface SetNode {
  readonly sets: Sets;
  readonly catalog: Catalog;
  /** One turn of the loop that looks after sets, until it has no more to do. */
  sweep(): Promise<void>;
}

interface SetOptions {
  readonly trustedNow?: () => number;
  readonly now?: () => number;
  /** The policy of the pool. */
  readonly policy?: Form;
}

export interface SetNodes {
  readonly nodes: readonly SetNode[];
  readonly pool: TestPool;
  readonly registers: Map<string, Value>;
  /** Nodes that answer no other node about sets. */
  readonly silent: Set<NodeId>;
  /** Kinds of records whose next change is decided without an answer. */
  readonly unheard: Set<string>;
  node(at: number): SetNode;
  /** Gives every catalog all records. */
  spread(): Promise<void>;
  /** Changes of registers so far. */
  changes(): number;
  stop(): Promise<void>;
}

/** Opens nodes; `clock` is the time of their loops, not of their blocks. */
export async function openSetNodes(count: number, options: SetOptions = {}): Promise<SetNodes> {
  const { now = Date.now, policy } = options;
  const registers = new Map<string, Value>();
  const pool = createTestPool({ nodes: count, clock: systemClock, coded: policy !== undefined });
  const stops: (() => Promise<void>)[] = [];
  const silent = new Set<NodeId>();
  const unheard = new Set<string>();
  let changes = 0;
  const operate = async (
    key: CatalogEntry["key"],
    change: Parameters<ConstructorParameters<typeof Records>[0]["operate"]>[1],
  ) => {
    await Promise.resolve();
    const name = `${key.kind}\0${key.name}`;
    const before = registers.get(name);
    if (change.kind !== "edit") return { kind: "ok", value: before } as const;
    const next = change.edit(before);
    if (next === undefined) return { kind: "failed", value: before } as const;
    const n = (before?.n ?? 0) + 1;
    const version = [1, n, asNodeId("n"), 1] as const;
    const value = { ...next, version, n, recent: [version] };
    registers.set(name, value);
    changes++;
    // The owners decided, and their answers got lost.
    if (unheard.delete(key.kind)) return { kind: "unknown" } as const;
    return { kind: "ok", value } as const;
  };
  const handlers = new Map<NodeId, ChannelHandler>();
  const channelOf = (self: NodeId): Channel => ({
    name: "sets",
    request: async (to, message) => {
      if (silent.has(to)) throw new SkyringError("timeout", `Cannot wait longer for ${to}`);
      return await handlers.get(to)?.(self, message) ?? new Uint8Array();
    },
    notify: () => undefined,
    handle: (handler) => void handlers.set(self, handler),
  });
  const clock: Clock = { now, sleep: systemClock.sleep };
  const spread = async () => {
    const entries = [...registers].map(([key, value]): CatalogEntry => {
      const [kind = "", name = ""] = key.split("\0");
      return { key: { kind: kind as "set", name }, value };
    });
    await Promise.all(nodes.map(({ catalog }) => catalog.merge(entries)));
  };
  const nodes: readonly SetNode[] = await Promise.all(
    pool.nodes.map(async ({ id }, at): Promise<SetNode> => {
      const folder = await Deno.makeTempDir();
      const database = await openDatabase({
        path: `${folder}/skyring.db`,
        migrations: [clockMigrations, catalogMigrations],
      });
      stops.push(async () => {
        await database.stop();
        await Deno.remove(folder, { recursive: true });
      });
      const catalog = await Catalog.open({ database, tombstoneAgeMs: Infinity, now });
      const records = new Records({
        operate: operate as never,
        catalog,
        database,
        clock: catalog.clock,
        sleptMs: () => 0,
        sync: { announce: () => undefined } as unknown as CatalogSync,
        second: () => Promise.resolve(),
      });
      const sets = createSets({
        ...pool.ports(at),
        clock,
        catalog,
        records,
        replicas: () => 3,
        policyReplicas: () => policy?.replicas,
        activity: new Activity(now),
        trustedNow: options.trustedNow ?? now,
        assertReadable: () => Promise.resolve(),
        freshCatalog: async () => {
          await spread();
          return true;
        },
        assertWritable: () => undefined,
        assertRoom: () => undefined,
        channel: channelOf(id),
      });
      const { step } = sets.worker();
      const sweep = async () => {
        while ((await step(AbortSignal.timeout(60_000))).more);
      };
      return { sets, catalog, sweep };
    }),
  );
  return {
    nodes,
    pool,
    registers,
    silent,
    unheard,
    changes: () => changes,
    node: (at) => nodes[at] as SetNode,
    spread,
    async stop() {
      for (const stop of stops) await stop();
    },
  };
}
