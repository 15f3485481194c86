// Detects a database that has outgrown the page cache of a hard disk, by the time that its reads
// spend waiting. Health then recommends an SSD.

import { MiB } from "../../../shared/base/limits.ts";

/** A smaller database is prefetched within seconds, so its waits have another cause. */
const databaseBytesMin = 512 * MiB;
/** The database is slow if its reads wait this long in one period. */
const slowMs = 180_000;
const periodMs = 3_600_000;
/** A longer wait is probably a disk that spins up, or a suspended machine. */
const waitMsMax = 500;
/** The finding outlasts a quiet night, so that it is not reported anew each morning. */
const rememberedMs = 24 * periodMs;

/** The recent page cache misses of one database. */
export class SeekWaits {
  readonly #now: () => number;
  #period = { beganAt: -Infinity, waitedMs: 0 };
  #slowAt = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Whether reads have waited long enough, within the last day, to slow the node down. */
  get areLong(): boolean {
    return this.#now() - this.#slowAt < rememberedMs;
  }

  /** Records a read that waited for a hard disk. */
  record({ tookMs, fileBytes }: { readonly tookMs: number; readonly fileBytes: number }): void {
    if (fileBytes < databaseBytesMin) return;
    const now = this.#now();
    if (now - this.#period.beganAt > periodMs) this.#period = { beganAt: now, waitedMs: 0 };
    this.#period.waitedMs += Math.min(tookMs, waitMsMax);
    if (this.#period.waitedMs >= slowMs) this.#slowAt = now;
  }
}
