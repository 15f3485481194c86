// Reads every block back at a set pace and compares it with its CID. A bad block goes to
// quarantine, and repair fetches it again. Each round follows the order of the disk and skips
// recently verified blocks, so a restart does not read them twice. The next round begins when the
// oldest verification of the last one is due again: every newer block was verified later.
//
// A start learns that time from the index, in the index's own order, which is far cheaper than a
// round. A saved time would not know of blocks that a recovery or another release has entered.
//
// A full check (full_check.ts) skips nothing, and goes as fast as the disk allows. The node that
// runs it asks for one step after the other, so nothing of it is kept here.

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
import { maintenanceWindowMs } from "../../../../shared/base/maintenance_window.ts";
import type { HeldBlock, VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import type { ReadStep } from "../../../../shared/upkeep/replication/repair_message.ts";
import { scrubPauseMs } from "../../../../shared/upkeep/replication/upkeep_rates.ts";
import type { BufferPool } from "../../blocks/buffer_pool.ts";
import { isIntact } from "../../blocks/store/verified_store.ts";
import type { Activity } from "../../files/activity.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { StepReport, Workers } from "../../../platform/work/workers.ts";
import type { TimeFile } from "../../../platform/disk/time_file.ts";

export interface ScrubOptions {
  /** Must report quarantined blocks (repair_service.ts), so that repair fetches them again. */
  readonly store: VerifiableStore;
  readonly checkMark: TimeFile;
  readonly buffers?: BufferPool;
  /** Compares an intact shard with the others of its leaf, if that is this node's task. */
  readonly checkShards?: (id: Cid) => Promise<{ readonly bad: number; readonly bytes: number }>;
  readonly activity: Pick<Activity, "busy">;
  readonly workers: Pick<Workers, "start">;
  readonly clock: Clock;
}

const everyMs = 60_000;
/** After so many blocks, other work gets its turn. */
const stepBlocks = 16;
/** After so many bytes or blocks, the results are saved, and the loop pauses. */
const stepBytes = 16 * MiB;
const readBlocksMax = 64;
/** One step of a full check. Its answer must come well within the time of a request. */
const readStepMs = 1_000;
/** A page of the index after a start, and the pause that follows it. */
const surveying = { blocks: 2_000, pauseMs: 50 } as const;
/** With writes all week, some block is always due. Each round passes over all, so they wait. */
const roundsApartMs = 24 * 3_600_000 - maintenanceWindowMs;
/** A block that nobody has read for this long means that the scrubber does not keep up. */
const overdueMs = 4 * scrubAgainMs;

/** The loop that reads blocks back. */
export class Scrub {
  readonly #options: ScrubOptions;
  /** How far the index was read since the start; undefined when that has ended. */
  #survey: { readonly after: Cid | undefined; readonly oldest: number } | undefined = {
    after: undefined,
    oldest: Infinity,
  };
  #roundBeganAt = -Infinity;
  /** The place of the last block of this round; undefined before its first. */
  #after: string | undefined;
  /** How many blocks this round has yet to see. Those that came after its start lie behind them. */
  #left = 0;
  /** A step that reads blocks uses only a few rows. */
  #pageBlocks = collectPageBlocks;
  #oldest = Infinity;
  /** The oldest verification of any block in the last round, ms since the epoch. */
  #verifiedSince: number | undefined;
  /** Whether this round has read a block, and the oldest earlier verification that it met. */
  #hasRead = false;
  #oldestMet = Infinity;
  #read = 0;
  #bad = 0;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  start(): void {
    const step = (signal: AbortSignal, isDiskResting = false) => this.#step(signal, isDiskResting);
    this.#options.workers.start({ name: "scrubber", everyMs, step });
  }

  /** When the last check of all blocks ended, and whether some block has waited too long. */
  report(): NonNullable<NodeReport["scrub"]> {
    const { checkMark, clock } = this.#options;
    const lastAt = checkMark.lastAt();
    const since = Math.max(lastAt ?? -Infinity, this.#verifiedSince ?? this.#oldestMet);
    return { lastAt, isOverdue: clock.now() - since > overdueMs };
  }

  /** One step of a full check: reads the next blocks after a CID. @throws as the store */
  async readAfter(after: Cid | null): Promise<ReadStep> {
    const { store, clock, activity, checkMark } = this.#options;
    await store.preload?.([after ?? undefined], (from) => store.list(from, collectPageBlocks));
    const page = store.list(after ?? undefined, collectPageBlocks);
    const began = clock.now();
    const verified: Cid[] = [];
    const read = { blocks: 0, bytes: 0 };
    let bad = 0;
    for (const held of page) {
      const verdict = await this.#check(held);
      if (verdict === "good") verified.push(held.cid);
      if (verdict === "bad") bad++;
      if (verdict === "good") bad += (await this.#options.checkShards?.(held.cid))?.bad ?? 0;
      read.blocks++;
      read.bytes += held.bytes;
      // Hashing blocks the event loop, so yield to requests after each large block.
      const pauseMs = activity.busy ? held.bytes / compactBusyBytesPerSecond * 1_000 : 0;
      if (held.bytes >= chunkBytesDefault || read.blocks % stepBlocks === 0) {
        await clock.sleep(pauseMs);
      }
      if (Math.abs(clock.now() - began) >= readStepMs) break;
    }
    // A full disk must not keep anybody from checking it.
    await undefinedIf("metadata_full", store.markVerified(verified));
    const isEnd = read.blocks === page.length && page.length < collectPageBlocks;
    if (isEnd) await checkMark.note(clock.now());
    const { blocks, blockBytes: bytes } = store.use();
    const next = isEnd ? null : page[read.blocks - 1]?.cid ?? null;
    return { next, read, held: { blocks, bytes }, bad };
  }

  /** Whether a verification at this time still counts. */
  #isRecent(at: number | undefined): boolean {
    const ageMs = this.#options.clock.now() - (at ?? -Infinity);
    return ageMs < scrubAgainMs && ageMs > -blockTimeAheadMsMax;
  }

  async #step(signal: AbortSignal, isDiskResting: boolean): Promise<StepReport> {
    const { store, clock, activity } = this.#options;
    if (await this.#surveyPage()) {
      await clock.sleep(surveying.pauseMs, signal);
      return { more: !signal.aborted, progress: "looking for blocks to verify" };
    }
    if (this.#after === undefined) {
      const rests = Math.abs(clock.now() - this.#roundBeganAt) < roundsApartMs;
      if (rests || isDiskResting || this.#isRecent(this.#verifiedSince)) {
        return { more: false, progress: this.#progress() };
      }
      [this.#left, this.#roundBeganAt] = [store.use().blocks, clock.now()];
    }
    await store.preload?.([this.#after], (after) => store.listByPlace(after, this.#pageBlocks));
    const page = store.listByPlace(this.#after, this.#pageBlocks);
    const verified: Cid[] = [];
    let [bytes, read, seen] = [0, 0, 0];
    for (const held of page) {
      if (signal.aborted || bytes >= stepBytes || read >= readBlocksMax) break;
      this.#after = held.place;
      seen++;
      if (this.#isRecent(held.verifiedAt)) {
        this.#oldest = Math.min(this.#oldest, held.verifiedAt);
        continue;
      }
      [bytes, read] = [bytes + held.bytes, read + 1];
      this.#oldest = Math.min(this.#oldest, clock.now());
      this.#hasRead = true;
      // A block that a start has entered has no verification, but it is as old as its lease.
      this.#oldestMet = Math.min(this.#oldestMet, held.verifiedAt || held.touchedAt);
      if (await this.#check(held) !== "good") continue;
      verified.push(held.cid);
      bytes += (await this.#options.checkShards?.(held.cid))?.bytes ?? 0;
    }
    await store.markVerified(verified);
    this.#left -= seen;
    const ended = this.#left <= 0 || page.length < this.#pageBlocks && seen === page.length;
    this.#pageBlocks = Math.min(collectPageBlocks, 2 * seen + stepBlocks);
    if (ended) await this.#endRound();
    // Even without bytes to wait for, other work gets its turn here.
    const skipped = ended ? 0 : seen - read;
    await clock.sleep(
      scrubPauseMs({ bytes, read, skipped }, {
        ...store.use(),
        isBusy: activity.busy,
        isDiskResting,
      }),
      signal,
    );
    return { more: !ended && !signal.aborted, progress: this.#progress() };
  }

  /** Reads the next page of the index, until a block is due. @returns whether more follow */
  async #surveyPage(): Promise<boolean> {
    if (this.#survey === undefined) return false;
    const { store, clock } = this.#options;
    await store.preload?.(
      [this.#survey.after],
      (after) => store.verifiedSpan(after, surveying.blocks),
    );
    const span = store.verifiedSpan(this.#survey.after, surveying.blocks);
    const oldest = Math.min(this.#survey.oldest, clock.now(), span?.oldest ?? Infinity);
    if (span === undefined) this.#verifiedSince = oldest;
    const goesOn = span !== undefined && this.#isRecent(oldest) && this.#isRecent(span.newest);
    this.#survey = goesOn ? { after: span.last, oldest } : undefined;
    return this.#survey !== undefined;
  }

  async #check({ cid }: HeldBlock): Promise<"good" | "bad" | "removed"> {
    this.#read++;
    try {
      return await isIntact(this.#options, cid) ? "good" : "removed";
    } catch (error) {
      if (!hasCode(error, "corrupt")) throw error;
      this.#bad++; // in quarantine: repair fetches it again
      return "bad";
    }
  }

  async #endRound(): Promise<void> {
    const { clock, checkMark } = this.#options;
    this.#verifiedSince = Math.min(clock.now(), this.#oldest);
    this.#after = undefined;
    this.#oldest = Infinity;
    // A round that found only new blocks has checked nothing.
    if (this.#hasRead) await checkMark.note(clock.now());
    this.#hasRead = false;
  }

  #progress(): string {
    const oldest = this.#verifiedSince === undefined
      ? "first pass in progress"
      : `all verified since ${new Date(this.#verifiedSince).toISOString()}`;
    return `${oldest}; ${counted(this.#read, "block")} read back, ${this.#bad} bad`;
  }
}
