// Exponential backoff. Callers add jitter themselves, because this layer has no randomness.

/** The first and the longest delay between attempts. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** The delay before the next attempt: `firstMs`, doubled for each earlier retry, up to `maxMs`. */
export function backoffMs(retries: number, { firstMs, maxMs }: Backoff): number {
  // After 1,023 retries the factor is infinite, and zero times that is NaN.
  return firstMs === 0 ? 0 : Math.min(maxMs, firstMs * 2 ** retries);
}
