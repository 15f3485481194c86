// How long the syncs of a disk take. A disk that is about to fail often becomes slow first, and
// every change that needs this node's vote waits for it.

/** A hard disk under load needs a tenth of this. */
const slowMs = 500;
/** The fsync duration that separates hard disks, which are always slower, from SSDs. */
const costlyMs = 6;
const costlySamples = 4;
/** One fast fsync marks a disk as an SSD for this long, since a busy SSD has many slow ones too. */
const fastSyncMemoryMs = 2_000;
/** The median of so many syncs counts, so that a few slow ones mean nothing. */
const samplesMax = 9;
const samplesMin = 5;
/** Older syncs say nothing about the disk as it is now. */
const sampleAgeMsMax = 600_000;
/** One sync that has not ended after this long is enough. */
const stalledMs = 10_000;
/** If the process was held up for this share of a sync, its time says nothing about the disk. */
const lateShareMax = 0.2;

/** The last syncs of one disk. */
export class SyncTimes {
  readonly #now: () => number;
  readonly #lateMs: () => number;
  readonly #samples: { readonly endedAt: number; readonly ms: number }[] = [];
  /** When the syncs began that are under way. There is one for each writer at most. */
  readonly #running: number[] = [];
  #lastFastAt = -Infinity;

  /** The arguments are those of an AwakeClock. */
  constructor(now: () => number, lateMs: () => number = () => 0) {
    this.#now = now;
    this.#lateMs = lateMs;
  }

  /** Notes that a sync begins. @returns the function to call at its end */
  begin(): () => void {
    const [began, lateBefore] = [this.#now(), this.#lateMs()];
    this.#running.push(began);
    return () => {
      const endedAt = this.#now();
      this.#running.splice(this.#running.indexOf(began), 1);
      const ms = endedAt - began;
      if (ms < costlyMs) this.#lastFastAt = endedAt;
      if (ms >= slowMs && this.#lateMs() - lateBefore > lateShareMax * ms) return;
      if (this.#samples.push({ endedAt, ms }) > samplesMax) this.#samples.shift();
    };
  }

  /** Whether fsync is so slow that large uploads should buffer more data per fsync. */
  get areCostly(): boolean {
    if (this.#now() - this.#lastFastAt < fastSyncMemoryMs) return false;
    const latest = this.#samples.slice(-costlySamples);
    return latest.length > 0 && latest.every(({ ms }) => ms >= costlyMs);
  }

  /** Whether a sync has been running for longer than a healthy disk needs. */
  readonly isStalled = (): boolean => {
    const [oldest] = this.#running;
    return oldest !== undefined && this.#now() - oldest > slowMs;
  };

  /** The typical time of a sync, rounded to one digit; undefined unless the disk is slow. */
  slowness(): { readonly syncMs: number } | undefined {
    const now = this.#now();
    const waitedMs = now - (this.#running[0] ?? now);
    const times = this.#samples.filter(({ endedAt }) => now - endedAt < sampleAgeMsMax)
      .map(({ ms }) => ms).sort((one, other) => one - other);
    const median = times.length < samplesMin ? 0 : times[(times.length - 1) >> 1] ?? 0;
    const ms = waitedMs >= stalledMs ? waitedMs : median;
    return ms < slowMs ? undefined : { syncMs: Number(ms.toPrecision(1)) };
  }
}
