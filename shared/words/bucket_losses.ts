// Describes what a change to the settings of a bucket would delete.

import type { BucketChange } from "../api/bucket_answers.ts";
import { counted } from "../base/words.ts";
import { formatSize } from "../base/units.ts";
import { dayMs } from "../files/buckets/lifecycle.ts";

/** The settings that delete data. A missing or null one sets no limit. */
export type BucketLimits = Pick<
  BucketChange,
  "quota" | "expireDays" | "expireVersionDays" | "trashDays"
>;

/** Whether a change sets a quota or a period. Only such a change can delete data. */
export function setsLimit(change: BucketLimits): boolean {
  const { quota, expireDays, expireVersionDays, trashDays } = change;
  return typeof (quota ?? expireDays ?? expireVersionDays ?? trashDays) === "number";
}

/**
 * One clause for each new or lower limit that would delete existing data. `bytes` is the size of
 * the bucket's files and kept versions, `spareBytes` an upper bound for that of its earlier
 * versions and trash, and `retentionMs` the pool's retention.
 */
export function describeLosses(
  change: BucketLimits,
  { before, bytes, spareBytes, retentionMs }: {
    readonly before: BucketLimits;
    readonly bytes: number;
    readonly spareBytes: number;
    readonly retentionMs: number;
  },
): string[] {
  const isLowered = (limit: keyof BucketLimits) =>
    (change[limit] ?? Infinity) < (before[limit] ?? Infinity);
  const days = (limit: keyof BucketLimits) => counted(change[limit] ?? 0, "day");
  const quota = change.quota ?? Infinity;
  const losses: string[] = [];
  if (isLowered("expireDays") && bytes > 0) {
    losses.push(
      `all files older than ${days("expireDays")} will be deleted, including existing ones`,
    );
  }
  if (isLowered("expireVersionDays") && bytes > 0) {
    losses.push(
      `kept versions will be deleted ${days("expireVersionDays")} after they were replaced`,
    );
  }
  if (isLowered("trashDays") && spareBytes > 0 && (change.trashDays ?? 0) * dayMs < retentionMs) {
    losses.push(
      `earlier versions and the trash, now up to ${formatSize(spareBytes)}, will be ` +
        `permanently deleted after ${days("trashDays")}`,
    );
  }
  // A stored quota of 0 purges nothing, so any other quota is a new limit.
  const isFirstLimit = before.quota === 0;
  if ((isLowered("quota") || isFirstLimit) && spareBytes > quota) {
    const old = typeof before.quota === "number" ? formatSize(before.quota) : "unlimited";
    losses.push(
      `the quota ${isFirstLimit ? "rises" : "falls"} from ${old} to ${formatSize(quota)}, ` +
        "which also limits earlier versions and the trash. They now total up to " +
        `${formatSize(spareBytes)}, so the next upload may permanently delete the oldest`,
    );
  }
  return losses;
}

/** What a command says after it has set a quota. Nothing is deleted until the next upload. */
export function quotaNotice(quota: number): string {
  return `the next upload permanently deletes the oldest earlier versions and trash in this ` +
    `folder if they exceed ${formatSize(quota)}`;
}
