// The settings of a bucket in words, for the dashboard and the command line.

import type { BucketView } from "../api/bucket_answers.ts";
import { tombstoneAgeMs } from "../base/limits.ts";
import { formatCount, formatSize } from "../base/units.ts";

/** No bucket can keep deleted files for longer, because their records expire. */
export const trashDaysMax: number = tombstoneAgeMs / 86_400_000;

/** What each level of public access allows. */
export const publicWords: Readonly<Record<BucketView["public"], string>> = {
  none: "private",
  download: "anyone can read",
  list: "anyone can read and list",
  upload: "anyone can upload",
  public: "anyone can read, list, upload and delete",
  custom: "partly public",
};

/** The settings that a bucket has, each with its label. The first is always who has access. */
export function settingRows(
  bucket: BucketView,
): readonly (readonly [label: string, value: string])[] {
  const { versioning, lock, quota, expireDays, expireVersionDays, trashDays, website } = bucket;
  const days = (count: number) => formatCount(count, "day");
  const { mode, days: lockDays = 0, years = 0 } = lock?.retention ?? {};
  const rows: [string, string | null | false][] = [
    ["access", publicWords[bucket.public]],
    ["versioning", versioning && (versioning === "Enabled" ? "on" : "suspended")],
    ["lock", lock && (mode ? `${mode.toLowerCase()} for ${days(lockDays + 365 * years)}` : "on")],
    ["quota", quota !== null && formatSize(quota)],
    ["files expire", expireDays !== null && `after ${days(expireDays)}`],
    ["old versions expire", expireVersionDays !== null && `after ${days(expireVersionDays)}`],
    ["lifecycle", bucket.otherRules > 0 && formatCount(bucket.otherRules, "rule")],
    ["trash", trashDays !== null && describeTrash(trashDays)],
    ["hold", bucket.hold === false && "off"],
    ["CORS", bucket.corsRules > 0 && formatCount(bucket.corsRules, "rule")],
    [
      "website",
      website && website.index + (bucket.public === "none" ? " (not served: private)" : ""),
    ],
  ];
  return rows.flatMap(([label, value]) => value ? [[label, value] as const] : []);
}

/** The settings of a bucket but for its access, in one line. */
export function settingsLine(bucket: BucketView): string {
  return settingRows(bucket).slice(1).map((row) => row.join(" ")).join(", ");
}

function describeTrash(days: number): string {
  const limit = days > trashDaysMax ? ` (deleted files stay at most ${trashDaysMax} days)` : "";
  return formatCount(days, "day") + limit;
}
