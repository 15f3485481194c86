// Catalogs of several nodes with real databases, for the tests and the benchmark of catalog sync.
// Channels and gossip stay within the process.

import assert from "node:assert/strict";
import { untilMsMax } from "../../../../e2e/until.ts";
import { asLineage, asNodeId, type Lineage, type NodeId } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import type { CatalogEntry } from "../../../../../shared/names/catalog_entry.ts";
import type { OfferedValue } from "../../../../../shared/cluster/consensus/offer.ts";
import { sameFingerprint } from "../../../../../shared/names/fingerprint_tree.ts";
import { openingClaim } from "../../../../../shared/names/reconcile.ts";
import { encodeCatalogRequest } from "../../../../../shared/names/catalog_message.ts";
import {
  catalogMigrations,
  putComparedAt,
  readComparedAt,
} from "../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../server/platform/disk/database.ts";
import { Catalog } from "../../../../../server/engine/names/catalog.ts";
import type { CatalogGossip } from "../../../../../server/engine/names/catalog_news.ts";
import { CatalogSync } from "../../../../../server/engine/names/catalog_sync.ts";
import { Workers } from "../../../../../server/platform/work/workers.ts";
import type { Channel, ChannelHandler } from "../../../../../server/platform/net/network.ts";
import { conditionsWith } from "../../../../worker_conditions.ts";

/** The lineage of nodes without another one. */
export const lineage = asLineage("cd".repeat(32));
const all = { depth: 0, index: 0 };

/** Connects the channels and gossip of several nodes, and counts their messages. */
export class Wire {
  readonly handlers = new Map<NodeId, ChannelHandler>();
  readonly hearers = new Map<NodeId, (bytes: Uint8Array) => void>();
  bytes = 0;
  requests = 0;
  /** Who got a notice. */
  readonly notified: NodeId[] = [];

  channel(self: NodeId): Channel {
    const pass = async (to: NodeId, message: Uint8Array) => {
      this.bytes += message.length;
      const reply = await this.handlers.get(to)?.(self, message);
      this.bytes += reply?.length ?? 0;
      return reply;
    };
    return {
      name: "catalog",
      request: async (to, message) => {
        this.requests += 1;
        return (await pass(to, message)) ?? new Uint8Array(0);
      },
      notify: (to, message) => {
        this.notified.push(to);
        void pass(to, message);
      },
      handle: (handler) => void this.handlers.set(self, handler),
    };
  }

  /** The answer of `to` when `from` asks for a comparison. */
  async ask(from: string, to: string, catalog: Catalog): Promise<Uint8Array | undefined> {
    const request = { kind: "compare", claims: [openingClaim(catalog)] } as const;
    const message = encodeCatalogRequest({ lineage, request });
    return await this.handlers.get(asNodeId(to))?.(asNodeId(from), message) ?? undefined;
  }

  gossip(self: NodeId, { deaf }: { deaf: boolean }): CatalogGossip {
    return {
      listeners: () => [...this.hearers.keys()].filter((id) => id !== self),
      publish: (bytes) => {
        for (const [to, hear] of this.hearers) if (to !== self) hear(bytes);
      },
      handle: (hear) => {
        if (!deaf) this.hearers.set(self, hear);
      },
    };
  }
}

/** One node's catalog. */
export interface TestNode {
  readonly catalog: Catalog;
  readonly sync: CatalogSync;
  readonly workers: Workers;
  comparedAt(): number;
  /** As if it had just been compared with another node. */
  markCompared(): Promise<void>;
  /** Runs a statement in its database. */
  execute(sql: string): Promise<void>;
  /** Starts a node that was opened with `start: false`. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

interface NodeOptions {
  wire: Wire;
  peers: string[] | (() => string[]);
  deaf?: boolean;
  start?: boolean;
  now?: () => number;
  isAlone?: () => boolean;
  /** The present lineage of its roster; undefined before its first one. */
  lineageOf?: () => Lineage | undefined;
  /** An earlier lineage of the same pool. */
  formerLineage?: Lineage;
  /** Whether it reaches a majority of the council. */
  inTouch?: () => boolean;
  /** What it still offers from an ended pool. */
  offered?: () => OfferedValue;
  /** Gets the errors of loops that the test expects. */
  onFailed?: (error: unknown) => void;
}

/** Opens a node in a folder of its own. stop() asserts that no loop failed unexpectedly. */
export async function openNode(
  name: string,
  { wire, peers, deaf = false, start = true, now = Date.now, isAlone = () => false, ...more }:
    NodeOptions,
): Promise<TestNode> {
  const folder = await Deno.makeTempDir();
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [catalogMigrations],
  });
  const catalog = await Catalog.open({
    database,
    tombstoneAgeMs: 30 * 86_400_000,
    now,
  });
  const failures: unknown[] = [];
  const { onFailed = (error: unknown) => failures.push(error), lineageOf = () => lineage } = more;
  const { inTouch = () => true, offered = () => undefined } = more;
  const conditions = conditionsWith();
  const workers = new Workers({ conditions, onFailed: (_, error) => onFailed(error) });
  const self = asNodeId(name);
  const others = () => (typeof peers === "function" ? peers() : peers).map(asNodeId);
  const sync = new CatalogSync({
    catalog,
    database,
    channel: wire.channel(self),
    gossip: wire.gossip(self, { deaf }),
    prng: createPrng(1),
    now,
    peers: () => others().filter((peer) => wire.handlers.has(peer)),
    living: others,
    expected: others,
    inTouch,
    settle: () => Promise.resolve(),
    offered,
    lineage: lineageOf,
    isOurs: (of) => of === lineageOf() || of === more.formerLineage,
    alone: isAlone,
    votesAlone: () => false,
    nameOf: (id) => id,
  });
  const startSync = async () => {
    await sync.start();
    workers.start(sync.worker());
  };
  if (start) await startSync();
  const stop = async () => {
    sync.stop();
    await workers.stop();
    await catalog.settled();
    await database.stop();
    await Deno.remove(folder, { recursive: true });
    assert.deepEqual(failures, []);
  };
  return {
    catalog,
    sync,
    workers,
    start: startSync,
    stop,
    execute: (sql) => database.write([{ sql, params: [] }]),
    comparedAt: () => readComparedAt(database) ?? 0,
    markCompared: () => database.write([putComparedAt(now())]),
  };
}

/** An entry of about 200 bytes at version `round`. */
export function entry(name: string, round: number, deleted = false): CatalogEntry {
  const version = [1, round, asNodeId("n"), 1] as const;
  const stamp = [Date.now(), 0] as const;
  const body = new Uint8Array(deleted ? 0 : 160);
  return {
    key: { kind: "file", name },
    value: { version, n: round, stamp, deleted, recent: [version], body },
  };
}

/** Waits until a condition holds. @returns the milliseconds that it took */
export async function until(truth: () => boolean, limitMs = untilMsMax): Promise<number> {
  const start = performance.now();
  while (!truth()) {
    assert.ok(performance.now() - start < limitMs, `not within ${limitMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  return performance.now() - start;
}

/** Whether two catalogs are equal. */
export const inStep = (one: TestNode, other: TestNode) => () =>
  sameFingerprint(one.catalog.fingerprint(all), other.catalog.fingerprint(all));
