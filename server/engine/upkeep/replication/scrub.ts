// Reads every block back at a set pace and compares it with its CID. A bad block goes to
// quarantine, and repair fetches it again. A pass begins each week, and follows the order of the
// disk. Blocks are only appended, so it always reads the one that was verified longest ago.
//
// Only the pass's position is saved, so that it resumes after a restart. A time for each block
// would cost a large node a seek and a written page per block.
//
// A full check (full_check.ts) skips nothing, and goes as fast as the disk allows. The node that
// runs it asks for one step after the other, so nothing of it is kept here.

import { formatDuration } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { blockTimeAheadMsMax } from "../../../../shared/base/disk_limits.ts";
import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  chunkBytesDefault,
  collectPageBlocks,
  compactBusyBytesPerSecond,
  MiB,
  scrubAgainMs,
} from "../../../../shared/base/limits.ts";
import type {
  BlockAtPlace,
  ScrubState,
  VerifiableStore,
} from "../../../../shared/blocks/block_store.ts";
import type { ReadStep, SweepStep } from "../../../../shared/upkeep/replication/repair_message.ts";
import {
  scrubOverdueMs,
  scrubPauseMs,
  scrubPeriodDays,
} from "../../../../shared/upkeep/replication/upkeep_rates.ts";
import type { BufferPool } from "../../blocks/buffer_pool.ts";
import { isIntact } from "../../blocks/store/verified_store.ts";
import type { Activity } from "../../files/activity.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { TimeFile } from "../../../platform/disk/time_file.ts";
import { loadPageByPlace } from "./held_blocks.ts";

export interface ScrubOptions {
  /** Must report quarantined blocks (repair_service.ts), so that repair fetches them again. */
  readonly store: VerifiableStore;
  readonly checkMark: TimeFile;
  readonly buffers?: BufferPool;
  /** Compares an intact shard with the others of its leaf, if that is this node's task. */
  readonly checkShards?: (id: Cid) => Promise<{ readonly bad: number; readonly bytes: number }>;
  readonly activity: Pick<Activity, "busy">;
  readonly clock: Clock;
}

const everyMs = 60_000;
/** After so many blocks, other work gets its turn. */
const stepBlocks = 16;
/** After so many bytes or blocks, the results are saved, and the loop pauses. */
const stepBytes = 16 * MiB;
const readBlocksMax = 64;
/**
 * A pass reads about this many blocks as a download would, which also checks their rows and renews
 * their checksums. That costs seeks, so a larger node takes a different share each week.
 */
const lookupsPerPass = 250_000;
/** One step of a full check. Its answer must come well within the time of a request. */
const readStepMs = 1_000;

/** The loop that reads blocks back. */
export class Scrub {
  readonly #options: ScrubOptions;
  /** Undefined before the first step. */
  #state: ScrubState | undefined;
  /** The steps of the current pass since this start, for an estimate of the remaining time. */
  #pace = { blocks: 0, ms: 0 };
  #uptimeShare = 1;
  #read = 0;
  #bad = 0;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  worker(): WorkerOptions {
    const step: WorkerOptions["step"] = async (signal, isDiskResting, task) => {
      this.#uptimeShare = task?.uptimeShare ?? 1;
      const report = await this.#step(signal, isDiskResting ?? false);
      return { ...report, completedAt: this.#state?.endedAt };
    };
    const overdueMs = (): number => scrubOverdueMs(this.report().periodDays);
    return { name: "scrubber", needs: [], everyMs, overdueMs, step };
  }

  /** When the last check of all blocks ended, and within how many days each block is verified. */
  report(): { readonly lastAt: number | null; readonly periodDays: number } {
    const { checkMark, store } = this.#options;
    return {
      lastAt: checkMark.lastAt(),
      periodDays: scrubPeriodDays(store.use(), this.#uptimeShare),
    };
  }

  /** One step of a full check: reads the next blocks after a CID. @throws as the store */
  async readAfter(after: Cid | null): Promise<ReadStep> {
    const { store } = this.#options;
    await store.preload?.([after ?? undefined], (from) => store.list(from, collectPageBlocks));
    const step = await this.#readStep(store.list(after ?? undefined, collectPageBlocks));
    return { ...step, next: step.next?.cid ?? null };
  }

  /** The same in disk order, without a seek per block. It misses blocks stored a moment ago. */
  async scanAfter(after: string | null, damaged?: Cid[]): Promise<ReadStep<string>> {
    const { store } = this.#options;
    const page = await loadPageByPlace(store, {
      after: after ?? undefined,
      limit: collectPageBlocks,
    });
    const verifyInPlace = (block: BlockAtPlace) => store.verifyInPlace?.(block);
    const step = await this.#readStep(page, { verifyInPlace, damaged });
    return { ...step, next: step.next?.place ?? null };
  }

  /** The same for a node that is about to give up its own copies. @throws as the store */
  async sweepAfter(after: string | null): Promise<SweepStep> {
    const damaged: Cid[] = [];
    const { next, read, held } = await this.scanAfter(after, damaged);
    return { next, read: read.blocks, held: held.blocks, damaged };
  }

  /**
   * Reads blocks for a node that is about to give up its own copies, until the step's time is over.
   * @returns for each block that was read, whether this node holds it intact @throws as the store
   */
  async verifyFirst(cids: readonly Cid[]): Promise<boolean[]> {
    const { store, clock } = this.#options;
    const began = clock.now();
    const intact: boolean[] = [];
    for (const cid of cids) {
      intact.push(await this.#check(cid) === "good");
      await this.#yieldAfter({ blocks: intact.length, size: store.sizeOf(cid) ?? 0 });
      if (Math.abs(clock.now() - began) >= readStepMs) break;
    }
    return intact;
  }

  /** Hashing blocks the event loop, so this yields to requests after each large block. */
  async #yieldAfter({ blocks, size }: Record<"blocks" | "size", number>): Promise<void> {
    const { clock, activity } = this.#options;
    if (size < chunkBytesDefault && blocks % stepBlocks !== 0) return;
    await clock.sleep(activity.busy ? size / compactBusyBytesPerSecond * 1_000 : 0);
  }

  async #readStep<Block extends { readonly cid: Cid }>(
    page: readonly Block[],
    { verifyInPlace, damaged }: {
      readonly verifyInPlace?: (block: Block) => Promise<number | undefined> | undefined;
      /** Collects the blocks that fail their check. */
      readonly damaged?: Cid[] | undefined;
    } = {},
  ): Promise<ReadStep<Block>> {
    const { store, clock, checkMark } = this.#options;
    const began = clock.now();
    const read = { blocks: 0, bytes: 0 };
    let bad = 0;
    const verified: Cid[] = [];
    for (const block of page) {
      const intactBytes = await verifyInPlace?.(block);
      const size = intactBytes ?? store.sizeOf(block.cid) ?? 0;
      const verdict = intactBytes === undefined ? await this.#check(block.cid) : "good";
      if (verdict === "good" && intactBytes === undefined) verified.push(block.cid);
      if (verdict === "bad") {
        bad++;
        damaged?.push(block.cid);
      }
      if (verdict === "good") bad += (await this.#options.checkShards?.(block.cid))?.bad ?? 0;
      read.blocks++;
      read.bytes += size;
      await this.#yieldAfter({ blocks: read.blocks, size });
      if (Math.abs(clock.now() - began) >= readStepMs) break;
    }
    // A full disk must not keep anybody from checking it.
    await undefinedIf("metadata_full", store.markVerified(verified));
    const isEnd = read.blocks === page.length && page.length < collectPageBlocks;
    if (isEnd) {
      await this.#save(betweenPasses({ beganAt: clock.now(), endedAt: clock.now() }));
      await checkMark.note(clock.now());
    }
    const { blocks, blockBytes: bytes } = store.use();
    const next = isEnd ? null : page[read.blocks - 1] ?? null;
    return { next, read, held: { blocks, bytes }, bad };
  }

  /** Whether a verification at this time still counts. */
  #isRecent(at: number): boolean {
    const ageMs = this.#options.clock.now() - at;
    return ageMs < scrubAgainMs && ageMs > -blockTimeAheadMsMax;
  }

  async #step(signal: AbortSignal, isDiskResting: boolean): Promise<StepReport> {
    const { store, clock, activity, checkMark } = this.#options;
    let state = this.#state ??= await this.#load();
    if (state.blocksLeft === 0) {
      if (isDiskResting || this.#isRecent(state.beganAt)) {
        return { more: false, progress: this.#progress(state) };
      }
      // Later blocks are appended behind these, so the pass ends even during endless uploads.
      const { blocks } = store.use();
      state = { ...state, beganAt: clock.now(), blocks, blocksLeft: blocks, after: null };
      this.#pace = { blocks: 0, ms: 0 };
    }
    const stepAt = clock.now();
    const { after, blocksLeft, ...work } = await this.#readNext(state, signal);
    const endedAt = blocksLeft === 0 ? clock.now() : state.endedAt;
    state = { ...state, after, blocksLeft, endedAt };
    await this.#save(state);
    if (blocksLeft === 0 && state.blocks > 0) await checkMark.note(endedAt);
    const isLate = !this.#isRecent(state.beganAt);
    const node = { ...store.use(), isBusy: activity.busy, isDiskResting, isLate };
    await clock.sleep(scrubPauseMs(work, node), signal);
    this.#pace.blocks += work.read;
    // A suspended machine or a changed clock must not distort the estimate.
    this.#pace.ms += Math.min(everyMs, Math.abs(clock.now() - stepAt));
    return { more: blocksLeft > 0 && !signal.aborted, progress: this.#progress(state) };
  }

  /** Verifies the next blocks of a pass. @returns its new position, and the work done */
  async #readNext(
    { after, beganAt, blocks, blocksLeft }: ScrubState,
    signal: AbortSignal,
  ): Promise<Pick<ScrubState, "after" | "blocksLeft"> & Record<"bytes" | "read", number>> {
    const { store } = this.#options;
    const limit = Math.min(readBlocksMax, blocksLeft);
    const page = await loadPageByPlace(store, { after: after ?? undefined, limit });
    const stride = Math.ceil(blocks / lookupsPerPass);
    const week = Math.floor(beganAt / scrubAgainMs);
    let bytes = 0;
    let read = 0;
    for (const block of page) {
      if (signal.aborted || bytes >= stepBytes) break;
      const position = blocks - blocksLeft + read;
      bytes += await this.#verify(block, { looksUp: (position + week) % stride === 0 });
      read++;
    }
    const isEnd = read === page.length && page.length < limit;
    return {
      after: page[read - 1]?.place ?? after,
      blocksLeft: isEnd ? 0 : blocksLeft - read,
      bytes,
      read,
    };
  }

  /** @returns the bytes that were read, including the other shards of the block's leaf */
  async #verify(block: BlockAtPlace, { looksUp }: { readonly looksUp: boolean }): Promise<number> {
    const { store, checkShards } = this.#options;
    let bytes = looksUp ? undefined : await store.verifyInPlace?.(block);
    if (bytes !== undefined) this.#read++;
    else if (await this.#check(block.cid) === "good") bytes = store.sizeOf(block.cid) ?? 0;
    else return 0;
    return bytes + ((await checkShards?.(block.cid))?.bytes ?? 0);
  }

  /**
   * Returns the saved state. A new, upgraded or rebuilt store has none, so its first pass is due a
   * week after the oldest verification in a sample. The first CIDs are a random sample.
   */
  async #load(): Promise<ScrubState> {
    const { store, clock } = this.#options;
    await store.preload?.(
      [store],
      () => store.scrubState() ?? store.list(undefined, collectPageBlocks),
    );
    const saved = store.scrubState();
    if (saved !== undefined) return saved;
    const sample = store.list(undefined, collectPageBlocks);
    const times = sample.map(({ verifiedAt }) => verifiedAt);
    const state = betweenPasses({
      beganAt: times.find((at) => !this.#isRecent(at)) ?? Math.min(clock.now(), ...times),
      // A recovered block has no verification, but it is as old as its lease.
      endedAt: Math.min(clock.now(), ...sample.map((held) => held.verifiedAt || held.touchedAt)),
    });
    // If the sample is not the whole store, each start's sample could miss the old blocks.
    if (sample.length === collectPageBlocks) await this.#save(state);
    return state;
  }

  /** On a full disk, the state lasts only until the next start. */
  async #save(state: ScrubState): Promise<void> {
    this.#state = state;
    await undefinedIf("metadata_full", this.#options.store.saveScrubState(state));
  }

  async #check(cid: Cid): Promise<"good" | "bad" | "removed"> {
    this.#read++;
    try {
      return await isIntact(this.#options, cid) ? "good" : "removed";
    } catch (error) {
      if (!hasCode(error, "corrupt")) throw error;
      this.#bad++; // in quarantine: repair fetches it again
      return "bad";
    }
  }

  #progress({ beganAt, blocks, blocksLeft }: ScrubState): string {
    const totals = `${counted(this.#read, "block")} read back, ${this.#bad} bad`;
    if (blocksLeft === 0) {
      if (!this.#isRecent(beganAt)) return `the next pass is due; ${totals}`;
      return `all verified since ${new Date(beganAt).toISOString()}; ${totals}`;
    }
    const percent = Math.floor(100 * (blocks - blocksLeft) / blocks);
    const minutes = Math.ceil(blocksLeft * this.#pace.ms / Math.max(1, this.#pace.blocks) / 60_000);
    return `${percent} % verified, about ${formatDuration(minutes * 60_000)} left; ${totals}`;
  }
}

function betweenPasses(times: Pick<ScrubState, "beganAt" | "endedAt">): ScrubState {
  return { ...times, blocks: 0, blocksLeft: 0, after: null };
}
