// Counts the bytes given and taken, in total and per second. It also measures how late the worker's
// timer runs, because a late timer shows that the browser slows the tab down.

const secondsKept = 60;
/** Rates are averages over this many seconds. */
const rateSeconds = 5;
/** A smaller delay is normal for a busy moment. */
const lateMinMs = 1_500;

/** The bytes of one direction. */
class Traffic {
  total = 0;
  /** The bytes in each of the last seconds, oldest first. */
  series: readonly number[] = [];
  #totalAtTick = 0;

  get rate(): number {
    const last = this.series.slice(-rateSeconds);
    return last.length === 0 ? 0 : last.reduce((sum, value) => sum + value, 0) / last.length;
  }

  tick(): void {
    this.series = [...this.series, this.total - this.#totalAtTick].slice(-secondsKept);
    this.#totalAtTick = this.total;
  }
}

/** Counts bytes; call tick() once a second. */
export class Meter {
  readonly taken = new Traffic();
  readonly given = new Traffic();
  #lateMs = 0;
  #tickedAt: number | undefined;

  /** Ends a second. @param now milliseconds of any clock that does not jump */
  tick(now: number): void {
    this.taken.tick();
    this.given.tick();
    const late = this.#tickedAt === undefined ? 0 : now - this.#tickedAt - 1_000;
    this.#tickedAt = now;
    // The value fades, so that one pause does not stay on the page.
    this.#lateMs = Math.max(late > lateMinMs ? late : 0, this.#lateMs * 0.9);
    if (this.#lateMs < lateMinMs / 2) this.#lateMs = 0;
  }

  read() {
    return {
      given: this.given.total,
      taken: this.taken.total,
      givenRate: this.given.rate,
      takenRate: this.taken.rate,
      series: [this.taken.series, this.given.series] as const,
      lateMs: Math.round(this.#lateMs),
    };
  }
}
