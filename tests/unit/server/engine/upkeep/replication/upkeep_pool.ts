// Nodes with their repair, trim, collector and scrubber over the test pool: a shared catalog, a
// roster that tests change, and loops that run a step when the test says so.

import { SkyringError } from "../../../../../../shared/base/errors.ts";
import {
  decodeCurrent,
  decodeEntry,
  historyOf,
} from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { asLineage, type Cid, type NodeId } from "../../../../../../shared/base/ids.ts";
import { expiringAfter } from "../../../../../../shared/files/file_versions.ts";
import type { VerifiableStore } from "../../../../../../shared/blocks/block_store.ts";
import type { RecordKey } from "../../../../../../shared/cluster/consensus/value.ts";
import type { CatalogEntry } from "../../../../../../shared/names/catalog_entry.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { Activity } from "../../../../../../server/engine/files/activity.ts";
import type { Catalog } from "../../../../../../server/engine/names/catalog.ts";
import type { ExtraCopies } from "../../../../../../server/engine/blocks/extra_copies.ts";
import type { DirectTabs } from "../../../../../../server/engine/blocks/tabs/direct_tabs.ts";
import { fetchBlock } from "../../../../../../server/engine/blocks/pull.ts";
import { pushBytes } from "../../../../../../server/engine/blocks/push.ts";
import {
  createRepairService,
  type RepairService,
  watchLosses,
} from "../../../../../../server/engine/upkeep/replication/repair_service.ts";
import type { StepReport, WorkerOptions } from "../../../../../../server/platform/work/workers.ts";
import type { Brake } from "../../../../../../server/engine/upkeep/replication/brake.ts";
import type { Channel } from "../../../../../../server/platform/net/network.ts";
import { createTestPool, pieces, type TestNode, type TestPool } from "../../blocks/test_pool.ts";
import type { Clock } from "../../../../../../server/platform/work/clock.ts";
import { MemoryCatalog, referencesInMemory } from "./references/memory_references.ts";
import { recordBody, recordOfHistory } from "../../../../../record_bytes.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";
import { conditionsWith } from "../../../../../worker_conditions.ts";
import { guardedStep } from "../../../../../../server/platform/work/workers.ts";

export interface UpkeepNode {
  readonly node: TestNode;
  readonly store: VerifiableStore;
  readonly service: RepairService;
  readonly activity: Activity;
  writable: boolean;
  /** Age of its last quiet pass over its registers. */
  quietMs: number | undefined;
  /** Whether others can compare their catalogs with its. */
  compares: boolean;
  /** Members that answer the others, and not this node. */
  readonly cutFrom: Set<NodeId>;
  /** Its brake, which has no doubt until a test replaces the methods. */
  readonly brake: Brake;
  /** Runs a loop's steps until it has no more to do now. */
  run(worker: string): Promise<StepReport>;
}

export interface UpkeepPool {
  readonly pool: TestPool;
  readonly nodes: readonly UpkeepNode[];
  at(index: number): UpkeepNode;
  /** Pushes through a node and enters the file into the catalog of all. */
  push(
    name: string,
    bytes: Uint8Array,
    options?: { readonly replicas?: number; readonly need?: number },
  ): Promise<void>;
  remove(name: string, options?: { readonly toTrash: boolean }): void;
  /** Deletes a file as a bucket with versioning does. */
  mark(name: string): void;
  /** Enters any record into the catalog of all; without a body, its tombstone. */
  enter(key: RecordKey, body?: Uint8Array): void;
  /** The catalog lacks a file, as one that was emptied does. @returns what brings it back */
  forget(name: string): () => void;
  /** Whether the catalog was emptied and is not whole again. */
  setRebuilding(on: boolean): void;
  /** Members of the roster from now on: another epoch. */
  setMembers(indexes: readonly number[]): void;
  /** Another epoch, in which a member has this capacity. */
  setCapacity(index: number, capacity: number): void;
  roster(): Roster;
  /** Runs a loop on every member that behaves well. */
  runAll(...workers: readonly string[]): Promise<void>;
  members(): readonly UpkeepNode[];
  /** Time passes in which nothing runs. */
  jump(ms: number): void;
  now(): number;
}

const GiB = 1024 ** 3;
const lineage = asLineage("a".repeat(64));

interface TabParts {
  /** What the tabs of all nodes have. */
  readonly extra?: ExtraCopies | undefined;
  /** Creates the direct tabs of one node. */
  readonly directTabs?: (() => DirectTabs) | undefined;
}

/** `nodes` nodes, all of them members. */
export function createUpkeepPool(
  base: Clock,
  nodes = 5,
  { extra, directTabs, coded = false }: TabParts & { readonly coded?: boolean } = {},
): UpkeepPool {
  let jumped = 0;
  const clock: Clock = {
    now: () => base.now() + jumped,
    sleep: (ms, signal) => base.sleep(ms, signal),
  };
  const pool = createTestPool({ nodes, clock, coded });
  const names = new MemoryCatalog();
  const { entries } = names;
  const channels = new Map<NodeId, Parameters<Channel["handle"]>[0]>();
  let roster = rosterOf(pool, { epoch: 1, indexes: pool.nodes.map((_, at) => at) });

  const catalog = names as unknown as Catalog;
  const enter = (entry: CatalogEntry) => names.enter(entry);
  const compare = async (peer: NodeId) => {
    const other = made.find(({ node }) => node.id === peer);
    if (other?.compares !== true) {
      throw new SkyringError("unreachable", `Cannot reach ${peer}: gone`);
    }
    await Promise.resolve();
  };
  const made: UpkeepNode[] = pool.nodes.map((node, at) =>
    makeNode({
      pool,
      node,
      at,
      catalog,
      channels,
      clock,
      roster: () => roster,
      compare,
      extra,
      directTabs,
      lacksNothing: (id) => {
        const view = made.find((one) => one.node.id === id)?.service.view;
        return view?.known === true && view.missing === 0;
      },
    })
  );
  const members = () => made.filter(({ node }) => roster.members.some(({ id }) => id === node.id));
  let versions = 0;
  const past = (name: string, next?: Cid) =>
    expiringAfter(decodeEntry(entries.get(name)?.value), { next, now: clock.now(), since: 0 });
  const valueOf = (body: Uint8Array, deleted: boolean) => {
    const version = [1, ++versions, pool.node(0).id, 1] as const;
    return { version, n: 1, stamp: [clock.now(), 0] as const, deleted, recent: [version], body };
  };
  return {
    pool,
    nodes: made,
    at: (index) => made[index] as UpkeepNode,
    members,
    jump: (ms) => void (jumped += ms),
    now: () => clock.now(),
    push: async (name, bytes, { replicas = 3, need } = {}) => {
      const options = { replicas, need, chunkBytes: 262_144 };
      const stored = await pushBytes(pool.ports(0), pieces(bytes), options);
      const { root: cid, size, blocks, chunkBytes } = stored;
      const file = { cid, size, blocks, chunkBytes, replicas, need, writer: "test" };
      const body = recordBody(file, past(name, cid));
      enter({ key: fileKey(name), value: valueOf(body, false) });
    },
    enter: (key, body) => enter({ key, value: valueOf(body ?? new Uint8Array(), !body) }),
    remove: (name, { toTrash } = { toTrash: false }) => {
      const file = decodeCurrent(entries.get(name)?.value.body ?? new Uint8Array(0));
      const body = toTrash && file !== undefined && recordBody(file, past(name));
      enter({ key: fileKey(name), value: valueOf(body || new Uint8Array(0), true) });
    },
    mark: (name) => {
      const marker = { kind: "marker", versionId: "m", writtenAt: clock.now() } as const;
      const history = [marker, ...historyOf(decodeEntry(entries.get(name)?.value))];
      const { body } = recordOfHistory(history);
      enter({ key: fileKey(name), value: valueOf(body, true) });
    },
    forget: (name) => {
      const entry = names.drop(name);
      return () => void (entry !== undefined && enter(entry));
    },
    setRebuilding: (on) => void (names.rebuilding = on),
    setMembers: (indexes) => {
      roster = rosterOf(pool, { epoch: roster.epoch + 1, indexes });
      for (const { service } of members()) service.rosterChanged();
    },
    setCapacity: (index, capacity) => {
      roster = withCapacity(roster, { id: pool.node(index).id, capacity });
      for (const { service } of members()) service.rosterChanged();
    },
    roster: () => roster,
    runAll: async (...workers) => {
      for (const worker of workers) {
        for (const one of members()) if (one.node.manner === "well") await one.run(worker);
      }
    },
  };
}

/** How one node sees the members. */
function ringOf({ pool, at, roster }: { pool: TestPool; at: number; roster: () => Roster }) {
  const { ring } = pool.ports(at);
  const fullMembers = () =>
    new Set(pool.nodes.filter(({ store }) => store.use().full).map(({ id }) => id));
  const cutFrom = new Set<NodeId>();
  const isUsable = (id: NodeId) => ring.isUsable(id) && !cutFrom.has(id);
  const placed = () => placement(roster());
  return { cutFrom, ring: { ...ring, placement: placed, fullMembers, isUsable } };
}

interface NodeParts extends TabParts {
  readonly pool: TestPool;
  readonly node: TestNode;
  readonly at: number;
  readonly catalog: Catalog;
  readonly channels: Map<NodeId, Parameters<Channel["handle"]>[0]>;
  readonly clock: Clock;
  readonly roster: () => Roster;
  readonly compare: (peer: NodeId) => Promise<void>;
  readonly lacksNothing: (id: NodeId) => boolean;
}

function makeNode(parts: NodeParts): UpkeepNode {
  const { pool, node, clock, roster, channels } = parts;
  const activity = new Activity(() => clock.now());
  const store = watchLosses(node.store as VerifiableStore, (cid) => service.lost(cid));
  const base = pool.ports(parts.at);
  const { ring, cutFrom } = ringOf(parts);
  const state = {
    cutFrom,
    writable: true,
    quietMs: 0 as number | undefined,
    compares: true,
    brake: idleBrake(),
  };
  const conditions = conditionsWith((trouble) =>
    trouble === "no quorum" && !state.writable ||
    trouble === "rebuilding" && parts.catalog.rebuilding
  );
  let checkedAt: number | null = null;
  const service = createRepairService({
    store,
    ring,
    activity,
    clock,
    roster,
    lacksNothing: parts.lacksNothing,
    stateOf: (id) => pool.nodes.find((one) => one.id === id)?.manner === "dead" ? "dead" : "alive",
    ...(parts.extra === undefined ? {} : { extra: parts.extra }),
    ...parts.directTabs && { directTabs: parts.directTabs() },
    exchange: base.exchange,
    catalog: parts.catalog,
    ...referencesInMemory(node.id),
    channel: channelOf(node.id, { pool, channels }),
    monotonic: () => clock.now(),
    trustedNow: () => clock.now(),
    brake: state.brake,
    records: () => parts.catalog.count("file"),
    keepMs: 3_600_000,
    retention: fixedRetention(30 * 86_400_000),
    quietMs: () => state.quietMs,
    checkRecords: () => Promise.resolve({ rows: 0, damaged: 0, unrepaired: [], silent: [] }),
    fetchRecord: () => Promise.resolve({ stale: true }),
    compareWith: (peer) => parts.compare(peer),
    compare: () => undefined,
    bytesPerSecond: Infinity,
    nameOf: (id) => id,
    checkMark: { lastAt: () => checkedAt, note: (at) => Promise.resolve(void (checkedAt = at)) },
    lastCheckOf: () => checkedAt,
    conditions,
    fetchInner: (cid, signal) => fetchBlock({ ...base, ring }, cid, { signal }),
  });
  const workers = Object.values(service.workers);
  for (const { onStart } of workers) onStart?.(() => undefined);
  return Object.assign(state, {
    node,
    store,
    service,
    activity,
    run: async (name: string) => {
      const worker = workers.find((one) => one.name === name);
      if (worker === undefined) throw new Error(`no worker ${name}`);
      return await runUntilIdle(guardedStep(worker, conditions));
    },
  });
}

function channelOf(
  self: NodeId,
  { pool, channels }: {
    readonly pool: TestPool;
    readonly channels: Map<NodeId, Parameters<Channel["handle"]>[0]>;
  },
): Channel {
  return {
    name: "repair",
    request: async (to, message) => {
      const manner = pool.nodes.find(({ id }) => id === to)?.manner;
      const reply = manner === "well" ? await channels.get(to)?.(self, message) : undefined;
      return reply ?? new Uint8Array(0); // no answer reads as none
    },
    notify: () => undefined,
    handle: (handler) => void channels.set(self, handler),
  };
}

function rosterOf(
  pool: TestPool,
  { epoch, indexes }: { readonly epoch: number; readonly indexes: readonly number[] },
): Roster {
  const members = indexes.map((at) => ({
    id: pool.node(at).id,
    since: 1,
    capacity: 10 * GiB,
    zone: `zone-${at}`,
    ...pool.node(at).point !== undefined && { point: pool.node(at).point ?? 0 },
  }));
  const council = members.slice(0, 1).map(({ id }) => id);
  const founder = pool.node(0).id;
  const made = { placement: 1, foundedAt: 1, founder, salt: "0" };
  return { ...made, lineage, epoch, members, council, lost: [] };
}

function withCapacity(roster: Roster, { id, capacity }: { id: NodeId; capacity: number }): Roster {
  const members = roster.members.map((one) => one.id === id ? { ...one, capacity } : one);
  return { ...roster, epoch: roster.epoch + 1, members };
}

/** The loops of all members turn until the work has ended. */
export async function whileRunning<T>(upkeep: UpkeepPool, work: Promise<T>): Promise<T> {
  let ended = false;
  const end = () => void (ended = true);
  work.then(end, end);
  while (!ended) {
    await upkeep.runAll("references", "repair");
    // During a real wait, a fast machine would let more virtual time pass than a slow one.
    await upkeep.pool.clock.sleep(100);
  }
  return await work;
}

function idleBrake(): Brake {
  const nothing = () => undefined;
  const note = () => Promise.resolve();
  const methods = { countNames: note, counted: note, waits: nothing, release: nothing, note };
  return { ...methods, doubts: () => false, judge: () => false };
}

async function runUntilIdle(step: WorkerOptions["step"]): Promise<StepReport> {
  for (;;) {
    const report = await step(new AbortController().signal);
    if (!report.more) return report;
  }
}
