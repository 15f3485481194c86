// Removes blocks that no file references. The table of references only names the candidates. A walk
// over the whole catalog, which does not use the table, has the last word (unused_walk.ts).
//
//   worker   removes a block that was unreferenced and untouched for `keepMs`
//   now()    removes unreferenced blocks at once, except those that a running push may need.
//            It tells what it has kept, and the worker removes that as soon as it may
//
// Invariants: a block goes only if its last touch was before all writes were settled
// (settlement.ts). A whole walk must have begun after that and have read every inner block. The
// worker's conditions must hold at every page, and the slot must not be promised to another node
// (trim_rule.ts). A lease renewed meanwhile saves the block in the store itself (removeUntouched).
// Nothing goes while blocks may have lost their names without a delete (brake.ts).

import { counted } from "../../../../shared/base/words.ts";
import { hasCode, messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { collectPageBlocks, sweepEveryMs } from "../../../../shared/base/limits.ts";
import type { VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import type { SlotHolds } from "../../../../shared/upkeep/replication/trim_rule.ts";
import { collectRestMs } from "../../../../shared/upkeep/replication/upkeep_rates.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { Brake } from "./brake.ts";
import { heldPages } from "./held_blocks.ts";
import { dropUnused, type UnusedBlock } from "./references/reference_rows.ts";
import type { ReferenceSweep } from "./references/reference_sweep.ts";
import type { References } from "./references/references.ts";
import { settledBefore, type SettlementPorts } from "./settlement.ts";
import {
  type BlockSource,
  UnusedWalk,
  type UnusedWalkPorts,
  type WalkOptions,
} from "./unused_walk.ts";
import { type RenameTargetPorts, RenameTargets } from "../../names/rename_targets.ts";
import type { Progress } from "../../../../shared/upkeep/admin/job.ts";
import type { ContentLeases } from "./content_leases.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import { SharedWalks } from "./shared_walks.ts";
import { measureUnused } from "./unused_space.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

export interface CollectOptions
  extends SettlementPorts, UnusedWalkPorts, Pick<RenameTargetPorts, "fetchRecord"> {
  readonly store: VerifiableStore;
  readonly references: References;
  readonly sweep: Pick<ReferenceSweep, "isFilled" | "caughtUp" | "unknownFiles" | "watchedSince">;
  readonly holds: SlotHolds;
  readonly leases: Pick<ContentLeases, "since">;
  readonly clock: Clock;
  readonly monotonic: () => number;
  readonly keepMs: number;
  readonly conditions: Conditions;
  readonly brake: Brake;
  /** How many live records the catalog has. */
  readonly records: () => number;
  /** The number of this start. */
  readonly identity: { readonly boot: number };
}

/** What a collection removed. */
export interface Collected {
  readonly blocks: number;
  readonly freedBytes: number;
}

/** The same with the bytes of unreferenced blocks that had to stay for now. */
export interface CollectedNow extends Collected {
  readonly keptBytes: number;
}

const needs = ["isCatalogComplete", "mayDelete", "keepsBlocks"] as const;
/** By then, what was touched or promised before an order is mostly free. */
const followUpMs = 70_000;
const followUpAgainMs = 20_000;
const everyMsMax = 60_000;
const everyMsMin = 1_000;

/** Removes unreferenced blocks, in a loop or on demand. */
export class Collector {
  readonly #options: CollectOptions;
  readonly #walk: UnusedWalk;
  readonly #walks = new SharedWalks<CollectedNow>((...args) => this.#collectNow(...args));
  /** When the loop's last walk ended, and how long the next one waits. */
  #rest = { from: -Infinity, ms: 0 };
  /** When the brake last judged a walk with all names, and the records at that time. */
  #judged: { readonly at: number; readonly records: number } | undefined;
  /** The last order that had to keep blocks: when it came, and when to try them again. */
  #order: { readonly at: number; readonly dueAt: number } | undefined;
  /** Why the loop's last walk failed, if it did. */
  #walkFailure: string | undefined;
  #unreferenced = 0;
  #total: Collected = { blocks: 0, freedBytes: 0 };

  constructor(options: CollectOptions) {
    this.#options = options;
    this.#walk = new UnusedWalk(options);
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal, isDiskResting = false) => this.#step(signal, isDiskResting);
    return {
      name: "collector",
      needs,
      everyMs: everyMsMin,
      overdueMs: () => dailyTaskOverdueMs,
      step,
    };
  }

  /**
   * Removes all unreferenced blocks now, except those that a running push may need.
   * @throws {SkyringError} read_only, unavailable (a member or an inner block is missing, or this
   * node has just started again), conflict (the brake)
   */
  now(
    signal: AbortSignal = new AbortController().signal,
    onProgress: (records: Progress) => void = () => undefined,
  ): Promise<CollectedNow> {
    return this.#walks.join(signal, onProgress);
  }

  /** Measures the blocks that await deletion. @throws {SkyringError} unavailable */
  measureUnused(): ReturnType<typeof measureUnused> {
    return measureUnused({ ...this.#options, rows: this.#options.references.rows });
  }

  async #collectNow(
    signal: AbortSignal,
    onProgress: (records: Progress) => void,
  ): Promise<CollectedNow> {
    const { sweep, brake, references, clock } = this.#options;
    this.#assertConditions();
    const hasJustRestarted = this.#hasJustRestarted();
    using targets = new RenameTargets(this.#options);
    const settledAt = await settledBefore(this.#options, signal);
    const isCurrent = await sweep.caughtUp(signal);
    // On a full disk the table may be unable to follow, and that is when space is needed most.
    const hasAll = isCurrent && sweep.unknownFiles === 0;
    if (!hasAll || references.rows.unusedCount() > 0) await brake.countNames(signal);
    const isListed = hasAll && !brake.doubts();
    if (await this.#isBraked(signal)) {
      const text = `Cannot collect: ${brake.waits()?.reason}. Recover those files with ` +
        "skyring rescue, or delete the blocks with skyring collect --force";
      throw new SkyringError("conflict", text);
    }
    await brake.note(this.#options.records());
    const source = isListed ? this.#unusedBy(Number.MAX_SAFE_INTEGER) : this.#held();
    if (source.count > 0 && hasJustRestarted) {
      const text = "Cannot collect: this node started less than a minute ago";
      throw new SkyringError("unavailable", text, { retriable: true });
    }
    const at = clock.now();
    const total = this.#options.records();
    const onWalked = (done: number): void => onProgress({ done: Math.min(done, total), total });
    const collected = await this.#collect(source, { settledAt, targets, signal, onWalked });
    if (collected.keptBytes > 0) this.#order = { at, dueAt: at + followUpMs };
    return collected;
  }

  /** Lets the brake judge a walk, if it has a doubt. */
  async #isBraked(signal: AbortSignal): Promise<boolean> {
    const { brake, store, clock } = this.#options;
    if (!brake.doubts()) return false;
    const [held, unreferenced] = [{ blocks: 0, bytes: 0 }, { blocks: 0, bytes: 0 }];
    for await (const page of this.#walk.unusedOf(this.#held(), { signal })) {
      unreferenced.blocks += page.length;
      for (const cid of page) unreferenced.bytes += store.sizeOf(cid) ?? 0;
    }
    for (const page of heldPages(store, collectPageBlocks)) {
      held.blocks += page.length;
      for (const { bytes } of page) held.bytes += bytes;
      await clock.sleep(0, signal);
      signal.throwIfAborted();
    }
    return brake.judge({ held, unreferenced });
  }

  /** What the loop does while the brake has a doubt. @returns why it waits, if it still does */
  async #doubt(signal: AbortSignal): Promise<string | undefined> {
    const { brake, records, clock, quietMs } = this.#options;
    // Only a walk that began with all names may raise an alarm.
    if (quietMs() === undefined) {
      this.#judged = undefined;
      return "waiting until this node has verified its list of files";
    }
    const judged = this.#judged;
    const isOutdated = judged?.records !== records() || clock.now() - judged.at >= sweepEveryMs;
    if (judged === undefined || isOutdated && this.#hasRested()) {
      const before = { at: clock.now(), records: records() };
      await this.#withRest(signal, () => this.#isBraked(signal));
      this.#judged = before;
    }
    if (brake.doubts()) return `waiting because ${brake.waits()?.reason ?? "a scan is incomplete"}`;
    this.#judged = undefined;
    return undefined;
  }

  async #step(signal: AbortSignal, isDiskResting: boolean): Promise<StepReport> {
    const { sweep, brake, references } = this.#options;
    if (!sweep.isFilled) return this.#report("waiting until all files are known");
    if (sweep.unknownFiles > 0) {
      return this.#report(`waiting for the block lists of ${counted(sweep.unknownFiles, "file")}`);
    }
    try {
      const waits = brake.doubts() ? await this.#doubt(signal) : undefined;
      if (waits !== undefined) return this.#report(waits);
      await brake.note(this.#options.records());
      await this.#followUp(signal);
      const mayCollect = !isDiskResting || this.#options.store.use().full;
      const outcome = mayCollect ? await this.#collectDue(signal) : {};
      const { rows } = references;
      if (!isDiskResting) this.#unreferenced = await rows.whenCached(() => rows.unusedCount());
      return { ...this.#report(`${this.#unreferenced} unreferenced`), ...outcome };
    } catch (error) {
      if (!hasCode(error, "unavailable", "read_only")) throw error;
      return this.#report(messageOf(error)); // tried again at the next turn
    }
  }

  /** Removes what the last order had to keep. A long push may hold that up for its whole time. */
  async #followUp(signal: AbortSignal): Promise<void> {
    const { clock, brake, references, holds, monotonic } = this.#options;
    const order = this.#order;
    if (order === undefined || clock.now() < order.dueAt) return;
    const waitedMs = clock.now() - order.at;
    const next = this.#order = {
      ...order,
      dueAt: clock.now() + Math.max(followUpAgainMs, waitedMs / 8),
    };
    using targets = new RenameTargets(this.#options);
    const settledAt = await settledBefore(this.#options, signal);
    if (settledAt < order.at) return;
    await brake.countNames(signal);
    await this.#walks.runAlone(
      signal,
      () =>
        this.#collect(this.#unusedBy(order.at), { settledAt, dueBy: order.at, targets, signal }),
    );
    const isHeld = references.rows.unusedBy(order.at, undefined, collectPageBlocks)
      .some(({ cid }) => holds.isHeld(slotOfCid(cid), monotonic()));
    if (this.#order === next && !isHeld) this.#order = undefined;
  }

  /** Removes the blocks whose keep time is over. While there are none, nothing is walked. */
  async #collectDue(signal: AbortSignal): Promise<Pick<StepReport, "completedAt" | "obstacle">> {
    const { sweep, clock, keepMs, brake, references } = this.#options;
    const dueBy = this.#options.trustedNow() - keepMs;
    if (sweep.watchedSince > dueBy) return { completedAt: clock.now() };
    if (this.#hasJustRestarted()) return { obstacle: "the node has just started" };
    if (!this.#hasRested()) {
      const obstacle = this.#walkFailure;
      return obstacle === undefined ? { completedAt: this.#rest.from } : { obstacle };
    }
    const { rows } = references;
    const due = await rows.whenCached(() => rows.unusedBy(dueBy, undefined, 1));
    if (due.length === 0) return { completedAt: clock.now() };
    using targets = new RenameTargets(this.#options);
    const settledAt = await settledBefore(this.#options, signal);
    await this.#withRest(signal, async () => {
      await brake.countNames(signal);
      return await this.#collect(this.#unusedBy(dueBy), { settledAt, dueBy, targets, signal });
    });
    return { completedAt: clock.now() };
  }

  /**
   * Whether promises and content leases from before a restart may still apply. A collection must
   * not even begin then. At the first start, all blocks are too new to go anyway.
   */
  #hasJustRestarted(): boolean {
    const { identity, holds, monotonic } = this.#options;
    return identity.boot > 1 && holds.holdsAll(monotonic());
  }

  #hasRested(): boolean {
    return Math.abs(this.#options.clock.now() - this.#rest.from) >= this.#rest.ms;
  }

  async #withRest(signal: AbortSignal, walk: () => Promise<unknown>): Promise<void> {
    const { clock, monotonic, keepMs } = this.#options;
    const began = monotonic();
    try {
      await this.#walks.runAlone(signal, walk);
      this.#walkFailure = undefined;
    } catch (error) {
      this.#walkFailure = messageOf(error);
      throw error;
    } finally {
      this.#rest = { from: clock.now(), ms: collectRestMs(monotonic() - began, keepMs) };
    }
  }

  #held(): BlockSource {
    const { store } = this.#options;
    return {
      count: store.use().blocks,
      pages: () => heldPages(store, collectPageBlocks).map((page) => page.map(({ cid }) => cid)),
    };
  }

  /** Blocks that the table has had as unused since a time. A block leaves it when a file has it. */
  #unusedBy(time: number): BlockSource {
    const { rows } = this.#options.references;
    function* pages(): Generator<Cid[]> {
      let after: UnusedBlock | undefined;
      do {
        const page = rows.unusedBy(time, after, collectPageBlocks);
        yield page.map(({ cid }) => cid);
        after = page[collectPageBlocks - 1];
      } while (after !== undefined);
    }
    return { count: rows.unusedCount(), pages };
  }

  async #collect(
    source: BlockSource,
    { settledAt, dueBy = settledAt, ...options }: WalkOptions & {
      readonly settledAt: number;
      /** Blocks that were touched since then are left for a later collection. */
      readonly dueBy?: number;
      readonly targets: RenameTargets;
    },
  ): Promise<CollectedNow> {
    const { store, references, brake } = this.#options;
    let [blocks, freedBytes, keptBytes] = [0, 0, 0];
    const touchedBefore = Math.min(settledAt, dueBy);
    const walk: WalkOptions = {
      ...options,
      leased: () => this.#options.leases.since(settledAt),
      onLeased: (cid) => keptBytes += store.sizeOf(cid) ?? 0,
    };
    if (brake.doubts()) throw namesInDoubt();
    for await (const unused of this.#walk.unusedOf(source, walk)) {
      await brake.counted();
      if (brake.doubts()) throw namesInDoubt();
      this.#assertConditions();
      const gone: Cid[] = [];
      // Removals that begin together share a commit.
      await Promise.all(
        unused.filter((cid) => this.#mayRemove(cid)).map(async (cid) => {
          const bytes = store.sizeOf(cid);
          if (bytes !== undefined && !await store.removeUntouched(cid, touchedBefore)) return;
          gone.push(cid);
          if (bytes === undefined) return;
          references.recheck(cid); // a file that came during the commit may want it again
          [blocks, freedBytes] = [blocks + 1, freedBytes + bytes];
          this.#total = {
            blocks: this.#total.blocks + 1,
            freedBytes: this.#total.freedBytes + bytes,
          };
        }),
      );
      for (const cid of unused) keptBytes += store.sizeOf(cid) ?? 0;
      await undefinedIf("unavailable", references.commit(gone.map(dropUnused)));
    }
    return { blocks, freedBytes, keptBytes };
  }

  /** @throws {SkyringError} unavailable while the catalog is rebuilt; read_only */
  #assertConditions(): void {
    const missing = this.#options.conditions.missing(needs);
    if (missing === undefined) return;
    const code = missing.name === "isCatalogComplete" ? "unavailable" : "read_only";
    // collectAll() puts the node's name in place of "this node".
    const text = `Cannot collect: this node is waiting, because ${missing.reason}`;
    throw new SkyringError(code, text, { retriable: true });
  }

  #mayRemove(cid: Cid): boolean {
    const { holds, monotonic } = this.#options;
    return !holds.isHeld(slotOfCid(cid), monotonic());
  }

  #report(state: string): StepReport {
    const { blocks, freedBytes } = this.#total;
    const progress = `${state}; ${counted(blocks, "block")} (${formatSize(freedBytes)}) removed`;
    const { brake, keepMs } = this.#options;
    // An operator who has just renewed a node should see the brake's verdict soon.
    const isJudging = brake.doubts() && brake.waits() === undefined;
    const dueInMs = (this.#order?.dueAt ?? Infinity) - this.#options.clock.now();
    return {
      more: false,
      progress,
      obstacle: state,
      restMs: isJudging ? 0 : Math.min(everyMsMax, keepMs / 4, dueInMs),
    };
  }
}

function namesInDoubt(): SkyringError {
  const text = "Cannot collect: this node must verify its list of files first; try again later";
  return new SkyringError("unavailable", text, { retriable: true });
}
