// One node's references and collector, in a world that knows the truth: which blocks each content
// has. It throws at once when the collector removes a block that a record needs.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../../shared/base/errors.ts";
import { sha256, sha256Text } from "../../../../../../../shared/base/hash.ts";
import { asNodeId, type Cid } from "../../../../../../../shared/base/ids.ts";
import { cidOfDigest, codecOf } from "../../../../../../../shared/blocks/cid.ts";
import { holdersWanted, storedIdOf } from "../../../../../../../shared/blocks/shard_id.ts";
import { encodeFileNode } from "../../../../../../../shared/blocks/unixfs.ts";
import { decodeCurrent, decodeEntry } from "../../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../../shared/files/file_record.ts";
import { expiringAfter } from "../../../../../../../shared/files/file_versions.ts";
import {
  type Content,
  contentsOf,
  pastContentsOf,
} from "../../../../../../../shared/upkeep/replication/contents.ts";
import { SlotHolds } from "../../../../../../../shared/upkeep/replication/trim_rule.ts";
import { placement } from "../../../../../../../shared/cluster/ring/placement.ts";
import { slotOfCid } from "../../../../../../../shared/cluster/ring/slot.ts";
import { Collector } from "../../../../../../../server/engine/upkeep/replication/collect.ts";
import type {
  ReferenceFile,
} from "../../../../../../../server/engine/upkeep/replication/references/reference_file.ts";
import { ReferenceSweep } from "../../../../../../../server/engine/upkeep/replication/references/reference_sweep.ts";
import { References } from "../../../../../../../server/engine/upkeep/replication/references/references.ts";
import type { Tables } from "../../../../../../../server/platform/disk/memory_tables.ts";
import {
  guardedStep,
  type WorkerOptions,
} from "../../../../../../../server/platform/work/workers.ts";
import { createMemoryStore } from "../../../../../shared/blocks/memory_store.ts";
import { MemoryCatalog, referenceFileInMemory } from "./memory_references.ts";
import { recordBody } from "../../../../../../record_bytes.ts";
import { fixedRetention } from "../../../../../../fixed_retention.ts";
import { FileOrder } from "../../../../../../../server/engine/upkeep/replication/references/file_order.ts";
import { ContentLeases } from "../../../../../../../server/engine/upkeep/replication/content_leases.ts";
import { conditionsWith } from "../../../../../../worker_conditions.ts";

export const hour = 3_600_000;
const keepVersionsMs = 10 * hour;
const self = asNodeId("12D3KooWTestNode000");
const rosters = [5, 4, 6].map((length) =>
  Array.from({ length }, (_, at) => ({
    id: asNodeId(`12D3KooWTestNode00${at}`),
    since: 1,
    capacity: 2 ** 34,
    zone: `zone-${at}`,
  }))
);
const nothing = () => undefined;

/** The node is not running until start(). */
export class ReferenceWorld {
  now = 1e12;
  readonly catalog = new MemoryCatalog();
  readonly store = createMemoryStore({ capacityBytes: 2 ** 30, now: () => this.now });
  /** Every id that a content ever had. */
  readonly ids = new Set<Cid>();
  readonly inner = new Map<Cid, Uint8Array>();
  /** Runs whenever the node lets other work have a turn. */
  onTurn: () => void = nothing;
  /** Runs when the node reads a record from a quorum. */
  onFetch: () => { stale: boolean } = () => ({ stale: true });
  /** Runs when a collection begins to catch up with the other nodes. */
  onCatchUp: () => void = nothing;
  /** After so many writes, the table's file takes no more, as if the process had died. */
  writesLeft = Infinity;
  oldestPushMs = 0;
  hasInner = true;
  hasRoom = true;
  /** The size that files claim for their leaves. */
  leafBytes = 8;
  boot = 0;
  /** How far the trusted time is behind `now`. */
  unbelievedMs = 0;
  /** When the next start seems to have happened. A node deletes nothing for a minute from then. */
  startedAt = 0;
  roster = 0;
  /** Blocks that were looked up in the store's index. */
  lookups = 0;
  leases!: ContentLeases;
  tables: Tables | undefined;
  node!: { references: References; sweep: ReferenceSweep; collector: Collector; order: FileOrder };
  readonly #file: ReferenceFile;
  readonly #listedMax: number;
  readonly #sortedBlocksMin: number;
  readonly #leaves = new Map<Cid, readonly Cid[]>();
  readonly #steps = new Map<string, WorkerOptions["step"]>();
  #versions = 0;

  constructor(
    { file = referenceFileInMemory(), listedMax = 1_000, sortedBlocksMin = Infinity } = {},
  ) {
    this.#file = file;
    this.#listedMax = listedMax;
    this.#sortedBlocksMin = sortedBlocksMin;
  }

  /** A content of the leaves with these numbers. */
  content(numbers: readonly number[], form: Pick<Content, "replicas" | "need">): Content {
    const leaves = numbers.map((number) => cidOfDigest(sha256Text(`leaf ${number}`), "raw"));
    let [cid] = leaves as [Cid];
    if (leaves.length > 1) {
      const bytes = encodeFileNode(
        leaves.map((cid) => ({ cid, size: this.leafBytes, totalBytes: this.leafBytes })),
      );
      cid = cidOfDigest(sha256(bytes), "dag-pb");
      this.inner.set(cid, bytes);
    }
    this.#leaves.set(cid, leaves);
    const content = { cid, size: this.leafBytes * leaves.length, ...form };
    for (const id of this.blocksOf(content)) this.ids.add(id);
    return content;
  }

  blocksOf({ cid, need = 1 }: Content): Cid[] {
    const leaves = (this.#leaves.get(cid) ?? []).map((leaf) => storedIdOf(leaf, need));
    return codecOf(cid) === "raw" ? leaves : [cid, ...leaves];
  }

  /** Writes a file, or deletes it. What it replaces stays for a while if it `keepsPast`. */
  write(name: string, content: Content | undefined, { keepsPast = false } = {}): void {
    const last = this.catalog.entries.get(name)?.value;
    const past = keepsPast
      ? expiringAfter(decodeEntry(last), { next: content?.cid, now: this.now, since: 0 })
      : [];
    const file = content === undefined
      ? keepsPast && last !== undefined ? decodeCurrent(last.body) : undefined
      : { ...content, blocks: 1, chunkBytes: 262_144, writer: "t" };
    const body = file === undefined ? new Uint8Array(0) : recordBody(file, past);
    const version = [1, ++this.#versions, self, 1] as const;
    const value = { version, n: 1, stamp: [this.now, 0] as const, recent: [version], body };
    this.catalog.enter({ key: fileKey(name), value: { ...value, deleted: content === undefined } });
  }

  async hold(ids: Iterable<Cid>): Promise<void> {
    for (const id of ids) {
      const bytes = this.inner.get(id);
      await this.store.put(id, bytes ?? new Uint8Array(16), bytes === undefined ? "leaf" : "inner");
    }
  }

  /** The truth: the most copies that a record wants of each block. */
  needed(): Map<Cid, number> {
    const needed = new Map<Cid, number>();
    for (const entry of this.catalog.entries.values()) {
      const past = pastContentsOf(entry, this.now - keepVersionsMs);
      for (const content of [...contentsOf(entry), ...past]) {
        for (const id of this.blocksOf(content)) {
          needed.set(id, Math.max(content.replicas, needed.get(id) ?? 0));
        }
      }
    }
    return needed;
  }

  owns(id: Cid, replicas: number): boolean {
    const place = { slot: slotOfCid(id), replicas: holdersWanted(id, replicas) };
    return codecOf(id) !== "raw" || this.#placement().isOwner(self, place);
  }

  /** Starts the node. One that was not stopped before has crashed. */
  start(collectorPorts = {}): void {
    this.catalog.listeners.length = 0;
    this.writesLeft = Infinity;
    const ports = this.#ports();
    const references = new References(ports);
    const sweep = new ReferenceSweep({ ...ports, references });
    this.leases = new ContentLeases(ports);
    const parts = { leases: this.leases, references, sweep };
    const options = { ...ports, ...parts, ...collectorPorts };
    const collector = new Collector(options);
    const sweeper = sweep.worker();
    this.#steps.set("references", guardedStep(sweeper, ports.conditions));
    this.#steps.set("collector", guardedStep(collector.worker(), options.conditions));
    sweeper.onStart?.(nothing);
    this.node = { references, sweep, collector, order: new FileOrder({ ...ports, references }) };
  }

  /** Runs a loop until it rests, or for some steps. */
  async run(worker = "references", steps = Infinity): Promise<void> {
    const step = this.#steps.get(worker) as WorkerOptions["step"];
    for (let left = steps; left > 0; left--) {
      if (!(await step(new AbortController().signal)).more) return;
    }
  }

  /** Collects at once, after all leases are over. */
  async collect(): Promise<number> {
    this.now += 60_000;
    const collected = this.node.collector.now();
    let hasEnded = false;
    const end = () => void (hasEnded = true);
    collected.then(end, end);
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    if (!hasEnded) await this.run().catch(nothing);
    return (await collected).blocks;
  }

  #placement() {
    return placement({ members: rosters[this.roster % rosters.length] ?? [] });
  }

  #ports() {
    const { store } = this;
    const sleep = (ms: number) =>
      Promise.resolve(void (this.now += Math.max(0, ms), this.onTurn()));
    const done = () => Promise.resolve();
    const brake = { countNames: done, counted: done, waits: nothing, release: nothing };
    return {
      catalog: this.catalog,
      store: {
        ...store,
        has: (cid: Cid) => ++this.lookups > 0 && store.has(cid),
        removeUntouched: (cid: Cid, before: number) => {
          assert.equal(this.needed().has(cid), false, `a record needs ${cid}`);
          return store.removeUntouched(cid, before);
        },
      },
      ring: { self, placement: () => this.#placement(), isUsable: () => true },
      clock: { now: () => this.now, sleep },
      monotonic: () => this.now,
      trustedNow: () => this.now - this.unbelievedMs,
      referenceFile: this.#mortalFile(),
      listedMax: this.#listedMax,
      sortedBlocksMin: this.#sortedBlocksMin,
      identity: { id: self, boot: ++this.boot },
      log: { warn: nothing },
      keepMs: hour,
      retention: fixedRetention(keepVersionsMs),
      fetchInner: (cid: Cid) =>
        this.hasInner
          ? Promise.resolve(this.inner.get(cid) as Uint8Array)
          : Promise.reject(new SkyringError("unavailable", `Cannot get ${cid}: nobody has it`)),
      conditions: conditionsWith((trouble) => trouble === "rebuilding" && this.catalog.rebuilding),
      records: () => this.catalog.count(),
      holds: new SlotHolds(this.startedAt),
      brake: { ...brake, doubts: () => false, judge: () => false, note: () => Promise.resolve() },
      others: () => [],
      nameOf: String,
      talk: { ask: () => Promise.resolve(undefined) },
      activity: { oldestPushMs: () => this.oldestPushMs },
      quietMs: () => {
        this.onCatchUp();
        return 0;
      },
      fetchRecord: () => Promise.resolve(this.onFetch()),
      compareWith: () => Promise.resolve(),
    };
  }

  #mortalFile(): ReferenceFile {
    const refusal = new SkyringError("metadata_full", "Cannot write database: the test says so");
    return {
      open: async (migrations) => {
        const tables = this.tables = await this.#file.open(migrations);
        const write: Tables["write"] = (statements, how) =>
          this.writesLeft-- > 0 ? tables.write(statements, how) : Promise.reject(refusal);
        return { ...tables, write };
      },
      hasRoom: () => this.hasRoom,
      discard: (why) => this.writesLeft < 0 ? Promise.resolve(false) : this.#file.discard(why),
    };
  }
}

/** Compares all that the node says about its blocks with the truth. */
export function assertKnowsAll(world: ReferenceWorld, when: string): void {
  const { references, sweep } = world.node;
  const needed = world.needed();
  assert.equal(sweep.known, true, when);
  for (const id of world.ids) assert.equal(references.replicasOf(id), needed.get(id) ?? 0, when);
  const count = (isHeld: boolean, isOwned: boolean) =>
    [...needed].filter(([id, replicas]) =>
      world.store.has(id) === isHeld && world.owns(id, replicas) === isOwned
    ).length;
  assert.equal(sweep.missing, count(false, true), `missing, ${when}`);
  assert.equal(sweep.surplus, count(true, false), `surplus, ${when}`);
  const sums = references.rows.tallies(undefined, 100_000);
  assert.deepEqual(
    sums.flatMap(({ slot, replicas, blocks }) => Array(blocks).fill(`${slot} ${replicas}`)).sort(),
    [...needed].map(([id, replicas]) => `${slotOfCid(id)} ${replicas}`).sort(),
    when,
  );
}
