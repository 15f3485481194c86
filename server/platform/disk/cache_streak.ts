// Decides whether a read may run on the main thread. A read from the page cache is several times
// cheaper there than on another thread, but a miss stops the whole node until the disk answers, and
// Deno cannot ask whether a page is cached.
//
// The saving matters only under load. So reads move to the main thread only during a dense series
// of cache hits. A pause, a miss or a stalled fsync ends the series.

import process from "node:process";

/**
 * Reads move to the main thread after `warmUpHits` consecutive cache hits, or `warmUpMs` of only
 * hits. A gap longer than `pauseMs` restarts the count.
 */
export const streakLimits = { warmUpMs: 200, warmUpHits: 128, pauseMs: 50 } as const;
/** A read faster than this never counts as a cache miss, even if it went to an SSD. */
const seekMs = 3;
/**
 * A read slower than this always counts as a miss, since some file systems report no disk reads.
 */
const stallMs = 100;
const holdOffMsMax = 10_000;

export interface StreakOptions {
  /**
   * Whether a write is waiting for the disk. Even a read from the page cache may then block on the
   * file system's journal.
   */
  readonly isStalled: () => boolean;
  /**
   * Each miss keeps reads off the main thread for this multiple of its duration, and these times
   * add up. Otherwise a series of hits would make a partly cached file look fully cached.
   */
  readonly holdOffFactor?: number;
  readonly now?: () => number;
  /** A counter that grows when this process reads from a disk; NaN if it is unavailable. */
  readonly diskReads?: () => number;
}

/** Tracks the recent reads of one set of files. */
export class CacheStreak {
  readonly #options: Required<StreakOptions>;
  #startedAt = 0;
  #hits = 0;
  #lastAt = -Infinity;
  #diskReads = NaN;
  #heldOffUntil = -Infinity;

  constructor(options: StreakOptions) {
    this.#options = { now: () => performance.now(), diskReads, holdOffFactor: 0, ...options };
  }

  /** Whether the next read may run on the main thread. */
  get isActive(): boolean {
    const isWarm = this.#hits >= streakLimits.warmUpHits ||
      this.#lastAt - this.#startedAt >= streakLimits.warmUpMs;
    if (!isWarm) return false;
    const now = this.#options.now();
    return now - this.#lastAt <= streakLimits.pauseMs && now >= this.#heldOffUntil &&
      !this.#options.isStalled();
  }

  /** Records a finished read on any thread. @returns whether it probably waited for the disk */
  record(tookMs: number): boolean {
    const now = this.#options.now();
    const readsBefore = this.#diskReads;
    // A moderately slow read is a cache miss only if the disk was read; otherwise the CPU was busy.
    const isMiss = tookMs > stallMs ||
      tookMs > seekMs && (this.#diskReads = this.#options.diskReads()) !== readsBefore;
    if (isMiss || now - tookMs - this.#lastAt > streakLimits.pauseMs) {
      [this.#startedAt, this.#hits] = [now, 0];
    } else this.#hits++;
    if (isMiss) {
      const until = Math.max(now, this.#heldOffUntil) + this.#options.holdOffFactor * tookMs;
      this.#heldOffUntil = Math.min(until, now + holdOffMsMax);
    }
    this.#lastAt = now;
    return isMiss;
  }
}

function diskReads(): number {
  return Deno.build.os === "linux" ? process.resourceUsage().fsRead : NaN;
}
