// Fetches blocks that this node owns and lacks. For a window of wanted blocks, one question asks
// every usable member which of them it holds. The rarest blocks come first, from several holders at
// once, and the fastest holder is preferred. A budget limits the speed, and pushes and pulls lower
// it. Small blocks are fetched in batches (small_blocks.ts). An admin's nearby tab supplies a share
// of the leaves (tab_share.ts).
//
// For a shard, the node gets the leaf as a pull does, and encodes it at its own point. If too
// few members have a block, another form of it may be left (other_forms.ts), or a tab may have it.
// When nothing of its own is due, the node also fetches blocks for full owners, until there are
// enough copies.
//
// Invariants: repair runs only while the node is writable. It fetches each block once, even after
// failures. The exchange hashes a block before repair stores it.

import { counted } from "../../../../shared/base/words.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { blockBytesMax, haveCidsMax } from "../../../../shared/base/limits.ts";
import {
  holdersWanted,
  isShardId,
  needOf,
  wholeCidOf,
} from "../../../../shared/blocks/shard_id.ts";
import type { ExchangeOptions } from "../../../../shared/peer/block_exchange.ts";
import { BacklogPace } from "../../../../shared/upkeep/replication/backlog_pace.ts";
import { Budget } from "../../../../shared/upkeep/replication/budget.ts";
import { busyRepairRate } from "../../../../shared/upkeep/replication/upkeep_rates.ts";
import { fastestSource, rarestFirst } from "../../../../shared/upkeep/replication/plan.ts";
import { mayReplace, type SeenShard } from "../../../../shared/upkeep/replication/shard_rule.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { directTabFetchesMax } from "../../../../shared/base/tab_limits.ts";
import { assignToTabs, tabCandidates } from "../../../../shared/upkeep/replication/tab_share.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import type { DirectTabs } from "../../blocks/tabs/direct_tabs.ts";
import { BlockFetcher } from "../../blocks/block_fetcher.ts";
import type { Activity } from "../../files/activity.ts";
import { type HoldersPorts, searchHolders } from "../../blocks/holders.ts";
import type { ExtraCopies } from "../../blocks/extra_copies.ts";
import type { IncomingCopies } from "../../blocks/incoming_copies.ts";
import { needsStandIn, pointOf } from "../../blocks/place.ts";
import { blockFor } from "../../blocks/shards/shard_transfer.ts";
import { heldForms, leafOfForms } from "./other_forms.ts";
import type { RepairTalk } from "./repair_talk.ts";
import { fetchSmallBlocks, type RepairJob } from "./small_blocks.ts";
import { holdingOf } from "./references/stored_forms.ts";
import type { References } from "./references/references.ts";
import type { WantedBlock } from "./references/wanted.ts";
import { forEachConcurrent, Semaphore } from "../../../platform/work/semaphore.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { FileOrder } from "./references/file_order.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

export interface RepairOptions extends HoldersPorts {
  readonly references: References;
  readonly order: FileOrder;
  readonly talk: RepairTalk;
  readonly activity: Pick<Activity, "busy">;
  /** Bytes a second; Infinity for no limit. */
  readonly bytesPerSecond: number;
  /** The pool-wide repair limit. The lower of it and this node's own limit applies. */
  readonly poolBytesPerSecond?: () => number;
  readonly incoming?: Pick<IncomingCopies, "settled">;
  /** Searches for a block that no member has. */
  readonly extra?: ExtraCopies;
  readonly directTabs?: Pick<DirectTabs, "holdings" | "fetch">;
  readonly conditions: Conditions;
}

/** Blocks and bytes that repair has fetched since the start. */
export interface RepairCounts {
  readonly blocks: number;
  readonly bytes: number;
}

/** The state that the fetches of one window share. */
interface WindowRun {
  readonly fetcher: BlockFetcher;
  /** Blocks with too few holders in their wanted form. */
  readonly orphans: WantedBlock[];
  readonly signal: AbortSignal;
}

/** A job, and the tab to ask first, if any. */
type Assignment = RepairJob & { readonly tab?: NodeId };

/**
 * Limits on the blocks that are planned together. A large window has its blocks close together on
 * the source's disk, but its queries are wasted unless it finishes in time.
 */
const windowBlocks = { min: 4_096, max: 32_768 } as const;
/** Concurrent fetches of single blocks. */
const fetchesMax = { total: 32, perPeer: 12 } as const;
/** The bytes of those fetches while pushes and pulls run here. */
const busyBytesMax = 2 * blockBytesMax;
/** Concurrent searches for other forms of a block, or for a copy in a tab. */
const searchesMax = 2;
const needs = ["isWritable", "isDatabaseChecked", "keepsBlocks"] as const;
const everyMs = 2_000;
/** While nothing is wanted. The next wanted block wakes the loop. */
const restMs = 60_000;
const wantTimeoutMs = 15_000;
/** The time limit of a repair batch. Repair then replans, since other blocks may now be urgent. */
const windowMsMax = 60_000;
/** Asking all tabs is costly, and a lost block mostly stays lost. */
const rescueAgainMs = 60_000;
/** Tabs may be silent, and other blocks wait for the next window. */
const rescueMs = 30_000;
/** The pause before asking again whether a source or the budget is free. */
const pauseMs = 5;
const longPauseMs = 250;

/** The loop that fetches what is wanted. */
export class Repair {
  readonly #options: RepairOptions;
  readonly #budget: Budget;
  readonly #pace = new BacklogPace();
  readonly #inFlight = new Map<NodeId, number>();
  #wake: () => void = () => undefined;
  #counts = { blocks: 0, bytes: 0 };
  #windowBlocks: number = windowBlocks.max;
  #idle = true;
  #metSilence = false;
  /** Blocks that no tab had since `#inVainSince`; never more than are wanted. */
  readonly #inVain = new Set<Cid>();
  #inVainSince = 0;
  /** See assignToTabs(). */
  #owedByNodes = 0;

  constructor(options: RepairOptions) {
    this.#options = options;
    this.#budget = new Budget({
      get bytesPerSecond() {
        return Math.min(options.bytesPerSecond, options.poolBytesPerSecond?.() ?? Infinity);
      },
      get busyBytesPerSecond() {
        return busyRepairRate(options.store.use().capacityBytes);
      },
    });
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal) => this.#step(signal);
    const onStart = (wake: () => void): void => {
      this.#wake = wake;
      this.#options.references.onWanted(wake);
    };
    return { name: "repair", needs, everyMs, step, onStart };
  }

  /** Searches for every wanted block again now, for example when a member came back. */
  retry(): void {
    this.#inVain.clear();
    this.#options.references.wanted.retryAll();
    this.#options.references.stoodFor.retryAll();
    this.#wake();
  }

  get counts(): RepairCounts {
    return this.#counts;
  }

  /** Whether a member that runs did not answer the last search. Then no block counts as lost. */
  get metSilence(): boolean {
    return this.#metSilence;
  }

  /** Whether nothing is being fetched and nothing is due. */
  get idle(): boolean {
    const { references: { wanted }, clock } = this.#options;
    return this.#idle && wanted.due(clock.now(), 1).length === 0;
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { references: { wanted, stoodFor }, clock } = this.#options;
    const own = await this.#options.order.next(this.#windowBlocks, signal);
    const due = own.length > 0 ? own : stoodFor.due(clock.now(), this.#windowBlocks);
    if (due.length === 0) {
      const isWhole = wanted.size + stoodFor.size === 0;
      return { more: false, restMs: isWhole ? restMs : everyMs, progress: this.#progress() };
    }
    this.#idle = false;
    const [startedAt, before] = [clock.now(), this.#counts.blocks];
    try {
      await this.#fetchWindow(due, signal);
    } finally {
      this.#idle = true;
    }
    const blocksPerMs = (this.#counts.blocks - before) / Math.max(1, clock.now() - startedAt);
    const fitting = Math.ceil(blocksPerMs * windowMsMax);
    this.#windowBlocks = Math.max(windowBlocks.min, Math.min(windowBlocks.max, fitting));
    return { more: !this.#options.store.use().full, progress: this.#progress() };
  }

  async #fetchWindow(blocks: readonly WantedBlock[], signal: AbortSignal): Promise<void> {
    const { ring, store } = this.#options;
    const cids = blocks.map(({ cid }) => cid);
    const { holders, silent } = await searchHolders(this.#options, cids, { lease: false, signal });
    await this.#options.incoming?.settled(signal);
    signal.throwIfAborted();
    this.#metSilence = silent.length > 0;
    const jobs: RepairJob[] = [];
    const orphans: WantedBlock[] = [];
    blocks.forEach((block, index) => {
      const others = (holders[index] ?? []).filter((id) => id !== ring.self);
      if (this.#isNotNeeded(block, others)) return;
      const need = needOf(block.cid);
      // Only the slow way sees the points of all shards, which the replacement of one needs.
      const replaces = need > 1 && store.sizeOf(block.cid) !== undefined;
      if (others.length >= need && !replaces) jobs.push({ block, holders: others, need });
      else if (this.#isMissing(block)) orphans.push(block);
    });
    const { extra: _tabs, ...members } = this.#options;
    const pacing = new Map(jobs.map((job) => [job.block.cid, this.#pacingOf(job)]));
    const fetcher = new BlockFetcher(members, { repairOf: (id) => pacing.get(id) });
    const stop = () => void fetcher.stop();
    signal.addEventListener("abort", stop);
    try {
      await this.#fetchJobs(jobs, { fetcher, orphans, signal });
    } finally {
      signal.removeEventListener("abort", stop);
      await fetcher.stop();
    }
    await this.#rescue(await this.#fromOtherForms(orphans, signal), signal);
  }

  /** Runs jobs until the window's time is over or the store is full. */
  async #fetchJobs(jobs: readonly RepairJob[], run: WindowRun): Promise<void> {
    const { activity, conditions, clock, talk } = this.#options;
    const { signal } = run;
    const endsAt = clock.now() + windowMsMax;
    const bytesInFlight = new Semaphore(() => activity.busy ? busyBytesMax : Infinity);
    let hasSpace = true;
    const shouldContinue = (): boolean =>
      hasSpace && !signal.aborted && conditions.hold(needs) && clock.now() <= endsAt;
    const runOne = (job: Assignment): Promise<void> =>
      bytesInFlight.run(async () => {
        if (!shouldContinue()) return;
        const work = isShardId(job.block.cid) ? this.#rebuild(job, run) : this.#fetch(job, signal);
        if (!await work) hasSpace = false;
      }, transferBytes(job.block));
    const runOnNodes = async (some: readonly RepairJob[]): Promise<void> => {
      const remaining = await fetchSmallBlocks(some, {
        shouldContinue,
        locate: async (source, cids) => {
          const reply = await talk.ask(source, { kind: "locate", cids }, signal);
          return reply?.kind === "located" ? reply.positions : undefined;
        },
        fetch: async (source, batch) => {
          const outcomes = await this.#fetchBatch(source, batch, signal);
          if (outcomes.includes("full")) hasSpace = false;
          return batch.filter((_, index) => outcomes[index] === "failed");
        },
      });
      await forEachConcurrent(remaining, fetchesMax.total, runOne);
    };
    for (const equallyRare of rarestFirst(jobs)) {
      if (!shouldContinue()) return;
      const forTabs = await this.#assignToTabs(equallyRare, signal);
      const forNodes = equallyRare.filter((job) => !forTabs.has(job));
      const onTabs = forEachConcurrent(forTabs, directTabFetchesMax, ([job, tab]) => {
        forTabs.delete(job);
        return runOne({ ...job, tab });
      });
      // The nodes take over what the tabs have not begun, so a slow tab cannot prolong the repair.
      const onNodes = runOnNodes(forNodes).then(() => {
        const left = [...forTabs.keys()];
        forTabs.clear();
        return runOnNodes(left);
      });
      await allInOrder([onTabs, onNodes]);
    }
  }

  async #assignToTabs(
    jobs: readonly RepairJob[],
    signal: AbortSignal,
  ): Promise<Map<RepairJob, NodeId>> {
    const candidates = tabCandidates(jobs);
    const cids = candidates.map(({ block }) => wholeCidOf(block.cid));
    const holdings = await this.#options.directTabs?.holdings(cids, signal) ?? [];
    const holders = cids.map((_, at) => holdings.flatMap(({ tab, held }) => held[at] ? [tab] : []));
    const { assigned, owed } = assignToTabs(candidates, { holders, owed: this.#owedByNodes });
    this.#owedByNodes = owed;
    return assigned;
  }

  /** Gets a job's whole block from its tab if it has one, and otherwise from `fromNodes`. */
  #download(
    { block, tab }: Assignment,
    how: Omit<Parameters<DirectTabs["fetch"]>[1], "cid">,
  ): Promise<Uint8Array | undefined> {
    const { directTabs } = this.#options;
    const asksTab = tab !== undefined && directTabs !== undefined && this.#isMissing(block);
    if (!asksTab) return how.fromNodes(how.signal);
    return directTabs.fetch(tab, { ...how, cid: wholeCidOf(block.cid) });
  }

  /** Makes one shard. If its leaf cannot be read, it joins `orphans`. @returns false when full */
  async #rebuild(job: Assignment, { fetcher, orphans, signal }: WindowRun): Promise<boolean> {
    const { block, holders } = job;
    if (!this.#isMissing(block)) return true;
    await this.#awaitBudget(transferBytes(block), signal);
    const fromNodes = (racing: AbortSignal) =>
      fetcher.get(block.cid, holders).catch((error) => {
        if (!racing.aborted && !hasCode(error, "unavailable", "busy")) throw error;
        return undefined;
      });
    const leaf = await this.#download(job, { signal, fromNodes });
    if (leaf === undefined) {
      orphans.push(block);
      return true;
    }
    const hadRoom = await this.#keep(block, leaf);
    this.#options.buffers?.free(leaf);
    return hadRoom;
  }

  /** Makes blocks from whatever the members have of their leaves. @returns the others */
  async #fromOtherForms(
    blocks: readonly WantedBlock[],
    signal: AbortSignal,
  ): Promise<WantedBlock[]> {
    if (signal.aborted) return [];
    const forms = await heldForms(this.#options, blocks.map(({ cid }) => cid), signal);
    const orphans: WantedBlock[] = [];
    let room = true;
    await forEachConcurrent(blocks.entries(), searchesMax, async ([index, block]) => {
      if (
        !room || signal.aborted || !this.#options.conditions.hold(needs) || !this.#isMissing(block)
      ) return;
      const found = await leafOfForms(this.#options, forms[index] ?? [], signal);
      if (found.kind === "none") return void orphans.push(block);
      if (
        found.kind !== "leaf" || found.from === block.cid && !this.#mayStore(block, found.shards)
      ) {
        return this.#failed(block.cid, { lost: false });
      }
      await this.#awaitBudget(found.leaf.length, signal);
      if (!await this.#keep(block, found.leaf)) room = false;
    });
    return orphans;
  }

  /** Whether this node's shard may take the place of one that it has at a foreign point. */
  #mayStore({ cid, replicas }: WantedBlock, shards: readonly SeenShard<NodeId>[]): boolean {
    const { ring } = this.#options;
    if (!shards.some(({ holder }) => holder === ring.self)) return true;
    const owners = ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, replicas));
    const facts = { need: needOf(cid), shards, owners };
    return mayReplace(ring.self, { ...facts, pointOf: (id) => pointOf(ring, id) });
  }

  /**
   * Whether the full owner has this block after all, or enough others stand in. Then it is removed.
   */
  #isNotNeeded({ cid, replicas }: WantedBlock, holders: readonly NodeId[]): boolean {
    const { ring, references: { stoodFor, wanted } } = this.#options;
    if (wanted.has(cid) || !stoodFor.has(cid)) return false;
    if (needsStandIn(ring, { cid, replicas, holders })) return false;
    stoodFor.delete(cid); // judged again when more owners are away
    return true;
  }

  /** Asks tabs for blocks that no member holds. If no tab has one, it counts as lost for now. */
  async #rescue(orphans: readonly WantedBlock[], signal: AbortSignal): Promise<void> {
    const { extra, conditions, clock } = this.#options;
    if (clock.now() - this.#inVainSince >= rescueAgainMs) {
      this.#inVainSince = clock.now();
      this.#inVain.clear();
    }
    const over = new AbortController();
    const searching = AbortSignal.any([signal, over.signal]);
    const search = extra?.search(searching);
    const waiting: WantedBlock[] = [];
    for (const block of orphans) {
      if (this.#inVain.has(block.cid)) this.#failed(block.cid, { lost: true });
      else waiting.push(block);
    }
    let room = true;
    void clock.sleep(rescueMs, searching).then(() => over.abort());
    try {
      await forEachConcurrent(waiting.entries(), searchesMax, async ([index, next]) => {
        if (!room || signal.aborted || !conditions.hold(needs)) return;
        const others = waiting.slice(index + 1, index + haveCidsMax)
          .map(({ cid }) => wholeCidOf(cid));
        const bytes = searching.aborted
          ? undefined
          : await search?.get(wholeCidOf(next.cid), others);
        if (signal.aborted || !this.#isMissing(next)) return;
        if (bytes === undefined) {
          if (!searching.aborted) this.#inVain.add(next.cid);
          this.#failed(next.cid, { lost: true });
        } else {
          await this.#awaitBudget(bytes.length, signal);
          if (!await this.#keep(next, bytes)) room = false;
        }
      });
    } finally {
      over.abort();
    }
  }

  /** Whether the block must still be fetched. If a push has brought it, this is noted. */
  #isMissing({ cid }: WantedBlock): boolean {
    const { references } = this.#options;
    if (references.soughtIn(cid) === undefined) return false;
    const { held, uncounted } = holdingOf(this.#options, cid);
    if (!held || uncounted) return true;
    references.stored(cid);
    return false;
  }

  #failed(cid: Cid, { lost }: { readonly lost: boolean }): void {
    const { references, clock } = this.#options;
    references.soughtIn(cid)?.failed(cid, { at: clock.now(), lost: lost && !this.#metSilence });
  }

  /** Fetches one block. @returns false when the store is full */
  async #fetch(job: Assignment, signal: AbortSignal): Promise<boolean> {
    const { block } = job;
    const bytes = transferBytes(block);
    await this.#awaitBudget(bytes, signal);
    const fromNodes = (racing: AbortSignal) => this.#fromHolders(job, racing);
    const got = await this.#download(job, { signal, fromNodes });
    if (got !== undefined) {
      const hadRoom = await this.#keep(block, got);
      this.#options.buffers?.free(got);
      return hadRoom;
    }
    this.#budget.giveBack(bytes);
    if (!signal.aborted && this.#isMissing(block)) this.#failed(block.cid, { lost: false });
    return true;
  }

  /** Asks the holders of a block in turn, the fastest first. */
  async #fromHolders(job: RepairJob, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { block, holders } = job;
    const { clock, ring } = this.#options;
    const left = holders.filter((id) => ring.isUsable(id));
    while (left.length > 0 && !signal.aborted && this.#isMissing(block)) {
      const source = this.#sourceOf(left);
      if (source === undefined) {
        await clock.sleep(pauseMs, signal);
        continue;
      }
      const got = await this.#want(source, job, signal);
      if (got !== undefined) return got;
      left.splice(left.indexOf(source), 1);
    }
    return undefined;
  }

  /** Requests blocks together, and stores them together so that they share one fsync. */
  async #fetchBatch(
    source: NodeId,
    batch: readonly RepairJob[],
    signal: AbortSignal,
  ): Promise<readonly ("done" | "failed" | "full")[]> {
    await this.#awaitBudget(batch.reduce((sum, { block }) => sum + block.bytes, 0), signal);
    const received = await Promise.all(
      batch.map((job) => this.#isMissing(job.block) ? this.#want(source, job, signal) : undefined),
    );
    return await Promise.all(batch.map(async ({ block }, index) => {
      const bytes = received[index];
      if (bytes === undefined) {
        this.#budget.giveBack(block.bytes);
        return this.#isMissing(block) ? "failed" : "done";
      }
      const hadSpace = await this.#keep(block, bytes);
      this.#options.buffers?.free(bytes);
      return hadSpace ? "done" : "full";
    }));
  }

  async #awaitBudget(bytes: number, signal: AbortSignal): Promise<void> {
    const { clock, activity } = this.#options;
    for (;;) {
      const wait = this.#budget.waitMs(clock.now(), activity.busy);
      if (wait === 0 || signal.aborted) break;
      await clock.sleep(Math.min(wait, longPauseMs), signal);
    }
    this.#budget.take(bytes);
  }

  /**
   * Returns the throttling options for repairing a block. The repair is not throttled (undefined)
   * if the block should have three or more copies and has only one left.
   */
  #pacingOf({ block, holders, need = 1 }: RepairJob): ExchangeOptions["repair"] {
    const { ring } = this.#options;
    const usable = holders.filter((id) => ring.isUsable(id));
    const possible = Math.min(block.replicas, ring.placement().members.length);
    return usable.length <= need && possible > 2 ? undefined : { bytes: block.bytes };
  }

  #sourceOf(holders: readonly NodeId[]): NodeId | undefined {
    const { exchange } = this.#options;
    return fastestSource(holders, {
      perPeerMax: fetchesMax.perPeer,
      stateOf: (id) => ({
        bytesPerSecond: exchange.rating(id).bytesPerSecond,
        inFlight: this.#inFlight.get(id) ?? 0,
      }),
    });
  }

  async #want(peer: NodeId, job: RepairJob, signal: AbortSignal): Promise<Uint8Array | undefined> {
    this.#inFlight.set(peer, (this.#inFlight.get(peer) ?? 0) + 1);
    try {
      const options = { timeoutMs: wantTimeoutMs, signal, repair: this.#pacingOf(job) };
      const outcome = await this.#options.exchange.want(peer, job.block.cid, options);
      return outcome.ok ? outcome.bytes : undefined;
    } finally {
      const left = (this.#inFlight.get(peer) ?? 1) - 1;
      if (left > 0) this.#inFlight.set(peer, left);
      else this.#inFlight.delete(peer);
    }
  }

  /** Stores a whole block, or this node's shard of it. @returns false when the store is full */
  async #keep(block: WantedBlock, whole: Uint8Array): Promise<boolean> {
    const { references, store, ring } = this.#options;
    const { cid, kind } = block;
    const failed = () => this.#failed(cid, { lost: false });
    const bytes = blockFor(ring, { id: cid, leaf: whole }, ring.self)?.bytes;
    if (bytes === undefined) {
      failed(); // this node has no point yet
      return true;
    }
    try {
      const outcome = await store.put(cid, bytes, kind);
      if (!outcome.ok) {
        failed();
        return false;
      }
      references.stored(cid);
      if (!outcome.fresh) return true;
      const { blocks, bytes: before } = this.#counts;
      this.#counts = { blocks: blocks + 1, bytes: before + bytes.length };
      return true;
    } catch (error) {
      if (!hasCode(error, "busy")) throw error;
      failed();
      return true;
    }
  }

  #progress(): string {
    const { missing } = this.#options.references;
    const { blocks, bytes } = this.#counts;
    const left = missing === 0 ? "none wanted" : `${missing} wanted`;
    return `${left}, ${counted(blocks, "block")} (${formatSize(bytes)}) restored` +
      this.#pace.describe({ now: this.#options.clock.now(), done: blocks, left: missing });
  }
}

/** The bytes that the repair of a block downloads; an estimate if its size is unknown. */
function transferBytes({ cid, bytes }: WantedBlock): number {
  return bytes > 0 ? bytes * needOf(cid) : blockBytesMax / 4;
}
