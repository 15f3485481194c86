// Measures the pace of a transfer of many files, for its time left. Small files are limited by
// their number and large ones by their bytes, so a rate in bytes alone swings by a factor of 100.
//
// Work is counted in bytes, and each file adds a fixed amount. That amount depends on the network
// and the disks, so the pace tries several, and takes the one that makes the past rate steadiest.

import { KiB } from "./limits.ts";

/** From 4 KiB, as on a slow uplink, to 1 MiB, as on a fast LAN. */
const fileCosts = Array.from({ length: 9 }, (_, power) => 4 * KiB * 2 ** power);
const usualFileCost = 128 * KiB;
/** How much steadier each doubling or halving of the usual cost must make the rate. */
const costPenalty = 0.01;
/** Long enough to span several batches of files. */
const sampleMs = 2_000;
/** A sample this old weighs e times less in the rate than a new one. */
const smoothingMs = 30_000;

/** An amount of bytes, and of files. */
export interface Work {
  readonly bytes: number;
  readonly files: number;
}

/** The pace of one transfer. Times are milliseconds of a steady clock. */
export class WorkPace {
  /** For each cost, the sums over all samples of the work, and of the work times its rate. */
  readonly #fits = fileCosts.map((cost) => ({ cost, work: 0, weighted: 0 }));
  readonly #startedAt: number;
  #sampledAt: number;
  #pending = { bytes: 0, files: 0 };
  #recent = { bytes: 0, files: 0, ms: 0 };

  constructor(now: number) {
    this.#startedAt = this.#sampledAt = now;
  }

  /** Counts work that was just done. */
  add({ bytes, files }: Work, now: number): void {
    this.#pending.bytes += bytes;
    this.#pending.files += files;
    const ms = now - this.#sampledAt;
    if (ms < sampleMs) return;
    for (const fit of this.#fits) {
      const work = this.#pending.bytes + fit.cost * this.#pending.files;
      fit.work += work;
      fit.weighted += work * work / ms;
    }
    this.#recent = this.#recentAt(now);
    [this.#sampledAt, this.#pending] = [now, { bytes: 0, files: 0 }];
  }

  /** The work that is left, and its rate, in one unit. */
  estimate(left: Work, now: number): { readonly amount: number; readonly perSecond: number } {
    const cost = this.#fileCost();
    const { bytes, files, ms } = this.#recentAt(now);
    const perSecond = ms > 0 ? (bytes + cost * files) / ms * 1_000 : 0;
    return { amount: Math.max(0, left.bytes) + cost * left.files, perSecond };
  }

  #recentAt(now: number): Work & { readonly ms: number } {
    const ms = now - this.#sampledAt;
    const kept = Math.exp(-ms / smoothingMs);
    return {
      bytes: kept * this.#recent.bytes + this.#pending.bytes,
      files: kept * this.#recent.files + this.#pending.files,
      ms: kept * this.#recent.ms + ms,
    };
  }

  #fileCost(): number {
    let best = { cost: usualFileCost, score: Infinity };
    for (const { cost, work, weighted } of this.#fits) {
      // This is 1 for a constant rate, and grows with the rate's variance.
      const spread = weighted * (this.#sampledAt - this.#startedAt) / work ** 2;
      const score = spread + costPenalty * Math.abs(Math.log2(cost / usualFileCost));
      if (score < best.score) best = { cost, score };
    }
    return best.cost;
  }
}
