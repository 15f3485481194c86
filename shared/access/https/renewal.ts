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
  readonly renewAt: number;
  /** The time before which the CA has asked not to be contacted. */
  readonly retryAt?: number | undefined;
  /** When a node began the running order; null if none is running. */
  readonly claimedAt: number | null;
  /** When the last order succeeded or failed. */
  readonly finishedAt: number;
  /** Consecutive orders that failed for at least one name. */
  readonly failures: number;
}

/** How urgently the current certificate must be replaced. */
export interface OrderNeed {
  /** The names in the current certificate. */
  readonly covered: readonly string[];
  readonly isDue: boolean;
  /** It is missing, about to expire or revoked, or an admin has asked for a new one. */
  readonly isUrgent: boolean;
}

const hourMs = 3_600_000;
/** The timeout of one ACME certificate order. */
export const orderMsMax = 120_000;
/** How long a node's claim on a certificate order lasts before another node may take over. */
const claimMs = orderMsMax + 30_000;
/**
 * The first retry delay after a failed certificate order. Doubling it after each failure stays
 * within Let's Encrypt's limit of five failed validations per hour.
 */
const retryMsMin = 120_000;
/** Let's Encrypt eventually pauses a name that keeps failing more than once a day. */
export const retryMsMax = 24 * hourMs;
/** The longest `Retry-After` that is honored. Rate limits last up to a week. */
const retryAfterMsMax = 7 * retryMsMax;
/** How long an expired certificate is reordered hourly. CAs pause names that keep failing. */
const hourlyRetriesMs = 7 * 24 * hourMs;
const checkMsMin = 60_000;
const warnMsMax = 21 * 86_400_000;

/**
 * Renewal begins at `share` (0 to 1) of the window that the CA suggests, but in time for retries.
 * Without a window, it begins when a third of the lifetime is left, as Let's Encrypt recommends.
 */
export function renewalTime({ from, to }: Validity, window?: Validity & { share: number }): number {
  if (window === undefined) return Math.floor(to - (to - from) / 3);
  const suggested = window.from + (window.to - window.from) * window.share;
  return Math.floor(Math.min(suggested, to - (to - from) / 5));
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
  state: OrderState,
  { now, isRestart }: { readonly now: number; readonly isRestart: boolean },
): number {
  const { validity, renewAt, finishedAt, failures } = state;
  const firstMs = Math.min(retryMsMin, validity ? (validity.to - validity.from) / 20 : Infinity);
  const doublings = isRestart ? 0 : Math.max(0, failures - 1);
  const maxMs = Math.max(firstMs, backoffLimitMs((validity?.to ?? Infinity) - finishedAt));
  return Math.ceil(Math.max(
    failures > 0 ? 0 : renewAt,
    blockedUntil(state, now),
    after(finishedAt, backoffMs(doublings, { firstMs, maxMs }), now),
  ));
}

/** Returns the earliest time at which a node may ask the CA for its renewal window again. */
export function nextCheckTime(
  state: OrderState,
  check: { now: number; checkedAt?: number | undefined; checkAfterMs?: number | undefined },
): number {
  const { now, checkedAt = null, checkAfterMs = 6 * hourMs } = check;
  const waitMs = Math.min(retryMsMax, Math.max(checkMsMin, checkAfterMs));
  const checkAt = Math.max(blockedUntil(state, now), after(checkedAt, waitMs, now));
  // Clients must not ask about an expired certificate. Source: RFC 9773, 4.3
  return Math.max(checkAt, now) > (state.validity?.to ?? Infinity) ? Infinity : checkAt;
}

/**
 * Whether to order a certificate for only the names that passed validation. A name is dropped as
 * late as possible, since its failure may be temporary. Retrying a dead name issues no duplicates.
 */
export function acceptsSubset(valid: readonly string[], need: OrderNeed): boolean {
  const { covered, isDue, isUrgent } = need;
  const keepsAll = covered.every((name) => valid.includes(name));
  return valid.length > 0 && (isUrgent || keepsAll && (isDue || valid.length > covered.length));
}

/** Converts a `Retry-After` header, in seconds or as a date, to a delay in milliseconds. */
export function parseRetryAfter(header: string | null, now: number): number | undefined {
  if (header === null) return undefined;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - now;
  return ms > 0 ? Math.min(ms, retryAfterMsMax) : undefined;
}

/** The backoff never outlasts a certificate that still works, and stays short after its expiry. */
function backoffLimitMs(leftMs: number): number {
  if (leftMs > 0) return Math.min(retryMsMax, leftMs / 2);
  return -leftMs < hourlyRetriesMs ? hourMs : retryMsMax;
}

function blockedUntil({ claimedAt, retryAt = 0 }: OrderState, now: number): number {
  const isPlausible = retryAt <= now + retryAfterMsMax + hourMs;
  return Math.max(after(claimedAt, claimMs, now), isPlausible ? retryAt : 0);
}

/** Ignores timestamps far in the future. They come from a wrong clock, and would block renewal. */
function after(at: number | null, ms: number, now: number): number {
  return at === null || at > now + hourMs ? 0 : at + ms;
}
