// Removes blocks that no file references.
//
//   worker   removes a block that was unreferenced and untouched for `keepMs`
//   now()    removes unreferenced blocks at once, except those that a running push may need
//
// Invariants: a block goes only if its last touch was before all writes were settled
// (settlement.ts). A whole walk must have begun after that and have read every inner block. The
// node must be writable, its catalog complete, and the slot not promised to another node
// (trim_rule.ts). A lease renewed meanwhile saves the block in the store itself (removeUntouched).
// Nothing goes while blocks may have lost their names without a delete (brake.ts).

import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { collectPageBlocks, sweepEveryMs, unreferencedMax } from "../../../shared/base/limits.ts";
import type { HeldBlock, VerifiableStore } from "../../../shared/blocks/block_store.ts";
import { judgeBlock } from "../../../shared/replication/plan.ts";
import type { SlotHolds } from "../../../shared/replication/trim_rule.ts";
import { slotOfCid } from "../../../shared/ring/slot.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { Brake } from "./brake.ts";
import type { ReferenceSweep, WholeWalk } from "./reference_sweep.ts";
import type { References } from "./references.ts";
import { settledBefore, type SettlementPorts } from "./settlement.ts";
import type { StepReport, Workers } from "../../platform/work/workers.ts";
import { heldPages } from "./held_blocks.ts";

export interface CollectOptions extends SettlementPorts {
  readonly store: VerifiableStore;
  readonly references: References;
  readonly sweep: Pick<ReferenceSweep, "whole" | "request" | "untilWhole" | "outdated">;
  readonly holds: SlotHolds;
  readonly workers: Pick<Workers, "start">;
  readonly clock: Clock;
  readonly monotonic: () => number;
  readonly keepMs: number;
  readonly writable: () => boolean;
  /** Whether the catalog was emptied and may still lack files that the registers have. */
  readonly rebuilding: () => boolean;
  readonly brake: Brake;
  /** How many live records the catalog has. */
  readonly records: () => number;
}

/** What a collection removed. */
export interface Collected {
  readonly blocks: number;
  readonly freedBytes: number;
}

const everyMsMax = 60_000;
const everyMsMin = 1_000;

/** Removes unreferenced blocks, in a loop or on demand. */
export class Collector {
  readonly #options: CollectOptions;
  /** Unreferenced blocks, and when a walk first found them unreferenced. */
  readonly #since = new Map<Cid, number>();
  #pass = -1;
  /** The last walk that the brake has judged. */
  #judged = -1;
  /** All writes before this time are settled. Only this walk or a later one may use it. */
  #settled: { readonly before: number; readonly pass: number } | undefined;
  /** The walk that the brake waits for, and the records when it was requested. */
  #awaited: { readonly pass: number; readonly records: number } | undefined;
  #total: Collected = { blocks: 0, freedBytes: 0 };

  constructor(options: CollectOptions) {
    this.#options = options;
  }

  start(): void {
    const step = (signal: AbortSignal) => this.#step(signal);
    this.#options.workers.start({ name: "collector", everyMs: everyMsMin, step });
  }

  /**
   * Removes all unreferenced blocks now, except those that a running push may need.
   * @throws {SkyringError} read_only, unavailable (a member or an inner block is missing), conflict
   * (the brake)
   */
  async now(signal?: AbortSignal): Promise<Collected> {
    const { sweep, writable } = this.#options;
    if (!writable()) {
      throw new SkyringError("read_only", "Cannot collect: this node is not writable now", {
        retriable: true,
      });
    }
    if (this.#options.rebuilding()) {
      const text = "Cannot collect: this node is still rebuilding its catalog";
      throw new SkyringError("unavailable", text, { retriable: true });
    }
    const touchedBefore = await settledBefore(this.#options, signal);
    const walk = await sweep.untilWhole(sweep.request(), signal);
    if (walk.unknownFiles > 0) {
      throw new SkyringError(
        "unavailable",
        `Cannot collect: inner blocks of ${walk.unknownFiles} files are missing`,
        { data: { files: walk.unknownFiles }, retriable: true },
      );
    }
    this.#options.brake.countNames();
    if (await this.#isBraked(walk, signal)) {
      const text = `Cannot collect: ${this.#options.brake.waits()?.reason}. ` +
        "Copy them out with skyring rescue, or delete them with skyring collect --force";
      throw new SkyringError("conflict", text);
    }
    await this.#options.brake.note(this.#options.records());
    return await this.#collect(walk, { touchedBefore, isDue: () => true, signal });
  }

  #hasAllNames(): boolean {
    return !this.#options.rebuilding() && this.#options.quietMs() !== undefined;
  }

  /** Lets the brake judge a walk, if it has a doubt. */
  async #isBraked(walk: WholeWalk, signal: AbortSignal | undefined): Promise<boolean> {
    const { brake, store, references, clock } = this.#options;
    if (!brake.doubts()) return false;
    const [held, unreferenced] = [{ blocks: 0, bytes: 0 }, { blocks: 0, bytes: 0 }];
    for (const page of heldPages(store, collectPageBlocks)) {
      for (const { cid, bytes } of page) {
        const isUsed = judgeBlock(references.factsOf(cid)) !== "unreferenced";
        for (const sum of isUsed ? [held] : [held, unreferenced]) {
          sum.blocks++;
          sum.bytes += bytes;
        }
      }
      await clock.sleep(0, signal);
      signal?.throwIfAborted();
    }
    this.#judged = walk.pass;
    return brake.judge({ held, unreferenced });
  }

  /** What the loop does while the brake has a doubt. @returns why it waits, if it still does */
  async #doubt(whole: WholeWalk, signal: AbortSignal): Promise<string | undefined> {
    const { brake, sweep, records } = this.#options;
    if (!this.#hasAllNames()) {
      this.#awaited = undefined;
      return "waiting until this node has checked all its names";
    }
    // Only a walk that began with all names may raise an alarm.
    if (this.#awaited === undefined || this.#awaited.records !== records() && this.#isIdle(whole)) {
      this.#awaited = { pass: sweep.request(), records: records() };
    }
    if (whole.pass >= this.#awaited.pass && whole.pass !== this.#judged) {
      await this.#isBraked(whole, signal);
    }
    if (brake.doubts()) return `waiting because ${brake.waits()?.reason ?? "a walk is not whole"}`;
    this.#awaited = undefined;
    return undefined;
  }

  /** Whether a pause has passed since this walk, so that another one may be asked for. */
  #isIdle(whole: WholeWalk): boolean {
    const { clock, keepMs } = this.#options;
    return clock.now() - whole.startedAt > Math.min(sweepEveryMs, keepMs / 24);
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { sweep, writable, clock, keepMs, brake } = this.#options;
    const { whole } = sweep;
    if (!writable() || whole === undefined) return this.#report("waiting for a whole walk");
    if (this.#options.rebuilding()) return this.#report("waiting until the catalog is rebuilt");
    if (whole.unknownFiles > 0) {
      return this.#report(`inner blocks of ${whole.unknownFiles} files are missing`);
    }
    const waits = brake.doubts() ? await this.#doubt(whole, signal) : undefined;
    if (waits !== undefined) return this.#report(waits);
    await brake.note(this.#options.records());
    if (whole.pass === this.#pass) return await this.#ask(whole, signal);
    await this.#noteSince(whole, signal);
    const settled = this.#settled;
    if (settled !== undefined && whole.pass >= settled.pass) {
      const touchedBefore = Math.min(clock.now() - keepMs, settled.before);
      const isDue = (cid: Cid) => clock.now() - (this.#since.get(cid) ?? Infinity) >= keepMs;
      this.#settled = undefined;
      brake.countNames();
      await this.#collect(whole, { touchedBefore, isDue, signal });
    }
    this.#pass = whole.pass;
    return this.#report(`${this.#since.size} unreferenced`);
  }

  /** Requests the next walk: to remove blocks that are due, or to find unreferenced ones. */
  async #ask(whole: WholeWalk, signal: AbortSignal): Promise<StepReport> {
    const { sweep, clock } = this.#options;
    if (this.#settled === undefined && this.#isDue(clock.now())) {
      try {
        const before = await settledBefore(this.#options, signal);
        this.#settled = { before, pass: sweep.request() };
      } catch (error) {
        if (!(error instanceof SkyringError)) throw error;
        return this.#report(messageOf(error)); // asked again at the next turn
      }
    } else if (this.#isIdle(whole) && sweep.outdated) {
      sweep.request();
    }
    return this.#report(`${this.#since.size} unreferenced`);
  }

  /** Whether some block has been unreferenced for the keep time. */
  #isDue(now: number): boolean {
    for (const at of this.#since.values()) if (now - at >= this.#options.keepMs) return true;
    return false;
  }

  /** Starts the keep time of newly unreferenced blocks, and forgets blocks that are used again. */
  async #noteSince(walk: WholeWalk, signal: AbortSignal): Promise<void> {
    const { references, clock } = this.#options;
    const now = clock.now();
    let seen = 0;
    for (const cid of this.#since.keys()) {
      if (++seen % collectPageBlocks === 0) await clock.sleep(0, signal);
      if (judgeBlock(references.factsOf(cid)) !== "unreferenced") this.#since.delete(cid);
    }
    for (const page of heldPages(this.#options.store, collectPageBlocks)) {
      for (const held of page) {
        if (this.#since.size >= unreferencedMax) return;
        if (!this.#since.has(held.cid) && this.#isUnreferenced(held, walk)) {
          this.#since.set(held.cid, now);
        }
      }
      await clock.sleep(0, signal);
      signal.throwIfAborted();
    }
  }

  /** A walk can judge only blocks that were there before it began. */
  #isUnreferenced({ cid, touchedAt }: HeldBlock, walk: WholeWalk): boolean {
    return touchedAt < walk.startedAt &&
      judgeBlock(this.#options.references.factsOf(cid)) === "unreferenced";
  }

  async #collect(
    walk: WholeWalk,
    rule: {
      readonly touchedBefore: number;
      readonly isDue: (cid: Cid) => boolean;
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<Collected> {
    const { store, holds, monotonic, clock } = this.#options;
    const touchedBefore = Math.min(rule.touchedBefore, walk.startedAt);
    let [blocks, freedBytes] = [0, 0];
    for (const page of heldPages(store, collectPageBlocks)) {
      for (const held of page) {
        rule.signal?.throwIfAborted();
        const { cid, bytes } = held;
        const due = this.#isUnreferenced(held, walk) && rule.isDue(cid);
        if (!due || !this.#mayRemove() || holds.isHeld(slotOfCid(cid), monotonic())) continue;
        if (!await store.removeUntouched(cid, touchedBefore)) continue;
        this.#since.delete(cid);
        blocks++;
        freedBytes += bytes;
      }
      await clock.sleep(0, rule.signal);
    }
    const { blocks: all, freedBytes: allBytes } = this.#total;
    this.#total = { blocks: all + blocks, freedBytes: allBytes + freedBytes };
    return { blocks, freedBytes };
  }

  #mayRemove(): boolean {
    const { writable, rebuilding, brake } = this.#options;
    return writable() && !rebuilding() && !brake.doubts();
  }

  #report(state: string): StepReport {
    const { blocks, freedBytes } = this.#total;
    const progress = `${state}; ${blocks} blocks (${freedBytes} bytes) removed`;
    const { brake, keepMs } = this.#options;
    // An operator who has just renewed a node should see the brake's verdict soon.
    const isJudging = brake.doubts() && brake.waits() === undefined;
    return { more: false, progress, restMs: isJudging ? 0 : Math.min(everyMsMax, keepMs / 4) };
  }
}
