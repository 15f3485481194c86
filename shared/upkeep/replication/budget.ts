// Limits the speed of repair with a token bucket in bytes. The bucket may go into debt by one
// block, so that a large block still passes. Repair then waits until the debt is paid, so the
// average rate holds. Pushes and pulls lower the rate while they run, but never stop repair.

/** Bytes a second for repair: normally, and while pushes and pulls run here. */
export interface BudgetRates {
  readonly bytesPerSecond: number;
  readonly busyBytesPerSecond: number;
}

/** After a rest, the bytes of a tenth of a second may pass at once. */
const burstSeconds = 0.1;

/** A token bucket. Times are ms and may jump; a jump back adds nothing. */
export class Budget {
  readonly #rates: BudgetRates;
  #bytes = 0;
  #at: number | undefined;

  constructor(rates: BudgetRates) {
    this.#rates = rates;
  }

  /**
   * Milliseconds until bytes may pass; 0 when they may pass now.
   * @param busy whether pushes or pulls run @throws never
   */
  waitMs(now: number, busy: boolean): number {
    const rate = this.#rate(busy);
    if (rate === Infinity) return 0;
    this.#refill(now, rate);
    return this.#bytes > 0 ? 0 : Math.ceil((1 - this.#bytes) / rate * 1_000);
  }

  /** Counts bytes that pass now. @throws never */
  take(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Returns bytes that were taken but did not pass. @throws never */
  giveBack(bytes: number): void {
    this.#bytes += bytes;
  }

  #rate(busy: boolean): number {
    const { bytesPerSecond, busyBytesPerSecond } = this.#rates;
    const rate = busy ? Math.min(bytesPerSecond, busyBytesPerSecond) : bytesPerSecond;
    // Bytes that passed without a limit are no debt.
    if (rate === Infinity) this.#bytes = 0;
    return rate;
  }

  #refill(now: number, rate: number): void {
    const passed = this.#at === undefined ? 1_000 : Math.max(0, now - this.#at);
    this.#at = now;
    this.#bytes = Math.min(rate * burstSeconds, this.#bytes + rate * passed / 1_000);
  }
}
