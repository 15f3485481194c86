// When earlier versions and deleted files expire. The retention can change while a node runs.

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
  /** Versions whose retention began at or before the returned time have expired. */
  cutoff(now: number): number;
  /** The cutoff for removing versions from a record, which cannot be undone. */
  purgeCutoff(now: number): number;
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
  const floorOf = ({ expiredUntil = -Infinity, setAt = 0 }: RetentionRule): number => {
    const now = clock.now();
    return expiredUntil <= now ? expiredUntil - Math.max(0, setAt - now) : -Infinity;
  };
  const cutoff = (now: number): number =>
    Math.min(...rules().map((rule) => Math.max(now - rule.value, floorOf(rule))));
  return {
    cutoff,
    // Versions that had expired by then stay expired, even if this node has missed a raise since.
    purgeCutoff: (now) =>
      clock.isMerging?.() ? -Infinity : cutoff(Math.min(now, clock.verifiedAt?.() ?? now)),
    keptUntil: (from) =>
      from + Math.max(...rules().map((rule) => from > floorOf(rule) ? rule.value : 0)),
    periodMs: () => Math.max(...rules().map(({ value }) => value)),
  };
}
