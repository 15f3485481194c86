// What `sync` reports about itself, so that the dashboard can list a user's computers.

import * as v from "valibot";

/** An idle `sync` repeats its report this often. Each report is a write that all nodes copy. */
export const syncReportEveryMs = 600_000;
/** A scheduled `sync --once` usually runs at least weekly. */
const singlePassMsMax = 8 * 86_400_000;

const shortText = (length: number) => v.pipe(v.string(), v.maxLength(length));

/** The longest name in a report. All reports of a user must fit into one record. */
export const syncNameLengthMax = 120;

/** The report of a finished pass. */
export const syncReportShape = v.object({
  /** Identifies one local folder on one computer. */
  id: v.pipe(v.string(), v.regex(/^[0-9a-f]{1,32}$/)),
  computer: shortText(syncNameLengthMax),
  /** The folder in the pool; "" if its name is encrypted. */
  folder: shortText(syncNameLengthMax),
  /** False for `sync --once`. */
  isContinuous: v.boolean(),
  /** The number of files that the pass could not sync. */
  failed: v.pipe(v.number(), v.integer(), v.minValue(0)),
  /** True if changes wait for a confirmation: a mass deletion, or local changes after a restore. */
  isWaiting: v.optional(v.boolean()),
});

export type SyncReport = v.InferOutput<typeof syncReportShape>;
/** `at` is when the pool received it, in ms since the epoch. */
export type ReceivedSync = SyncReport & { readonly at: number };

/** Whether the next report is overdue. */
export function hasSyncStopped({ at, isContinuous }: ReceivedSync, now: number): boolean {
  return now - at > (isContinuous ? 3 * syncReportEveryMs : singlePassMsMax);
}
