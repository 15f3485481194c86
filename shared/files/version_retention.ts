// When earlier versions and deleted files expire. The retention can change while a node runs.

import type { TrustedTime } from "../base/trusted_time.ts";

/** A retention period in ms. */
export interface RetentionRule {
  readonly value: number;
  /** Versions up to this time expired under an earlier rule, so their blocks may be gone. */
  readonly expiredUntil?: number | undefined;
  /** When `expiredUntil` was calculated. */
  readonly setAt?: number | undefined;
}

/** Times are in ms since the epoch. */
export interface VersionRetention {
  /** Versions whose retention began at or before the returned time are no longer shown. */
  cutoff(now: number): number;
  /** The cutoff for releasing the blocks of versions. */
  trustedCutoff(now: TrustedTime): number;
  /** The cutoff for removing versions from a record, which cannot be undone. */
  purgeCutoff(now: TrustedTime): number;
  /** When a version expires whose retention began at `from`. */
  keptUntil(from: number): number;
  periodMs(): number;
}

interface RetentionClock {
  now(): number;
  /** The last time at which the rules were known to be up to date. */
  verifiedAt?(): number;
  /** Whether a pool is merging into this one. Its files can arrive before its longer retention. */
  isMerging?(): boolean;
}

/** Keeps a version while any rule does. */
export function versionRetention(
  rules: () => readonly RetentionRule[],
  clock: RetentionClock,
): VersionRetention {
  // Times in the future came from a fast clock. They must not expire more than the earlier rule.
  const floorOf = ({ expiredUntil = -Infinity, setAt = 0 }: RetentionRule, now: number): number =>
    expiredUntil <= now ? expiredUntil - Math.max(0, setAt - now) : -Infinity;
  const cutoff = (at: number, now: number): number =>
    Math.min(...rules().map((rule) => Math.max(at - rule.value, floorOf(rule, now))));
  return {
    cutoff: (at) => cutoff(at, clock.now()),
    trustedCutoff: (now) => cutoff(now, now),
    // Versions that had expired by then stay expired, even if this node has missed a raise since.
    purgeCutoff: (now) =>
      clock.isMerging?.() ? -Infinity : cutoff(Math.min(now, clock.verifiedAt?.() ?? now), now),
    keptUntil: (from) =>
      from + Math.max(...rules().map((rule) => from > floorOf(rule, clock.now()) ? rule.value : 0)),
    periodMs: () => Math.max(...rules().map(({ value }) => value)),
  };
}
