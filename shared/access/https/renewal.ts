// Decides when a certificate is renewed, and when a failed order is retried. All times are
// milliseconds since the epoch.

import { backoffMs } from "../../base/backoff.ts";

/** The period in which a certificate is valid. */
export interface Validity {
  readonly from: number;
  readonly to: number;
}

/** The pool's progress in ordering one certificate. */
export interface OrderState {
  readonly validity: Validity | undefined;
  /** When a node began the running order; null if none is running. */
  readonly claimedAt: number | null;
  /** When the last order succeeded or failed. */
  readonly finishedAt: number;
  /** Consecutive failed orders. */
  readonly failures: number;
}

/** The timeout of one ACME certificate order. */
export const orderMsMax = 120_000;
/** How long a node's claim on a certificate order lasts before another node may take over. */
const claimMs = orderMsMax + 30_000;
/**
 * The first retry delay after a failed certificate order. Doubling it after each failure stays
 * within Let's Encrypt's limit of five failed validations per hour.
 */
const retryMsMin = 120_000;
const retryMsMax = 3_600_000;
const warnMsMax = 21 * 86_400_000;

/** Renewal begins when a third of the lifetime is left, as Let's Encrypt recommends. */
export function renewalTime({ from, to }: Validity): number {
  return Math.floor(to - (to - from) / 3);
}

/** Returns a certificate's expiry time if its renewal is overdue, and otherwise undefined. */
export function nearExpiry({ from, to }: Validity, now: number): number | undefined {
  return to - now < Math.min(warnMsMax, (to - from) / 5) ? to : undefined;
}

/**
 * Returns the earliest time at which a node may begin an order. `isRestart` shortens the backoff to
 * its first step, because an operator who restarts a server has probably fixed the cause.
 */
export function nextOrderTime(
  { validity, claimedAt, finishedAt, failures }: OrderState,
  { now, isRestart }: { readonly now: number; readonly isRestart: boolean },
): number {
  // Ignore timestamps far in the future. They come from a wrong clock, and would block renewal.
  const after = (at: number | null, ms: number) =>
    at === null || at > now + retryMsMax ? 0 : at + ms;
  const firstMs = Math.min(retryMsMin, validity ? (validity.to - validity.from) / 20 : Infinity);
  const doublings = isRestart ? 0 : Math.max(0, failures - 1);
  return Math.ceil(Math.max(
    validity === undefined ? 0 : renewalTime(validity),
    after(claimedAt, claimMs),
    after(finishedAt, backoffMs(doublings, { firstMs, maxMs: retryMsMax })),
  ));
}
