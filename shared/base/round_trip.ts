// Estimates a round-trip time from samples, as TCP does for its retransmission timer. The recent
// minimum approximates the distance, so any time above it was spent in queues.
// Source: RFC 6298, section 2; the base delay of LEDBAT, RFC 6817.

/** An estimate of the round trip to one peer. */
export interface RoundTrip {
  /** The smallest sample of the last 10 to 20 minutes. */
  readonly minMs: number;
  readonly smoothedMs: number;
  /** The mean deviation of the samples from `smoothedMs`. */
  readonly variationMs: number;
  readonly latestMs: number;
  /** The minimum of the last three samples, which filters out spikes; 0 until there are three. */
  readonly floorMs: number;
  /** Nearly all responses arrive within this time. Use it to retry or hedge, never to fail. */
  readonly timeoutMs: number;
  /** Whether the minimum round-trip time is too high for the peer to be on the same LAN. */
  readonly isDistant: boolean;
}

const smoothedWeight = 1 / 8;
const variationWeight = 1 / 4;
const minimumWindowMs = 10 * 60_000;
const distantMsMin = 10;

/** Turns samples into an estimate. Times are milliseconds of one monotonic clock. */
export class RoundTripEstimator {
  #current: RoundTrip | undefined;
  #secondLatestMs = 0;
  #window = { since: -Infinity, minMs: Infinity, previousMinMs: Infinity };

  /** The current round-trip estimate; undefined before the first sample. */
  get current(): RoundTrip | undefined {
    return this.#current;
  }

  add({ sampleMs, now }: { readonly sampleMs: number; readonly now: number }): void {
    if (now - this.#window.since >= minimumWindowMs) {
      this.#window = { since: now, minMs: Infinity, previousMinMs: this.#window.minMs };
    }
    this.#window.minMs = Math.min(this.#window.minMs, sampleMs);
    const minMs = Math.min(this.#window.minMs, this.#window.previousMinMs);
    const before = this.#current ?? { smoothedMs: sampleMs, variationMs: sampleMs / 2 };
    const errorMs = sampleMs - before.smoothedMs;
    const smoothedMs = before.smoothedMs + smoothedWeight * errorMs;
    const variationMs = before.variationMs +
      variationWeight * (Math.abs(errorMs) - before.variationMs);
    const previousMs = this.#current?.latestMs ?? 0;
    const floorMs = Math.min(sampleMs, previousMs, this.#secondLatestMs);
    this.#secondLatestMs = previousMs;
    this.#current = {
      minMs,
      smoothedMs,
      variationMs,
      latestMs: sampleMs,
      floorMs,
      timeoutMs: smoothedMs + 4 * variationMs,
      isDistant: minMs >= distantMsMin,
    };
  }
}
