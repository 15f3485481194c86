// Decides when a computer's failure to sync is a problem of the pool. The computer must still be in
// contact some time after the failure began, so an error just before a laptop is closed does not
// count.

import type { SyncReport } from "./sync_report.ts";

/** Longer than the failures that a node's restart causes. */
const lastingMs = 45_000;

/** The stored times of a computer. */
export interface TroubleTimes {
  readonly seenAt: number;
  /** When it began to report failures; absent while it syncs. */
  readonly troubledAt?: number | undefined;
}

/** Whether a computer has reported failures for long enough. */
export function hasLastingTrouble({ seenAt, troubledAt }: TroubleTimes): boolean {
  return troubledAt !== undefined && seenAt - troubledAt >= lastingMs;
}

/** Whether a contact at `now` must be stored, because it shows that the failures last. */
export function confirmsTrouble(stored: TroubleTimes, now: number): boolean {
  return !hasLastingTrouble(stored) && hasLastingTrouble({ ...stored, seenAt: now });
}

/** The failed files that need attention. A document that someone has open needs only time. */
export function countTroubledFiles({ failed, details }: SyncReport): number {
  return Math.max(0, failed - (details?.inUse ?? 0));
}

/** The value of `troubledAt` after a report. */
export function troubledAtAfter(
  old: TroubleTimes | undefined,
  { report, now }: { readonly report: SyncReport; readonly now: number },
): number | undefined {
  const { isWaiting, isContinuous, details } = report;
  if (details?.settings?.isPaused) return undefined;
  const hasFailed = countTroubledFiles(report) + (details?.failedFolders ?? 0) > 0;
  if (!hasFailed && !isWaiting && !details?.isStalled) {
    // A restarted computer has not met its failures again yet.
    return details?.isStarting && old && hasLastingTrouble(old) ? old.troubledAt : undefined;
  }
  // No further contact follows the result of a single pass, or a crash.
  const isFinal = details?.hasCrashed || !isContinuous && details?.progress === undefined;
  return Math.min(old?.troubledAt ?? now, isFinal ? now - lastingMs : now);
}
