// Combines all parts that look after this node's blocks: the references, the loop that fills them,
// and the loops for repair, trim, collection and scrubbing.

import { hasCode } from "../../../../shared/base/errors.ts";
import { type Cid, type NodeId } from "../../../../shared/base/ids.ts";
import type { VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import { isBlockId, isShardId, wholeCidOf } from "../../../../shared/blocks/shard_id.ts";
import type {
  RepairReply,
  RepairRequest,
} from "../../../../shared/upkeep/replication/repair_message.ts";
import { SlotHolds } from "../../../../shared/upkeep/replication/trim_rule.ts";
import type { Channel } from "../../../platform/net/network.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import { BadBlocks, type BadBlocksOptions } from "./bad_blocks.ts";
import { type BlockMapper, createBlockMapper } from "./block_mapper.ts";
import { checkAllBlocks, type CheckRun, type FullCheckPorts } from "./full_check.ts";
import { type CollectOptions, Collector } from "./collect.ts";
import { CopyCounter, type CopyCounterOptions } from "./copy_counter.ts";
import {
  type CopyCount,
  withUnreadable,
} from "../../../../shared/upkeep/replication/copy_count.ts";
import { Heal, type HealLine, type HealOptions } from "./heal.ts";
import { ReferenceSweep, type ReferenceSweepOptions } from "./references/reference_sweep.ts";
import { References, type ReferencesPorts } from "./references/references.ts";
import { Repair, type RepairCounts, type RepairOptions } from "./repair.ts";
import { createRepairTalk, type RepairTalk } from "./repair_talk.ts";
import { type OfflineBlock, sampleOfflineBlocks } from "./offline_blocks.ts";
import { Scrub, type ScrubOptions } from "./scrub.ts";
import { ShardCheck } from "./shard_check.ts";
import { Trim, type TrimOptions } from "./trim.ts";
import type { SoughtBlock, WantedView } from "./references/wanted.ts";
import type { ReferenceRows, SlotTally } from "./references/reference_rows.ts";
import { FileOrder } from "./references/file_order.ts";
import { ContentLeases } from "./content_leases.ts";
import { type DamagedFiles, type FilesWith, filesWith } from "./losses.ts";
import { RemoteCopies } from "./remote_copies.ts";
import { createReplicaPresumer, type PresumedBlocksPorts } from "./presumed_blocks.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";

type PartOptions =
  & CollectOptions
  & CopyCounterOptions
  & HealOptions
  & Pick<FullCheckPorts, "checkRecords">
  & ReferencesPorts
  & ReferenceSweepOptions
  & RepairOptions
  & ScrubOptions
  & TrimOptions;
/** What the parts give each other. */
type Inner =
  | "references"
  | "order"
  | "leases"
  | "sweep"
  | "repair"
  | "talk"
  | "holds"
  | "known"
  | "members"
  | "undecodable";

/** What the parts need from outside. */
export interface RepairServiceOptions extends Omit<PartOptions, Inner | "self" | "others"> {
  /** Opened with repairChannelLimits. */
  readonly channel: Channel;
  readonly nameOf: (id: NodeId) => string;
  /** Blocks whose bytes were gone at the start. */
  readonly missingAtStart?: number;
  readonly badBlocksMemory?: BadBlocksOptions["memory"];
}

export interface RepairService {
  readonly view: WantedView;
  readonly workers: Readonly<
    Record<"references" | "repair" | "trim" | "collector" | "scrubber" | "copies", WorkerOptions>
  >;
  /** Saves what the next start needs. Call it after the loops have stopped. Never rejects. */
  stop(): Promise<void>;
  /** The roster has changed, and with it the owners. */
  rosterChanged(): void;
  /** A member answers again. */
  memberBack(): void;
  /** Call it often: other members may be full or missed now. */
  profilesChanged(): void;
  /** A held block was quarantined. */
  lost(cid: Cid): void;
  /** Some files with a block that this node has looked for and found nowhere. */
  lostFiles(limit: number): readonly string[];
  offlineBlocks(): Promise<readonly OfflineBlock[]>;
  readonly blockMap: BlockMapper;
  wantedPage(after: string | undefined, limit: number): {
    readonly items: readonly SoughtBlock[];
    readonly next: string | null;
  };
  /** Asks a member to read its copy or shard back; it gives up a bad one. Never rejects. */
  check(peer: NodeId, cid: Cid): Promise<unknown>;
  counts(): RepairCounts;
  /** How many copies the blocks have for which this node counts; undefined before it has. */
  copies(): CopyCount | undefined;
  /** The most copies that any file with this block wants; 0 when none is known. */
  replicasOf(cid: Cid): number;
  /** The same for a node that gives its blocks away. @throws as ReferenceSweep.sureReplicasOf() */
  sureReplicasOf(cid: Cid): number;
  readonly preloadReplicas: References["preloadReplicas"];
  /** The number of referenced blocks in each slot of the whole pool, by form. */
  tallyPages(): AsyncIterable<readonly SlotTally[]>;
  readonly leaseContent: ContentLeases["acquire"];
  readonly presumeReplicas: PresumedBlocksPorts["presumeReplicas"];
  /** Whether a member responds that it has all blocks that it owns under this roster. */
  askIfComplete(peer: NodeId, signal: AbortSignal): Promise<boolean>;
  readonly remoteCopies: RemoteCopies;
  readonly filesWith: FilesWith;
  readonly usePages: ReferenceRows["usePages"];
  /** Fetches what is missing in the whole pool; the last line is the report. */
  heal(signal: AbortSignal): AsyncIterable<HealLine>;
  /** The job in which all members read their blocks back. @throws as checkAllBlocks() */
  checkAll(run: CheckRun): Promise<void>;
  /** What this node knows about the state of its blocks. */
  report(): Pick<NodeReport, "badBlocks" | "widest">;
  readonly scrubReport: Scrub["report"];
  /** Removes unreferenced blocks of this node now. @throws as Collector.now() */
  readonly collect: Collector["now"];
  readonly measureUnused: Collector["measureUnused"];
  /** The number of blocks that await deletion, as of the last count of copies. */
  unusedBlocks(): number;
}

/** A job waits this long for the names of damaged files. */
const fileSearchMsMax = 600_000;

/** Creates the service. The caller starts its workers. */
export function createRepairService(options: RepairServiceOptions): RepairService {
  const references = new References(options);
  const sweep = new ReferenceSweep({ ...options, references });
  const talk = createRepairTalk(options.channel);
  const order = new FileOrder({ ...options, references });
  const repair = new Repair({ ...options, references, talk, order });
  const holds = new SlotHolds(options.monotonic());
  const upkeep = { ...options, references, talk, holds, sweep, repair };
  const trim = new Trim({ ...upkeep, known: () => sweep.known });
  const { self } = options.ring;
  const members = () => (options.roster()?.members ?? []).map(({ id }) => id);
  const others = () => members().filter((id) => id !== self);
  const leases = new ContentLeases(upkeep);
  const collector = new Collector({ ...upkeep, leases, others });
  const shards = new ShardCheck({ ...options, talk, onWrong: (id) => lost(id) });
  const undecodable = () => [...shards.undecodable].filter((id) => references.replicasOf(id) > 0);
  const heal = new Heal({ ...upkeep, self, members, undecodable });
  const scrub = new Scrub({ ...options, checkShards: (id) => shards.scrub(id) });
  const copies = new CopyCounter({ ...upkeep, known: () => sweep.known });
  const bad = badBlocksOf(options, { references, sweep });
  const lost = (cid: Cid) => {
    references.recheck(cid);
    sweep.wake();
    bad.note(cid);
  };
  let full = "";
  talk.answer((asked) => answer(asked, { options, trim, heal, scrub, shards, copies, leases }));
  return {
    view: sweep,
    workers: {
      references: sweep.worker(),
      repair: repair.worker(),
      trim: trim.worker(),
      collector: collector.worker(),
      scrubber: scrub.worker(),
      copies: copies.worker(),
    },
    stop: () => sweep.stop(),
    rosterChanged: () => sweep.rosterChanged(),
    memberBack: () => repair.retry(),
    profilesChanged: () => {
      const { fullMembers, missedMembers } = options.ring;
      const now = [...fullMembers?.() ?? [], "", ...missedMembers?.() ?? []].sort().join(" ");
      if (now === full) return;
      full = now;
      // Others stand in for full and missed members now, and may drop copies when these are back.
      sweep.standInsChanged();
    },
    lost,
    report: () => ({ badBlocks: bad.report(), widest: copies.widest() }),
    scrubReport: () => scrub.report(),
    checkAll: (run) =>
      checkAllBlocks(run, {
        ...upkeep,
        self,
        members,
        scrub,
        heal: (signal) => heal.run(signal),
      }),
    offlineBlocks: () => sampleOfflineBlocks(upkeep),
    blockMap: createBlockMapper({ ...upkeep, ownGaps: (asked) => copies.gaps(asked) }),
    lostFiles: (limit) =>
      [...new Set([...references.wanted.lostFiles(limit), ...copies.unreadableFiles()])].slice(
        0,
        limit,
      ),
    wantedPage: (after, limit) => {
      const some = references.wanted.page(after, limit + 1);
      const items = some.slice(0, limit).map((one) => ({ ...one, cid: wholeCidOf(one.cid) }));
      return { items, next: some.length > limit ? some[limit - 1]?.cid ?? null : null };
    },
    check: async (peer, cid) => {
      const roster = options.roster();
      if (roster === undefined) return;
      // A store that fails here fails for its other callers, too.
      if (isShardId(cid)) return await shards.doubt(peer, cid).catch(() => undefined);
      const { lineage, epoch } = roster;
      await talk.ask(peer, { kind: "vouch", lineage, epoch, blocks: [{ cid, replicas: 1 }] });
    },
    counts: () => repair.counts,
    copies: () => copies.count && withUnreadable(copies.count, undecodable().length),
    replicasOf: (cid) => references.replicasOf(cid),
    sureReplicasOf: (cid) => sweep.sureReplicasOf(cid),
    preloadReplicas: (cids) => references.preloadReplicas(cids),
    leaseContent: (content, signal) => leases.acquire(content, signal),
    askIfComplete: (peer, signal) => askIfComplete(upkeep, peer, signal),
    remoteCopies: new RemoteCopies(upkeep.talk),
    filesWith: (cids, signal, scope) => findFiles(options, { cids, signal, ...scope }),
    presumeReplicas: createReplicaPresumer(references.rows, options.clock),
    usePages: (firstSlot) => references.rows.usePages(firstSlot),
    tallyPages: () => references.rows.tallyPages(),
    heal: (signal) => heal.run(signal),
    collect: (signal, onProgress) => collector.now(signal, onProgress),
    measureUnused: () => collector.measureUnused(),
    unusedBlocks: () => copies.unused,
  };
}

async function askIfComplete(
  ports: Pick<RepairServiceOptions, "roster"> & { readonly talk: RepairTalk },
  peer: NodeId,
  signal: AbortSignal,
): Promise<boolean> {
  const roster = ports.roster();
  if (roster === undefined) return false;
  const { lineage, epoch } = roster;
  const reply = await ports.talk.ask(peer, { kind: "gaps", lineage, epoch }, signal);
  return reply?.kind === "gaps" && reply.slots?.length === 0;
}

function findFiles(
  { catalog, clock, retention, fetchInner }: RepairServiceOptions,
  { cids, signal, isCurrentOnly }: {
    readonly cids: ReadonlySet<Cid>;
    readonly signal: AbortSignal;
    readonly isCurrentOnly?: boolean;
  },
): Promise<DamagedFiles> {
  const ports = { catalog, clock, loadInner: (cid: Cid) => fetchInner(cid, signal) };
  const pastSince = isCurrentOnly ? Infinity : retention.cutoff(clock.now());
  return filesWith(ports, { cids, pastSince, withinMs: fileSearchMsMax, signal });
}

/** Answers another member. */
async function answer(
  asked: RepairRequest,
  { options, trim, heal, scrub, shards, copies, leases }: {
    readonly options: RepairServiceOptions;
    readonly trim: Trim;
    readonly heal: Heal;
    readonly scrub: Scrub;
    readonly shards: ShardCheck;
    readonly leases: ContentLeases;
    readonly copies: CopyCounter;
  },
): Promise<RepairReply | undefined> {
  switch (asked.kind) {
    case "vouch":
      return await trim.vouch(asked);
    case "heal":
      return heal.answer(asked.begin);
    case "read":
      return { kind: "read", step: await scrub.readAfter(asked.after) };
    case "scan":
      return { kind: "scanned", step: await scrub.scanAfter(asked.after) };
    case "sweep":
      return { kind: "swept", step: await scrub.sweepAfter(asked.after) };
    case "verify":
      return { kind: "verified", intact: await scrub.verifyFirst(asked.cids) };
    case "locate": {
      const positionOf = (cid: Cid): number => options.store.positionOf?.(cid) ?? 0;
      await options.store.preload?.(asked.cids, positionOf);
      return { kind: "located", positions: asked.cids.map(positionOf) };
    }
    case "gaps":
      return copies.gaps(asked);
    case "lease":
      leases.grant(asked.content);
      return { kind: "leased" };
    case "remake":
      await shards.remake(asked.cid);
      return { kind: "checked" };
    case "pushes": {
      const oldestMs = Math.ceil(options.activity.oldestPushMs());
      // While the catalog is rebuilt, only this node's registers may know some files.
      const quietMs = options.catalog.rebuilding ? undefined : options.quietMs();
      const quiet = quietMs === undefined ? null : Math.ceil(quietMs);
      return { kind: "pushing", oldestMs, quietMs: quiet };
    }
  }
}

/**
 * Puts a block into quarantine if a peer could not get it because it is corrupt.
 * @throws as the store
 */
export async function quarantineUnreadable(store: VerifiableStore, error: unknown): Promise<void> {
  if (!hasCode(error, "corrupt")) return;
  const { cid } = error.data;
  if (typeof cid === "string" && isBlockId(cid)) await store.quarantine(cid);
}

/** Wraps a store; `onLost` is called for each bad block that it no longer holds. */
export function watchLosses<Store extends VerifiableStore>(
  store: Store,
  onLost: (cid: Cid, bytes: number) => void,
): Store {
  return {
    ...store,
    quarantine: async (cid: Cid) => {
      const bytes = store.sizeOf(cid);
      await store.quarantine(cid);
      if (bytes !== undefined && store.sizeOf(cid) === undefined) onLost(cid, bytes);
    },
    put: async (cid, bytes, kind) => {
      await store.preload?.([cid], store.has);
      const held = store.has(cid);
      const outcome = await store.put(cid, bytes, kind);
      if (held && !outcome.ok && !store.has(cid)) onLost(cid, bytes.length);
      return outcome;
    },
  };
}

function badBlocksOf(
  { badBlocksMemory: memory, missingAtStart, store, clock }: RepairServiceOptions,
  { references, sweep }: { readonly references: References; readonly sweep: ReferenceSweep },
): BadBlocks {
  return new BadBlocks({
    memory,
    missingAtStart,
    isEmpty: Boolean(missingAtStart) && store.use().blocks === 0,
    known: () => sweep.known,
    isWanted: (cid) => references.wanted.has(cid),
    now: () => clock.now(),
  });
}
